package pando_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	pando "pando.test/client"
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
