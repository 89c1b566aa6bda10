package pando

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// LockOptions say who else may hold a lock at the same time. The default is nobody.
type LockOptions struct {
	// Shared makes a read lock, which other shared holders may hold at the same time.
	Shared bool
	// Permits makes a semaphore for this many holders, from 1 to 1,000. All must ask for the same
	// number.
	Permits int
	// What others see of the holder, such as its address. At most 64 KiB.
	Data []byte
}

// Lock is a lock that is held, until it is released or lost. It is lost when its session is lost or
// closed, and when its node is deleted. While its watch of the node has no server, it asks for the
// node twice a second.
type Lock struct {
	claim  claim
	token  int64
	ctx    context.Context // ends when the lock is released or lost
	cancel context.CancelCauseFunc
	work   context.Context // what Context returns; it ends no later than ctx
	lost   chan struct{}
	watch  atomic.Pointer[Watch] // of its node; nil until the first one has started

	once sync.Once     // ends the lock
	left chan struct{} // closed when its place is gone, or its session has ended
}

// Lock waits for the lock at `path` until the context ends; the OperationTimeout does not apply.
// Locks are granted in order of arrival, and a waiter keeps its position while its session lives.
// Two goroutines of one session exclude each other like any others, so a lock is not reentrant. A
// call that fails never holds the lock.
//
// The context limits only the wait. The call fails with Timeout or Canceled when it ends, and with
// Overloaded if 500 calls of the session wait already. The Timeout is also LockBusy if a server
// says at the deadline that others hold the lock. The call waits up to 250 ms for that answer.
func (s *Session) Lock(ctx context.Context, path string, options LockOptions) (*Lock, error) {
	return s.lock(ctx, path, options, false)
}

// TryLock is like Lock, but fails with LockBusy, which is also a Timeout, instead of waiting for
// another holder. If no server answers before the context's deadline, or without one within the
// OperationTimeout, it fails with NoServer.
func (s *Session) TryLock(ctx context.Context, path string, options LockOptions) (*Lock, error) {
	limited, cancel := s.bound(ctx)
	defer cancel()
	lock, err := s.lock(limited, path, options, true)
	return lock, outage(ctx, err)
}

func (s *Session) lock(ctx context.Context, path string, options LockOptions, tries bool) (
	*Lock, error) {
	request := &pandov1.LockRequest{Name: path, Data: options.Data, KeepPlace: true}
	switch {
	case options.Shared && options.Permits != 0:
		return nil, failure(InvalidArgument, codes.InvalidArgument,
			"a lock is shared or has permits, not both")
	case options.Shared:
		request.Mode = pandov1.LockMode_LOCK_MODE_SHARED
	case options.Permits != 0:
		request.Mode = pandov1.LockMode_LOCK_MODE_SEMAPHORE
		request.Permits = int32(max(-1, min(options.Permits, math.MaxInt32))) // the server checks it
	}
	if _, err := encode(request); err != nil {
		return nil, err
	}
	return s.current().acquire(ctx, claim{name: path, tries: tries},
		func(ctx context.Context, on grpc.ClientConnInterface, header *pandov1.RequestHeader,
			id int64, waitMs *int64) (grant, error) {
			request.Header, request.ClaimId, request.WaitTimeoutMs = header, id, waitMs
			return pandov1.NewLockServiceClient(on).Lock(ctx, request)
		})
}

// FencingToken returns the holder's fencing token. For an exclusive lock, it is higher than that of
// every earlier holder. Holders that share a lock, such as two readers, may get it in any order, so
// the later one may have the lower token. A resource outside Pando should refuse a lower token than
// it has seen.
func (l *Lock) FencingToken() int64 { return l.token }

// OwnershipPath returns the path of the ephemeral node that stands for the holder.
func (l *Lock) OwnershipPath() string { return l.claim.place }

// Guard returns a condition for transactions that is true while the lock is held. Once it is
// false, Txn.Commit fails with CompareFailed, unless the transaction has an Else.
func (l *Lock) Guard() *pandov1.Compare { return IfCreateRevision(l.claim.place, l.token) }

