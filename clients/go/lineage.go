package pando

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Pause before a step is repeated that the servers have refused.
const refusedPause = 500 * time.Millisecond

// A registration takes over the nodes of this many lost sessions. Older ones have long expired.
const lostMax = 64

// lineage is a session and its successors. Registrations, caches and observers share the newest of
// them, and continue on a new one when that is lost.
type lineage struct {
	options    Options
	root       string // empty: the whole tree
	defaultACL []*pandov1.AclEntry
	ctx        context.Context // ends when the Session is closed
	cancel     context.CancelFunc
	waiting    chan struct{} // one item for each call that waits for a lock or an election
	log        asyncLog
	events     events
	shown      atomic.Pointer[core] // the session that the last of the events was about
	first      *core
	began      time.Time
	shutOut    atomic.Bool  // the last successor was denied, which has been logged
	renewals   atomic.Int64 // how often its sessions have finished renewing their identities
	elections  sync.Map     // its keys are the *denial of each loop over Leaderships or Observe
	observers  sync.Map     // its keys are the *observer of each loop over Observe

	mutex  sync.Mutex
	newest *core                    // perhaps not open yet
	lost   []*pandov1.RequestHeader // of the sessions before the newest
}

func newLineage(options Options, names []string, root string, acl []*pandov1.AclEntry) *lineage {
	l := &lineage{options: options, root: root, defaultACL: acl, began: time.Now(),
		waiting: make(chan struct{}, waitingCallsMax), log: asyncLog{logger: options.Logger}}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.first = startCore(l, newEndpoints(&l.options, names), options.ClusterID, false)
	l.newest = l.first
	return l
}

// current returns the newest session. If that has ended, it starts a successor and returns that.
func (l *lineage) current() *core {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.newest.err() != nil && l.ctx.Err() == nil {
		seen := l.newest.header()
		if seen.SessionId != 0 {
			l.lost = append(l.lost[max(0, len(l.lost)+1-lostMax):], seen)
		}
		l.newest = startCore(l, l.newest.endpoints.forSuccessor(), seen.ClusterId, true)
	}
	return l.newest
}

// session is like current, but fails once the Session is closed.
func (l *lineage) session() (*core, error) {
	if l.ctx.Err() != nil {
		return nil, closed()
	}
	return l.current(), nil
}

// hasLost reports whether a session was one of the lineage before the newest. A restored ensemble
// may give the same id to another client.
func (l *lineage) hasLost(id int64) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	cluster := l.newest.header().ClusterId
	return slices.ContainsFunc(l.lost, func(lost *pandov1.RequestHeader) bool {
		return lost.SessionId == id && lost.ClusterId == cluster
	})
}

func (l *lineage) close() {
	l.cancel()
	l.current().close()
	l.events.finish(nil)
}

// temporary reports whether a step may succeed if it is repeated, perhaps on a successor.
func temporary(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && (failed.Retriable() ||
		failed.Reason == SessionExpired || failed.Reason == Timeout || failed.Reason == Compacted)
}

// refused reports whether a server has no room for a request now. That is temporary, so it does not
// end an object that is already open.
func refused(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && (failed.Reason == QuotaExceeded || failed.Retriable())
}

// exhausted reports whether a quota or a disk is full. That may last, so the call that opens an
// object returns it. It retries after all other temporary errors.
func exhausted(err error) bool { return errors.Is(err, QuotaExceeded) || errors.Is(err, NoSpace) }

// backOff pauses before a step is repeated. It returns false if the error will not pass, or the
// context has ended.
func backOff(ctx context.Context, err error) bool {
	if refused(err) {
		return sleep(ctx, refusedPause) == nil
	}
	return temporary(err) && sleep(ctx, callPause) == nil
}

// outwait is like backOff, but also retries after a denial. It is for objects that are already
// open.
func (l *lineage) outwait(ctx context.Context, err error) bool {
	if !denied(err) {
		return backOff(ctx, err)
	}
	select {
	case <-time.After(l.pauseAfterDenial()):
	case <-l.ctx.Done(): // The next step fails with Closed.
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
