// Calls behind a proxy that loses its route, or leaves some calls hanging while heartbeats pass.
package pando_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// behindFickle returns a session, and its proxy, which can silence the calls of one rpc.
func (w *world) behindFickle(rpc string, options pando.Options) (*pando.Session, string) {
	w.Helper()
	proxy := w.ask("fickle %s", rpc).Endpoint
	options.Endpoints = []string{proxy}
	return w.connect(options), proxy
}

func TestSilentPipeline(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session, proxy := w.behindFickle("Pipeline", pando.Options{})
	w.ask("mute %s", proxy)
	w.ask("reroute %s", proxy)
	// Each caller gives up long before the limit on silence is reached.
	eventually(t, "a call succeeds", func() bool {
		return session.Sync(within(t, time.Second)) == nil
	})

	session, proxy = w.behindFickle("Pipeline", pando.Options{})
	w.ask("mute %s", proxy)
	w.ask("reroute %s", proxy)
	same(t, must(session.Set(ctx, &pandov1.SetRequest{Path: w.root}))(t).Stat.Version, 1)
}

func TestABlockedInterceptorIsNoSilentServer(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	var blocks atomic.Bool
	session := w.connect(pando.Options{SessionTimeout: 4 * time.Second,
		StreamInterceptors: onPipeline(func(*pandov1.PipelineRequest) {
			if blocks.Swap(false) {
				time.Sleep(7 * time.Second)
			}
		})})
	lock := must(session.Lock(ctx, w.root, exclusive))(t)
	blocks.Store(true)
	check(t, session.Sync(ctx))
	same(t, lock.Held(), true)
}

func TestSilentCalls(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	other := w.connect(pando.Options{})
	waiter, ofWaiter := w.behindFickle("Lock", pando.Options{})
	observer, ofObserver := w.behindFickle("Observe", pando.Options{})
	steady := w.connect(pando.Options{})
	walker, ofWalker := w.behindFickle("Walk", pando.Options{})
	election := w.root + "-election"
	ann := must(other.Campaign(ctx, election, []byte("ann")))(t)
	check(t, errors.Join(observer.Sync(ctx), steady.Sync(ctx)))
	leader, steadyLeader := pull(t, observer.Observe(ctx, election)), make(chan string, 10)
	same(t, string(must(leader())(t).Data), "ann")
	go func() {
		for leader := range steady.Observe(ctx, election) {
			steadyLeader <- string(leader.GetData())
		}
	}()
	same(t, receive(t, steadyLeader), "ann")
	held := must(other.Lock(ctx, w.root, exclusive))(t)
	first := w.enqueue(ctx, waiter, exclusive)
	later := w.enqueue(ctx, other, exclusive)

	for _, proxy := range []string{ofWaiter, ofObserver, ofWalker} {
		w.ask("silence %s", proxy)
	}
	walked := make(chan error, 1)
	go func() {
		_, _, err := walker.Walk(ctx, &pandov1.WalkRequest{Path: w.root})
		walked <- err
	}()
	check(t, held.Release(ctx))
	check(t, ann.Proclaim(ctx, []byte("ann again")))
	same(t, receive(t, steadyLeader), "ann again")
	time.Sleep(time.Second) // The walk has usually begun by then.
	for _, proxy := range []string{ofWaiter, ofObserver, ofWalker} {
		w.ask("reroute %s", proxy)
	}
	check(t, receive(t, walked))
	same(t, string(must(leader())(t).Data), "ann again")
	lock := w.granted(first)
	same(t, len(later), 0)
	check(t, lock.Release(ctx))
	w.granted(later)
	// The stream that was healthy has been opened anew, too, and has not repeated its leader.
	check(t, ann.Proclaim(ctx, []byte("ann at last")))
	same(t, receive(t, steadyLeader), "ann at last")
}

// deafStream receives nothing more once `deaf` is set.
type deafStream struct {
	grpc.ClientStream
	deaf *atomic.Bool
}

func (s deafStream) RecvMsg(message any) error {
	if err := s.ClientStream.RecvMsg(message); err != nil || !s.deaf.Load() {
		return err
	}
	return s.RecvMsg(message)
}