// Held reports whether the lock is neither released nor known to be lost.
func (l *Lock) Held() bool { return l.ctx.Err() == nil && l.claim.session.guaranteed() }

// Lost returns a channel that is closed when the lock is lost. Release does not close it.
func (l *Lock) Lost() <-chan struct{} { return l.lost }

// Context returns a context for the work that the lock protects. It ends when the lock is released
// or lost; after a loss, context.Cause says why.
func (l *Lock) Context() context.Context { return l.work }

// Release gives the lock up. It may be called again, and does nothing after a loss. If it fails
// with Timeout or Canceled, the release continues in the background until it is done or the
// session has ended.
func (l *Lock) Release(ctx context.Context) error {
	l.end(nil)
	ctx, cancel := l.claim.session.bound(ctx)
	defer cancel()
	select {
	case <-l.lost:
		return nil
	default:
	}
	select {
	case <-l.left:
		return nil
	case <-ctx.Done():
		return notAnswered(ctx, nil)
	}
}

// end releases the lock. `loss` is why it was lost, or nil.
func (l *Lock) end(loss error) {
	l.once.Do(func() {
		l.cancel(loss)
		l.claim.session.ownHolds.change(l.claim.name, -1)
		if loss != nil {
			close(l.lost)
		}
		go func() {
			defer close(l.left)
			l.claim.leave()
		}()
	})
}

// awaitLoss returns why the lock was lost. It also returns when the lock is released. It calls
// `found` when a server has confirmed the node, or has no room for its watch.
func (l *Lock) awaitLoss(found func()) error {
	session := l.claim.session
	ctx, cancel := context.WithCancelCause(l.ctx)
	defer cancel(nil)
	stale := func() bool {
		watch := l.watch.Load()
		return watch == nil || watch.Stale()
	}
	go func() { cancel(session.awaitAbsence(ctx, l.claim.place, l.token, stale, found)) }()
	for {
		err := l.awaitDeletion(ctx, found)
		if !refused(err) && !errors.Is(err, Compacted) || ctx.Err() != nil {
			return cmp.Or(session.err(), context.Cause(ctx), err)
		}
		found()
		select {
		case <-time.After(refusedPause):
		case <-session.ended: // its holder must hear of that at once
		case <-ctx.Done():
		}
	}
}

// awaitDeletion returns when the node is deleted or its watch fails, and its error says which.
func (l *Lock) awaitDeletion(ctx context.Context, found func()) error {
	watch, err := l.claim.session.watch(ctx, &pandov1.WatchRequest{SendInitial: true,
		Targets: []*pandov1.WatchTarget{
			{Path: l.claim.place, Kind: pandov1.WatchKind_WATCH_KIND_NODE}}})
	if err != nil {
		return err
	}
	defer watch.Close()
	if len(watch.Initial) == 0 || watch.Initial[0].GetStat().GetCreateRevision() != l.token {
		return deleted(l.claim.place)
	}
	l.watch.Store(watch)
	found()
	for {
		event, err := watch.Next(ctx)
		if err != nil {
			return err
		}
		if event.Kind == pandov1.EventKind_EVENT_KIND_DELETED {
			return deleted(l.claim.place)
		}
	}
}

// hold begins to follow a place that was granted. It fails if that has been deleted since.
func hold(ctx context.Context, c claim, token int64) (*Lock, error) {
	lock := &Lock{claim: c, token: token, lost: make(chan struct{}), left: make(chan struct{})}
	lock.ctx, lock.cancel = context.WithCancelCause(context.Background())
	lock.work = lock.ctx
	found, loss := make(chan struct{}, 1), make(chan error, 1)
	go func() { loss <- lock.awaitLoss(func() { signal(found) }) }()
	var err error
	select {
	case <-found:
		c.session.ownHolds.change(c.name, 1)
		go func() { lock.end(<-loss) }()
		return lock, nil
	case err = <-loss:
	case <-ctx.Done():
		err = notAnswered(ctx, nil)
	}
	lock.cancel(err)
	return nil, err
}
