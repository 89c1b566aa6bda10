package pando_test

import (
	"cmp"
	"fmt"
	"strconv"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// changes starts a listener, and returns a function that expects its next changes.
func (w *world) changes(listen func(func(pando.Change)) func()) func(...string) {
	told := make(chan string, 1000)
	listen(func(change pando.Change) {
		told <- fmt.Sprintf("%s %s %s", change.Kind, change.Name(), cmp.Or(change.New, change.Old).Data)
	})
	return func(expected ...string) {
		w.Helper()
		for _, change := range expected {
			same(w.T, receive(w.T, told), change)
		}
	}
}

func (w *world) commit(session *pando.Session, operations ...*pandov1.TransactOperation) {
	w.Helper()
	must(session.Txn().Then(operations...).Commit(w.Context()))(w.T)
}

func (w *world) equalsTree(cache *pando.TreeCache, session *pando.Session, root string) {
	w.Helper()
	entries, _, err := session.Walk(w.Context(), &pandov1.WalkRequest{Path: root})
	check(w.T, err)
	tree := cache.Snapshot()
	same(w.T, tree.Len(), len(entries))
	for _, entry := range entries {
		same(w.T, string(tree.Get(entry.Path).Data), string(entry.Data))
		same(w.T, tree.Get(entry.Path).ModifyRevision, entry.Stat.ModifyRevision)
		same(w.T, int64(len(tree.Children(entry.Path))), entry.Stat.ChildrenCount)
	}
}

func TestTreeCache(t *testing.T) {
	w := newWorld(t)
	session, root := w.connect(pando.Options{}), w.root+"/top"
	a, b := root+"/a", root+"/a/b"
	cache := must(session.Cache(t.Context(), root))(t)
	same(t, cache.Get(root), nil)
	cache.Listen(func(pando.Change) { <-t.Context().Done() })
	cache.Listen(func(change pando.Change) {
		if change.Path == root {
			panic("on purpose")
		}
		if tree := cache.Snapshot(); tree.Get(b) != nil && tree.Get(a).Version != tree.Get(b).Version {
			t.Error("it shows half of a transaction")
		}
	})
	w.commit(session, pando.OpCreate(root, nil), pando.OpCreate(a, nil), pando.OpCreate(b, nil))
	changes, before := w.changes(cache.Follow), cache.Snapshot()
	changes("CREATED top ", "CREATED a ", "CREATED b ")
	for i := range 50 {
		data := strconv.Itoa(i)
		w.commit(session, pando.OpSet(a, []byte(data)), pando.OpSet(b, []byte(data)))
		same(t, string(cache.Get(b).Data), data) // without a wait
		changes("CHANGED a "+data, "CHANGED b "+data)
	}
	same(t, before.Get(a).Version == 0 && before.Revision() < cache.Revision(), true)
	w.equalsTree(cache, session, root)
	w.commit(session, pando.OpDelete(b), pando.Op(&pandov1.SetAclRequest{
		Path: a, Acl: must(pando.ParseACL("world:anyone:rw"))(t)}), pando.OpSet(a, nil))
	changes("DELETED b 49", "CHANGED a ")
	w.equalsTree(cache, session, root)
	session.Close()
	receive(t, cache.Done())
	check(t, cache.Err())
}

func TestTreeCacheRecovers(t *testing.T) {
	recovers := func(w *world, session, other *pando.Session, interrupt, mend func()) {
		path := func(name string) string { return w.root + "/" + name }
		for _, name := range []string{"again", "changed", "gone", "same"} {
			w.commit(other, pando.OpCreate(path(name), nil))
		}
		check(t, session.Sync(t.Context()))
		cache := must(session.Cache(t.Context(), w.root))(t)
		changes := w.changes(cache.Listen)
		interrupt()
		w.commit(other, pando.OpDelete(path("again")), pando.OpCreate(path("again"), nil),
			pando.OpSet(path("changed"), []byte("1")), pando.OpDelete(path("gone")),
			pando.OpCreate(path("new"), nil))
		mend()
		changes("DELETED gone ", "DELETED again ", "CREATED again ", "CHANGED changed 1", "CREATED new ")
		w.commit(other, pando.OpSet(path("same"), []byte("2")))
		changes("CHANGED same 2")
		w.equalsTree(cache, other, w.root)
	}
	w := newWorld(t)
	session, lose, mend := w.fragile()
	recovers(w, session, w.connect(pando.Options{}), lose, mend)

	server := w.ask("forgetful")
	other := w.connect(pando.Options{Endpoints: []string{server.Direct}})
	w.commit(other, pando.OpCreate(w.root, nil))
	session = w.connect(pando.Options{
		Endpoints: []string{server.Endpoint}, SessionTimeout: time.Minute})
	lock := must(session.Lock(t.Context(), "/lock", exclusive))(t)
	recovers(w, session, other, func() { w.ask("silence %s", server.Endpoint) }, func() {
		w.ask("compact %s", server.Endpoint)
		w.ask("cut %s", server.Endpoint)
	})
	same(t, lock.Held(), true)
	w.commit(other, pando.OpDelete(lock.OwnershipPath()))
	receive(t, lock.Lost())
}

func TestObserverOutlivesItsSession(t *testing.T) {
	w := newWorld(t)
	session, lose, mend := w.fragile()
	leader := must(w.connect(pando.Options{}).Campaign(t.Context(), w.root, []byte("ann")))(t)
	check(t, session.Sync(t.Context()))
	leaders := w.observe(session)
	same(t, receive(t, leaders), "ann")
	lose()
	mend()
	check(t, leader.Proclaim(t.Context(), []byte("ann again")))
	same(t, receive(t, leaders), "ann again")
}