func TestSilentWatchStream(t *testing.T) {
	w := newWorld(t)
	proxy, other := w.ask("balancer fragile").Endpoint, w.connect(pando.Options{})
	var newestIsDeaf atomic.Pointer[atomic.Bool]
	deafen := func(ctx context.Context, stream *grpc.StreamDesc, on *grpc.ClientConn, method string,
		next grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
		opened, err := next(ctx, stream, on, method, options...)
		if err != nil || method != pandov1.TreeService_WatchMany_FullMethodName {
			return opened, err
		}
		newestIsDeaf.Store(new(atomic.Bool))
		return deafStream{opened, newestIsDeaf.Load()}, nil
	}
	session := w.connect(pando.Options{Endpoints: []string{proxy}, SessionTimeout: time.Minute,
		StreamInterceptors: []grpc.StreamClientInterceptor{deafen}})
	events := session.Events()
	watch := must(session.Watch(t.Context(), watchOf(pando.WatchNode(w.root))))(t)
	sees := func(version int64) {
		t.Helper()
		check(t, other.SetData(t.Context(), w.root, nil))
		// That is less than the limit of 30 s would be if it stayed doubled.
		same(t, must(watch.Next(within(t, 58*time.Second)))(t).Stat.Version, version)
	}
	w.ask("silence %s", proxy)
	sees(1)
	sees(2)
	newestIsDeaf.Load().Store(true)
	sees(3)
	same(t, events.Len(), 1) // It has never reconnected.
}

func TestWaiterKeepsPosition(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front, other := w.front(1), w.connect(pando.Options{})
	session := w.connect(pando.Options{Endpoints: []string{front}, SessionTimeout: time.Minute})
	held := must(other.Lock(ctx, w.root, exclusive))(t)
	first := w.enqueue(ctx, session, exclusive)
	later := w.enqueue(ctx, other, exclusive)
	places, events := must(other.Watch(ctx, watchOf(pando.WatchChildren(w.root))))(t), session.Events()
	w.ask("cut %s", front)
	until(t, events, pando.Reconnected, patience)
	time.Sleep(time.Second) // A server that gives the place up has usually done so by then.
	check(t, held.Release(ctx))
	same(t, must(places.Next(ctx))(t).Path, held.OwnershipPath())
	check(t, w.granted(first).Release(ctx))
	w.granted(later)
}

func TestAWaitWithADeadlineTakesOnePlace(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session := w.connect(pando.Options{})
	must(session.Lock(ctx, w.root, exclusive))(t)
	failed(t, second(session.Lock(within(t, 2*time.Second), w.root, exclusive)), pando.Timeout)
	w.awaitPlaces(session, 1)
	// The holder's place was created, and the waiter's was created and deleted.
	queue := must(session.Get(ctx, &pandov1.GetRequest{Path: w.root}))(t)
	same(t, queue.Stat.ChildrenVersion <= 3, true)
}

func TestReleaseRepeated(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	other, election := w.connect(pando.Options{}), w.root+"-election"
	session, proxy := w.behindFickle("Unlock", pando.Options{})
	lock := must(session.Lock(ctx, w.root, exclusive))(t)
	leadership := must(session.Campaign(ctx, election, nil))(t)
	waiting, giveUp := context.WithCancel(ctx)
	waiter := w.enqueue(waiting, session, exclusive)
	w.ask("unroute %s", proxy)
	giveUp()
	failed(t, receive(t, waiter).err, pando.Canceled)
	failed(t, lock.Release(within(t, 300*time.Millisecond)), pando.Timeout)
	failed(t, leadership.Resign(within(t, 300*time.Millisecond)), pando.Timeout)
	failed(t, second(session.Leader(within(t, 300*time.Millisecond), election)), pando.Timeout)
	failed(t, unlock(ctx, session, &pandov1.LockResponse{}), pando.Unimplemented) // Call passes it on.
	w.ask("reroute %s", proxy)
	must(other.Campaign(ctx, election, nil))(t)
	w.awaitPlaces(other, 0)
	check(t, lock.Release(ctx))

	session, proxy = w.behindFickle("Unlock", pando.Options{})
	lock = must(session.Lock(ctx, w.root, exclusive))(t)
	w.ask("silence %s", proxy)
	failed(t, lock.Release(within(t, time.Second)), pando.Timeout)
	w.ask("reroute %s", proxy)
	must(other.Lock(ctx, w.root, exclusive))(t)
}

func TestAStatusWithoutErrorInfoIsRetriedWhateverItsCode(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	// Of the calls, only every seventeenth passes. The others get each code but OK in turn.
	const codesCount = 17
	var calls atomic.Uint32
	spoil := func(ctx context.Context, method string, request, response any, on *grpc.ClientConn,
		next grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if method != pandov1.SessionService_Open_FullMethodName {
			if code := codes.Code(calls.Add(1) % codesCount); code != codes.OK {
				return status.Error(code, "from a proxy")
			}
		}
		return next(ctx, method, request, response, on, options...)
	}
	session := w.connect(pando.Options{UnaryInterceptors: []grpc.UnaryClientInterceptor{spoil}})
	check(t, must(session.Lock(ctx, w.root, exclusive))(t).Release(ctx))
	same(t, len(w.names(session)), 0)
}

