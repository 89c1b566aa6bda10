package pando_test

import (
	"context"
	"io"
	"iter"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
	"pando.test/client/pandotest"
)

// pull returns a function that takes the next item of a sequence.
func pull[V any](t *testing.T, sequence iter.Seq2[V, error]) func() (V, error) {
	next, stop := iter.Pull2(sequence)
	t.Cleanup(stop)
	return func() (V, error) {
		if value, err, more := next(); more {
			return value, err
		}
		return *new(V), io.EOF
	}
}

func hasty(endpoint string) pando.Options {
	return pando.Options{Endpoints: []string{endpoint}, SessionTimeout: 3 * time.Second,
		ConnectTimeout: 3 * time.Second}
}

func TestRestoreFollowed(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server := w.ask("stranger").Endpoint
	session := w.connect(hasty(server))
	registration := must(session.Register(ctx, "/web/a", nil))(t)
	cache := must(session.Cache(ctx, "/web"))(t)
	leader := pull(t, session.Observe(ctx, "/election"))
	same(t, must(leader())(t), nil)
	w.ask("backup %s", server)
	must(session.CreateNode(ctx, "/web/late", nil))(t)
	w.ask("restore %s", server)
	other := w.connect(pando.Options{Endpoints: []string{server}})
	must(other.CreateNode(ctx, "/web/new", nil))(t)
	eventually(t, "all is back", func() bool {
		return w.exists(other, "/web/a") && registration.Registered() &&
			cache.Get("/web/new") != nil && !cache.Stale()
	})
	same(t, cache.Get("/web/late"), nil)
	must(other.Campaign(ctx, "/election", []byte("new")))(t)
	same(t, string(must(leader())(t).Data), "new")
}

func TestRestoreRefused(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	for _, fault := range []string{"restore", "replace"} {
		server := w.ask("stranger").Endpoint
		options := hasty(server)
		if fault == "restore" {
			root := must(w.connect(options).Get(ctx, &pandov1.GetRequest{Path: "/"}))(t)
			options.ClusterID = root.Header.ClusterId
		}
		options.Reopen = true
		session := w.connect(options)
		events := session.Events()
		registration := must(session.Register(ctx, "/web/a", nil))(t)
		cache := must(session.Cache(ctx, "/web"))(t)
		leader := pull(t, session.Observe(ctx, "/election"))
		must(leader())(t)
		w.ask("backup %s", server)
		w.ask("%s %s", fault, server)
		_, err := leader()
		failed(t, err, pando.WrongCluster)
		receive(t, registration.Done())
		failed(t, registration.Err(), pando.WrongCluster)
		receive(t, cache.Done())
		failed(t, cache.Err(), pando.WrongCluster)
		same(t, cache.Stale(), true)
		until(t, events, pando.Lost, patience)
		_, err = events.Next(ctx)
		failed(t, err, pando.WrongCluster)
		check(t, registration.Close(ctx))
	}
}

func TestReopen(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{Reopen: true})
	events, first := session.Events(), session.ID()
	lock := must(session.Lock(ctx, "/lock", pando.LockOptions{}))(t)
	server.Expire(session)
	until(t, events, pando.Lost, patience)
	must(session.CreateNode(ctx, "/mine", nil, pando.Ephemeral()))(t)
	same(t, must(events.Next(ctx))(t), pando.Connected)
	same(t, must(session.GetNode(ctx, "/mine"))(t).EphemeralOwner, session.ID())
	same(t, session.ID() == first, false)
	receive(t, lock.Lost())
	must(session.TryLock(ctx, "/lock", pando.LockOptions{}))(t)
	session.Close()
	failed(t, session.Sync(ctx), pando.Closed)
	_, err := events.Next(ctx)
	same(t, err, io.EOF)
}

