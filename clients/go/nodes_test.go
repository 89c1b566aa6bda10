package pando_test

import (
	"context"
	"fmt"
	"reflect"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
	"pando.test/client/pandotest"
)

func TestPlainCalls(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{})
	item := must(session.CreateNode(ctx, "/q/i-", nil, pando.Sequential(), pando.WithParents()))(t)
	same(t, fmt.Sprint(must(session.ChildNames(ctx, "/q"))(t)), "[i-0000000000]")
	check(t, session.SetDataIfVersion(ctx, item, []byte("one"), 0))
	failed(t, session.SetDataIfVersion(ctx, item, nil, 0), pando.BadVersion)
	failed(t, session.DeleteNodeIfVersion(ctx, item, 0), pando.BadVersion)
	must(session.CreateNode(ctx, item, nil, pando.IfNotExists()))(t)
	same(t, string(must(session.GetNode(ctx, item))(t).Data), "one")
	failed(t, session.DeleteNode(ctx, "/q"), pando.NotEmpty)
	check(t, session.DeleteSubtree(ctx, "/q"))
	failed(t, second(session.GetNode(ctx, "/q")), pando.NoNode)
	must(session.CreateNode(ctx, "/fixed", nil, pando.WithACL("world:anyone:r")))(t)
	failed(t, session.SetData(ctx, "/fixed", nil), pando.PermissionDenied)
	must(session.CreateNode(ctx, "/brief", nil, pando.WithTTL(time.Millisecond)))(t)
	eventually(t, "it has expired", func() bool { return !must(session.Exists(ctx, "/brief"))(t) })
}

func TestWatchChannels(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{})
	brief, cancel := context.WithCancel(ctx)
	cancelled := must(session.WatchChan(brief, pando.WatchNode("/a")))(t)
	cancel()
	same(t, receive(t, cancelled).Err, nil)
	events := must(session.WatchChan(ctx, pando.WatchNode("/a")))(t)
	must(session.Txn().Then(pando.OpCreate("/a", nil)).Commit(ctx))(t)
	check(t, session.SetData(ctx, "/a", []byte("1")))
	check(t, session.DeleteNode(ctx, "/a"))
	for _, expected := range []string{"CREATED /a ", "CHANGED /a 1", "DELETED /a "} {
		event := receive(t, events)
		same(t, fmt.Sprintf("%s %s %s", event.Kind, event.Path, event.Data), expected)
	}
	server.Expire(session)
	failed(t, receive(t, events).Err, pando.SessionExpired)
	_, open := <-events
	same(t, open, false)
}

func TestCommitOrFail(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{})
	lock := must(session.Lock(ctx, "/lock", pando.LockOptions{}))(t)
	must(session.Txn().If(lock.Guard()).Then(pando.OpCreate("/a", nil)).CommitOrFail(ctx))(t)
	check(t, lock.Release(ctx))
	_, err := session.Txn().If(lock.Guard()).Then(pando.OpDelete("/a")).CommitOrFail(ctx)
	failed(t, err, pando.CompareFailed)
	same(t, must(session.Exists(ctx, "/a"))(t), true)
}

func TestPut(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front, path := w.front(1), w.root+"/a/b"
	session := w.connect(pando.Options{
		Endpoints: []string{front}, DefaultACL: []string{"world:anyone:rwc"}})
	created := must(session.Put(ctx, path, []byte("1")))(t)
	same(t, created.Version == 0 && created.EphemeralOwner == 0 && created.CreateRevision > 0, true)
	acl := must(session.GetAcl(ctx, &pandov1.GetAclRequest{Path: path}))(t).Acl
	same(t, acl[0].Permissions, 7)
	same(t, must(session.Put(ctx, path, make([]byte, 1<<20)))(t).Version, 1)

	// A put whose reply is lost is applied once.
	other, versions := w.connect(pando.Options{}), make(chan int64, 1)
	w.ask("mute %s", front)
	go func() {
		stat, _ := session.Put(ctx, path, []byte("3"))
		versions <- stat.GetVersion()
	}()
	check(t, other.Sync(ctx))
	eventually(t, "it is applied", func() bool {
		return string(must(other.GetNode(ctx, path))(t).Data) == "3"
	})
	w.ask("cut %s", front)
	same(t, receive(t, versions), 2)

	must(session.CreateNode(ctx, w.root+"/fixed", nil, pando.WithACL("world:anyone:r")))(t)
	for _, path := range []string{w.root + "/fixed", "no-slash"} {
		put, set := second(session.Put(ctx, path, nil)), session.SetData(ctx, path, nil)
		if put == nil || !reflect.DeepEqual(put, set) {
			t.Errorf("%#v, and not %#v", put, set)
		}
	}
	failed(t, second(session.Put(ctx, path, make([]byte, 1<<20+1))), pando.TooLarge)
}
