package pando_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

var exclusive, reading = pando.LockOptions{}, pando.LockOptions{Shared: true}

type attempt struct {
	lock *pando.Lock
	err  error
}

// enqueue starts to wait for the lock at the root, and returns once it is in the queue.
func (w *world) enqueue(ctx context.Context, session *pando.Session,
	options pando.LockOptions) <-chan attempt {
	w.Helper()
	places, ended := len(w.names(session)), make(chan attempt, 1)
	go func() {
		lock, err := session.Lock(ctx, w.root, options)
		ended <- attempt{lock, err}
	}()
	w.awaitPlaces(session, places+1)
	return ended
}

func (w *world) awaitPlaces(session *pando.Session, count int) {
	w.Helper()
	eventually(w.T, "the queue has its length", func() bool { return len(w.names(session)) == count })
}

func (w *world) granted(waiting <-chan attempt) *pando.Lock {
	w.Helper()
	ended := receive(w.T, waiting)
	return must(ended.lock, ended.err)(w.T)
}

func guarded(t *testing.T, session *pando.Session, lock *pando.Lock) bool {
	t.Helper()
	_, err := session.Txn().If(lock.Guard()).Commit(t.Context())
	if err != nil {
		failed(t, err, pando.CompareFailed)
	}
	return err == nil
}

func TestLockExcludes(t *testing.T) {
	w := newWorld(t)
	one, two := w.connect(pando.Options{}), w.connect(pando.Options{})
	var inside, token atomic.Int64
	var holders sync.WaitGroup
	for _, session := range []*pando.Session{one, one, two, two} {
		holders.Go(func() {
			for range 10 {
				lock, err := session.Lock(t.Context(), w.root, exclusive)
				if err != nil {
					t.Error(err)
					return
				}
				if inside.Add(1) != 1 || token.Swap(lock.FencingToken()) >= lock.FencingToken() {
					t.Error("two are inside, or the token has not risen")
				}
				err = session.Sync(t.Context())
				inside.Add(-1)
				if err := errors.Join(err, lock.Release(t.Context())); err != nil {
					t.Error(err)
				}
			}
		})
	}
	holders.Wait()
	lock := must(one.Lock(t.Context(), w.root, exclusive))(t)
	same(t, lock.Held() && guarded(t, two, lock), true)
	check(t, lock.Release(t.Context()))
	check(t, lock.Release(t.Context()))
	same(t, lock.Held() || guarded(t, two, lock) || lock.Context().Err() == nil, false)
	select {
	case <-lock.Lost():
		t.Fatal("a release counts as a loss")
	default:
	}
}

func TestLockShared(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	session := w.connect(pando.Options{})
	first := must(session.Lock(ctx, w.root, reading))(t)
	second := must(session.TryLock(ctx, w.root, reading))(t)
	writer := w.enqueue(ctx, session, exclusive)
	later := w.enqueue(ctx, session, reading)
	check(t, first.Release(ctx))
	same(t, len(writer)+len(later), 0)
	check(t, second.Release(ctx))
	written := w.granted(writer)
	same(t, len(later), 0)
	check(t, written.Release(ctx))
	same(t, w.granted(later).FencingToken() > written.FencingToken(), true)
}

func TestLockPermits(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	session, two := w.connect(pando.Options{}), pando.LockOptions{Permits: 2}
	must(session.Lock(ctx, w.root, two))(t)
	second := must(session.Lock(ctx, w.root, two))(t)
	third := w.enqueue(ctx, session, two)
	for _, wrong := range []pando.LockOptions{
		{Permits: 3}, {Permits: -1}, {Permits: 1<<32 + 2}, {Permits: 2, Shared: true}} {
		_, err := session.Lock(ctx, w.root, wrong)
		failed(t, err, pando.InvalidArgument)
	}
	same(t, len(third), 0)
	check(t, second.Release(ctx))
	w.granted(third)
}