func TestElectionRequeues(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	other, session := w.connect(pando.Options{}), w.connect(pando.Options{Reopen: true})
	rival := must(other.Campaign(ctx, w.root, nil))(t)
	candidacy, withdraw := context.WithCancel(ctx)
	defer withdraw()
	tokens, end := make(chan int64), make(chan error, 1)
	go func() {
		for term, err := range session.Leaderships(candidacy, w.root, nil) {
			if err != nil {
				end <- err
				return
			}
			tokens <- term.FencingToken()
			<-term.Context().Done()
		}
	}()
	eventually(t, "it waits", func() bool { return len(w.names(other)) == 2 })
	w.ask("expire %d", session.ID())
	check(t, rival.Resign(ctx))
	first := receive(t, tokens)
	w.ask("expire %d", session.ID())
	same(t, receive(t, tokens) > first, true)
	withdraw()
	same(t, receive(t, end), context.Canceled)
	for term, err := range session.Leaderships(ctx, w.root, nil) {
		same(t, must(term, err)(t).Held(), true)
		break
	}
	same(t, len(w.names(other)), 0)
	for _, err := range session.Leaderships(ctx, w.root, nil) {
		check(t, err)
		session.Close()
	}
}

func TestCacheStale(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front := w.front(1)
	session := w.connect(pando.Options{Endpoints: []string{front}})
	members := must(session.Discover(ctx, w.root))(t)
	same(t, members.Stale(), false)
	w.ask("silence %s", front)
	until(t, session.Events(), pando.Suspended, patience)
	same(t, members.Stale(), true)
	w.create(w.connect(pando.Options{}), "a", ephemeral)
	w.ask("cut %s", front)
	eventually(t, "it is current", func() bool { return !members.Stale() })
	same(t, len(members.Members()), 1)
	members.Close()
	same(t, members.Stale(), true)
}

func TestRegisterWaits(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	old, session := server.Connect(pando.Options{}), server.Connect(pando.Options{})
	must(old.Register(ctx, "/a", []byte("old")))(t)
	registered := make(chan error, 1)
	go func() {
		_, err := session.RegisterWhenFree(ctx, "/a", []byte("new"))
		registered <- err
	}()
	_, err := session.RegisterWhenFree(within(t, 300*time.Millisecond), "/a", []byte("late"))
	failed(t, err, pando.Timeout)
	same(t, len(registered), 0)
	old.Close()
	check(t, receive(t, registered))
	same(t, string(must(session.GetNode(ctx, "/a"))(t).Data), "new")
}

func TestLockLostAtRestore(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server := w.ask("stranger").Endpoint
	session := w.connect(pando.Options{Endpoints: []string{server}, SessionTimeout: 30 * time.Second})
	w.ask("backup %s", server)
	lock := must(session.Lock(ctx, "/lock", exclusive))(t)
	w.ask("restore %s", server)
	takes(t, 0, time.Second, func() { receive(t, lock.Lost()) })
	same(t, lock.Held(), false)
	until(t, session.Events(), pando.Lost, patience)
}

func TestLockBehindNginx(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	options := pando.Options{
		Endpoints: []string{w.ask("nginx").Endpoint}, SessionTimeout: 20 * time.Second}
	holder, waiter, log := w.connect(options), w.connect(options), w.root+"-log"
	must(holder.CreateNode(ctx, log, nil))(t)
	check(t, waiter.Sync(ctx))
	changes := must(waiter.WatchChan(ctx, pando.WatchNode(log)))(t)
	held := must(holder.Lock(ctx, w.root, exclusive))(t)
	waiting := w.enqueue(ctx, waiter, exclusive)
	for server := 1; server <= 3; server++ {
		w.kill(server)
		check(t, holder.SetData(ctx, log, nil))
		w.heal()
		same(t, receive(t, changes).Version, int64(server))
		same(t, held.Held() && guarded(t, holder, held), true)
		same(t, len(waiting), 0)
	}
	check(t, held.Release(ctx))
	same(t, guarded(t, waiter, w.granted(waiting)), true)
}
