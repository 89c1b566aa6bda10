// Watches, caches and registrations that meet nodes which their session may not read.
package pando_test

import (
	"context"
	"errors"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

const hidden, visible = "world:anyone:cdwa", "world:anyone:cdrwa"

func (w *world) setACL(session *pando.Session, path, entry string) {
	w.Helper()
	acl := must(pando.ParseACL(entry))(w.T)
	must(session.SetAcl(w.Context(), &pandov1.SetAclRequest{Path: path, Acl: acl}))(w.T)
}

func TestHiddenNode(t *testing.T) {
	w, ctx, log := newWorld(t), within(t, patience), new(journal)
	session, node := w.connect(pando.Options{Logger: log.logger()}), w.root+"/a"
	w.commit(session, pando.OpCreate(node, []byte("1")), pando.OpCreate(node+"/b", []byte("2")))
	watch := must(session.Watch(ctx, watchOf(pando.WatchSubtree(w.root))))(t)
	cache := must(session.Cache(ctx, w.root))(t)
	changes := w.changes(cache.Listen)

	w.setACL(session, node, hidden)
	same(t, cache.Stale() || cache.Get(node) == nil, true)
	same(t, failsWith(t, second(watch.Next(ctx)), pando.PermissionDenied).Path(), node)
	failsWith(t, second(session.Watch(ctx, watchOf(pando.WatchNode(node)))), pando.PermissionDenied)
	failsWith(t, second(session.Cache(ctx, node)), pando.PermissionDenied)
	changes("DELETED a 1")
	same(t, cache.Stale() || cache.Err() != nil, false)
	check(t, session.SetData(ctx, node, []byte("3")))
	w.setACL(session, node, visible)
	changes("CREATED a 3")
	w.equalsTree(cache, session, w.root)
	same(t, log.count("is denied access"), 0)

	w.setACL(session, w.root, hidden)
	same(t, cache.Stale(), true)
	eventually(t, "it is denied", func() bool {
		return errors.Is(cache.Err(), pando.PermissionDenied)
	})
	check(t, session.SetData(ctx, node, []byte("4")))
	w.setACL(session, w.root, visible)
	changes("CHANGED a 4")
	eventually(t, "it follows", func() bool { return !cache.Stale() && cache.Err() == nil })
}

func TestRegisterBehindHiddenNode(t *testing.T) {
	w, ctx, log := newWorld(t), within(t, patience), new(journal)
	other, path := w.connect(pando.Options{}), w.root+"/ann"
	must(other.CreateNode(ctx, path, nil, pando.Ephemeral(), pando.WithACL(hidden)))(t)
	session := w.connect(pando.Options{Logger: log.logger()})
	check(t, session.Sync(ctx))
	failsWith(t, second(session.Register(ctx, path, nil)), pando.NodeExists)
	failsWith(t, second(session.RegisterWhenFree(within(t, time.Second), path, nil)), pando.Timeout)
	time.AfterFunc(time.Second, other.Close)
	registration := must(session.RegisterWhenFree(ctx, path, nil, hidden))(t)

	// It follows its own node, although it may not read it.
	for range 2 {
		check(t, session.DeleteNode(ctx, path))
		eventually(t, "it is back", func() bool {
			return len(w.names(session)) == 1 && registration.Registered()
		})
	}
	same(t, log.count("is denied access"), 0)
}

func TestHiddenPlace(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	holder, waiter := w.connect(pando.Options{}), w.connect(pando.Options{})
	held := must(holder.Lock(ctx, w.root, exclusive))(t)
	waiting := w.enqueue(ctx, waiter, exclusive)
	for _, name := range w.names(holder) {
		w.setACL(holder, w.root+"/"+name, hidden)
	}
	same(t, held.Held(), true)
	check(t, holder.DeleteNode(ctx, held.OwnershipPath()))
	receive(t, held.Lost())
	failsWith(t, context.Cause(held.Context()), pando.NoNode)
	granted := w.granted(waiting)
	check(t, holder.DeleteNode(ctx, granted.OwnershipPath()))
	receive(t, granted.Lost())
	w.awaitPlaces(holder, 0)
}