func TestTheFirstWatchOutlastsALostRoute(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session, proxy := w.behindFickle("Unlock", pando.Options{SessionTimeout: time.Minute})
	events, started := session.Events(), make(chan error, 1)
	w.ask("unroute %s", proxy)
	go func() { started <- second(session.Watch(ctx, watchOf(pando.WatchNode(w.root)))) }()
	time.Sleep(time.Second) // The stream has usually been refused by then.
	w.ask("reroute %s", proxy)
	check(t, receive(t, started))
	same(t, events.Len(), 1) // It has never reconnected.
}

func TestWatchWithoutRoute(t *testing.T) {
	for _, faults := range [][]string{{"unroute", "cut"}, {"silence"}} {
		t.Run(faults[0], func(t *testing.T) { watchWithoutRoute(t, faults) })
	}
}

func watchWithoutRoute(t *testing.T, faults []string) {
	w, ctx := newWorld(t), within(t, patience)
	session, proxy := w.behindFickle("WatchMany", pando.Options{SessionTimeout: 20 * time.Second})
	other, events := w.connect(pando.Options{}), session.Events()
	lock := must(session.Lock(ctx, w.root+"/lock", exclusive))(t)
	kept := must(session.Lock(ctx, w.root+"/kept", exclusive))(t)
	leadership := must(session.Campaign(ctx, w.root+"/boss", nil))(t)
	member := must(session.Register(ctx, w.root+"/member", nil))(t)
	w.setACL(session, kept.OwnershipPath(), hidden)
	cache := must(session.Cache(ctx, w.root))(t)
	watch := must(session.Watch(ctx, watchOf(pando.WatchNode(w.root))))(t)
	same(t, cache.Stale() || watch.Stale(), false)
	for _, fault := range faults {
		w.ask("%s %s", fault, proxy)
	}
	w.commit(other, pando.OpDelete(lock.OwnershipPath()), pando.OpCreate(lock.OwnershipPath(), nil),
		pando.OpDelete(leadership.OwnershipPath()), pando.OpDelete(member.Path()))
	// Their responses wait for the events, and must not hold up the checks.
	written := make(chan error, 6)
	for range cap(written) {
		go func() { written <- session.SetData(ctx, w.root, nil) }()
		time.Sleep(5 * time.Millisecond)
	}
	began := time.Now()
	eventually(t, "the losses are known", func() bool {
		return !lock.Held() && !leadership.Held() && !member.Registered()
	})
	same(t, time.Since(began) < 20*time.Second, true) // That is before the limit on silence.
	failsWith(t, context.Cause(lock.Context()), pando.NoNode)
	same(t, cache.Stale() && watch.Stale() && kept.Held(), true)
	eventually(t, "the member is back", func() bool {
		return second(other.Get(ctx, &pandov1.GetRequest{Path: member.Path()})) == nil
	})
	same(t, len(written), 0)
	w.ask("reroute %s", proxy)
	w.ask("cut %s", proxy)
	for range cap(written) {
		check(t, receive(t, written))
	}
	eventually(t, "all follow", func() bool {
		return !cache.Stale() && !watch.Stale() && member.Registered()
	})
	same(t, kept.Held(), true)
	same(t, events.Len(), 1) // It has never reconnected.
}

func TestALockIsGrantedAndLostWithoutAnyWatch(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session, proxy := w.behindFickle("WatchMany", pando.Options{})
	w.ask("silence %s", proxy)
	lock := must(session.Lock(ctx, w.root, exclusive))(t)
	check(t, w.connect(pando.Options{}).DeleteNode(ctx, lock.OwnershipPath()))
	receive(t, lock.Lost())
}

func TestObserverWithoutRoute(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session, proxy := w.behindFickle("Observe", pando.Options{SessionTimeout: time.Minute})
	same(t, session.ObserverStale(w.root), true)
	leaders := make(chan string, 10)
	go func() {
		for leader := range session.Observe(ctx, w.root) {
			leaders <- string(leader.GetData())
		}
	}()
	same(t, receive(t, leaders), "")
	same(t, session.ObserverStale(w.root), false)
	w.ask("unroute %s", proxy)
	w.ask("cut %s", proxy)
	must(w.connect(pando.Options{}).Campaign(ctx, w.root, []byte("ann")))(t)
	eventually(t, "it is stale", func() bool { return session.ObserverStale(w.root) })
	w.ask("reroute %s", proxy)
	same(t, receive(t, leaders), "ann")
	same(t, session.ObserverStale(w.root), false)
}
