package pando_test

import (
	"errors"
	"testing"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

func TestRegistration(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	other := w.connect(pando.Options{})
	session, lose, mend := w.fragile()
	discovery, path := must(other.Discover(ctx, w.root+"/web"))(t), w.root+"/web/ann"
	changes := w.changes(discovery.Listen)
	registration := must(session.Register(ctx, path, []byte("1")))(t)
	must(session.Register(ctx, w.root+"/second", nil))(t)
	must(session.Create(ctx, &pandov1.CreateRequest{
		Path: w.root + "/left", Kind: pandov1.NodeKind_NODE_KIND_EPHEMERAL}))(t)
	same(t, registration.Registered(), true)
	changes("CREATED ann 1")
	_, err := other.Register(ctx, path, nil)
	failed(t, err, pando.NodeExists)
	check(t, registration.SetData(ctx, []byte("2")))
	changes("CHANGED ann 2")
	must(other.Delete(ctx, &pandov1.DeleteRequest{Path: path}))(t)
	changes("DELETED ann 2", "CREATED ann 2")

	lose()
	same(t, registration.Registered(), false)
	check(t, registration.SetData(ctx, []byte("3")))
	mend()
	changes("DELETED ann 2", "CREATED ann 3")
	same(t, string(discovery.Members()["ann"]), "3")
	eventually(t, "it is registered", registration.Registered)
	owner := func(path string) int64 {
		return must(other.Get(ctx, &pandov1.GetRequest{Path: path}))(t).Stat.EphemeralOwner
	}
	same(t, owner(path) != session.ID(), true)
	eventually(t, "both share the successor", func() bool {
		return owner(w.root+"/second") == owner(path)
	})
	// A new registration, too, takes over what the lost session has left.
	must(session.Register(ctx, w.root+"/left", nil))(t)
	check(t, registration.Close(ctx))
	check(t, registration.Close(ctx))
	changes("DELETED ann 3")
	failed(t, registration.SetData(ctx, nil), pando.Closed)
	session.Close()
	eventually(t, "the successor is closed", func() bool { return !w.exists(other, w.root+"/second") })
}

func TestRegistrationLeavesAnothersNodeAlone(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	session, path := w.connect(pando.Options{}), w.root+"/ann"
	// Its nodes, and so their deletion, are hidden from the session.
	other := w.connect(pando.Options{
		Identities: []string{"digest:bob:secret"}, DefaultACL: []string{"auth::cdrwa"}})
	registration := must(session.Register(ctx, path, nil))(t)
	failed(t, registration.SetData(ctx, make([]byte, 2<<20)), pando.TooLarge)
	take := func() {
		must(other.Txn().Then(pando.OpDelete(path), pando.OpCreate(path, nil)).Commit(ctx))(t)
		eventually(t, "it knows", func() bool { return errors.Is(registration.Err(), pando.NodeExists) })
	}
	take()
	same(t, registration.Registered(), false)
	must(other.Delete(ctx, &pandov1.DeleteRequest{Path: path}))(t)
	eventually(t, "it is back", registration.Registered)
	take()
	check(t, registration.Close(ctx))
	same(t, w.exists(other, path), true)
	_, err := session.Register(ctx, "no-slash", nil)
	failed(t, err, pando.InvalidPath)
}

func TestRegistrationHasItsACL(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	session, path := w.connect(pando.Options{DefaultACL: []string{"world:anyone:rwa"}}), w.root+"/ann"
	_, err := session.Register(ctx, path, nil, "world:anyone")
	failed(t, err, pando.InvalidACL)
	must(session.Register(ctx, path, nil, "world:anyone:r"))(t)
	for range 2 { // also when it has come back
		eventually(t, "it exists", func() bool { return w.exists(session, path) })
		acl := must(session.GetAcl(ctx, &pandov1.GetAclRequest{Path: path}))(t).Acl
		same(t, acl[0].Permissions, 1)
		w.commit(session, pando.OpDelete(path))
	}
}