func TestLockWaits(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	server := w.follower()
	holder := w.connect(pando.Options{Endpoints: w.rest(server)})
	session := w.connect(pando.Options{Endpoints: w.first(server),
		OperationTimeout: 100 * time.Millisecond, AttemptTimeout: slowAttempt})
	held, waiting := must(holder.Lock(ctx, w.root, exclusive))(t), make(chan attempt, 1)
	go func() {
		lock, err := session.Lock(ctx, w.root, exclusive)
		waiting <- attempt{lock, err}
	}()
	w.awaitPlaces(holder, 2)
	_, err := holder.TryLock(ctx, w.root, exclusive)
	failed(t, err, pando.Timeout)
	_, err = holder.Lock(within(t, 500*time.Millisecond), w.root, exclusive)
	same(t, errors.Is(failed(t, err, pando.Timeout), context.DeadlineExceeded), true)
	w.awaitPlaces(holder, 2)
	events := session.Events()
	w.kill(server)
	until(t, events, pando.Reconnected, patience)
	same(t, len(waiting), 0)
	check(t, held.Release(ctx))
	same(t, guarded(t, holder, w.granted(waiting)), true)
}

func TestLockAttemptArrivesLate(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front := w.ask("strand 1 %s", w.root).Endpoint
	session := w.connect(pando.Options{Endpoints: []string{front}})
	check(t, must(session.Lock(ctx, w.root, exclusive))(t).Release(ctx))
	w.ask("deliver %s", front)
	must(session.TryLock(ctx, w.root, exclusive))(t)
}

func TestLockCancelled(t *testing.T) {
	w := newWorld(t)
	holder, session := w.connect(pando.Options{}), w.connect(pando.Options{})
	held := must(holder.Lock(t.Context(), w.root, exclusive))(t)
	ctx, cancel := context.WithCancel(t.Context())
	waiting := w.enqueue(ctx, session, exclusive)
	cancel()
	same(t, errors.Is(failed(t, receive(t, waiting).err, pando.Canceled), context.Canceled), true)
	w.awaitPlaces(holder, 1)
	check(t, held.Release(t.Context()))
	// Cancelled at about the time at which the free lock is granted.
	for delay := range 20 {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Duration(delay)*200*time.Microsecond, cancel)
		if lock, err := session.Lock(ctx, w.root, exclusive); err == nil {
			check(t, lock.Release(t.Context()))
		}
	}
	must(holder.Lock(within(t, patience), w.root, exclusive))(t)
}

func TestLockLost(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	other := w.connect(pando.Options{})
	session, lose, _ := w.fragile()
	lock := must(session.Lock(ctx, w.root, exclusive))(t)
	// A waiter whose place is deleted takes a new one.
	waiting := w.enqueue(ctx, session, exclusive)
	for _, name := range w.names(other) {
		if place := w.root + "/" + name; place != lock.OwnershipPath() {
			must(other.Delete(ctx, &pandov1.DeleteRequest{Path: place}))(t)
		}
	}
	must(other.Delete(ctx, &pandov1.DeleteRequest{Path: lock.OwnershipPath()}))(t)
	receive(t, lock.Lost())
	failed(t, context.Cause(lock.Context()), pando.NoNode)
	same(t, lock.Held(), false)
	check(t, lock.Release(ctx))

	lock = w.granted(waiting)
	lose()
	same(t, lock.Held(), false)
	receive(t, lock.Lost())
	failed(t, context.Cause(lock.Context()), pando.SessionExpired)
	check(t, lock.Release(ctx))

	lock = must(other.Lock(ctx, w.root+"-other", exclusive))(t)
	other.Close()
	receive(t, lock.Lost())
}

func TestNothingIsHeldAfterTheLeaseEvenIfItsTimerIsLate(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front := w.front(1)
	session := w.connect(pando.Options{Endpoints: []string{front}, SessionTimeout: 3 * time.Second})
	lock := must(session.Lock(ctx, w.root+"/lock", exclusive))(t)
	registration := must(session.Register(ctx, w.root+"/ann", nil))(t)
	w.ask("silence %s", front)
	session.StopLeaseTimer()
	must(w.connect(pando.Options{}).Lock(ctx, w.root+"/lock", exclusive))(t)
	same(t, lock.Held(), false)
	same(t, registration.Registered(), false)
}

// observe returns the data of each leader, or "none".
func (w *world) observe(session *pando.Session) <-chan string {
	leaders := make(chan string, 100)
	go func() {
		defer close(leaders)
		for leader, err := range session.Observe(context.Background(), w.root) {
			switch {
			case err != nil:
				leaders <- string(err.(*pando.Error).Reason)
			case leader == nil:
				leaders <- "none"
			default:
				leaders <- string(leader.Data)
			}
		}
	}()
	return leaders
}

func TestElection(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	server := w.follower()
	session := w.connect(pando.Options{Endpoints: w.rest(server)})
	observer := w.connect(pando.Options{Endpoints: w.first(server), AttemptTimeout: slowAttempt})
	leaders := w.observe(observer)
	same(t, receive(t, leaders), "none")
	same(t, must(session.Leader(ctx, w.root))(t), nil)
	ann := must(session.Campaign(ctx, w.root, []byte("ann")))(t)
	same(t, receive(t, leaders), "ann")
	_, err := session.TryCampaign(ctx, w.root, nil)
	failed(t, err, pando.Timeout)
	w.awaitPlaces(session, 1)
	elected := make(chan *pando.Leadership, 1)
	go func() {
		bob, _ := session.Campaign(ctx, w.root, []byte("bob"))
		elected <- bob
	}()
	w.awaitPlaces(session, 2)
	events := observer.Events()
	w.kill(server)
	until(t, events, pando.Reconnected, patience)
	check(t, ann.Proclaim(ctx, []byte("ann again")))
	same(t, receive(t, leaders), "ann again")
	same(t, must(session.Leader(ctx, w.root))(t).FencingToken, ann.FencingToken())
	check(t, ann.Resign(ctx))
	same(t, receive(t, leaders), "bob")
	failed(t, ann.Proclaim(ctx, nil), pando.NoNode)
	check(t, receive(t, elected).Resign(ctx))
	same(t, receive(t, leaders), "none")
	observer.Close()
	same(t, receive(t, leaders), "CLOSED")
}

func TestLockLeavesNoNode(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session := w.connect(pando.Options{Endpoints: []string{w.ask("stranger").Endpoint}})
	check(t, must(session.Lock(ctx, "/orders/1", pando.LockOptions{}))(t).Release(ctx))
	eventually(t, "the node is gone", func() bool { return !w.exists(session, "/orders/1") })
}

func TestForeignLeader(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	w.ask("latch %s", w.root)
	session := w.connect(pando.Options{})
	check(t, session.Sync(ctx))
	same(t, string(must(session.Leader(ctx, w.root))(t).Data), "curator")
	same(t, string(must(pull(t, session.Observe(ctx, w.root))())(t).Data), "curator")
}

func TestWaitForTheOwnSessionIsLogged(t *testing.T) {
	w, log, ctx := newWorld(t), &journal{}, t.Context()
	session := w.connect(pando.Options{Logger: log.logger()})
	check(t, must(session.Lock(ctx, w.root, exclusive))(t).Release(ctx))
	other := must(w.connect(pando.Options{}).Lock(ctx, w.root, exclusive))(t)
	w.awaitPlaces(session, 1)
	// This wait begins first, so a warning of it would also come first.
	first := w.enqueue(ctx, session, exclusive)
	own, second := w.root+"-own", make(chan attempt, 1)
	held := must(session.Lock(ctx, own, exclusive))(t)
	go func() {
		lock, err := session.Lock(ctx, own, exclusive)
		second <- attempt{lock, err}
	}()
	log.await(t, "the same session holds", "path="+own)
	same(t, log.count("the same session holds"), 1)
	check(t, other.Release(ctx))
	check(t, held.Release(ctx))
	w.granted(first)
	w.granted(second)
}
