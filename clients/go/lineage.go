package pando

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Pause before a step is repeated that the servers have refused.
const refusedPause = 500 * time.Millisecond

// lineage is a session and its successors. Registrations, caches and observers share the newest of
// them, and continue on a new one when that is lost. Closing the first session closes them all.
type lineage struct {
	ctx    context.Context // ends when the first session is closed
	cancel context.CancelFunc

	mutex   sync.Mutex
	first   *Session
	newest  *Session
	lostIDs []int64  // of the sessions before the newest
	opening *opening // nil while no successor is being opened
}

// opening is the attempt to open a successor.
type opening struct {
	done chan struct{}
	err  error
}

func newLineage(first *Session) *lineage {
	l := &lineage{first: first, newest: first}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// session returns the newest session, and waits for a successor if that is lost.
func (l *lineage) session(ctx context.Context) (*Session, error) {
	for {
		session, attempt := l.current()
		if l.ctx.Err() != nil {
			return nil, closed()
		}
		if attempt == nil {
			return session, nil
		}
		select {
		case <-attempt.done:
			if attempt.err != nil && l.ctx.Err() == nil {
				return nil, attempt.err
			}
		case <-ctx.Done():
			return nil, notAnswered(session.err())
		}
	}
}

func (l *lineage) current() (*Session, *opening) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.opening == nil && l.newest.err() != nil && l.ctx.Err() == nil {
		l.opening = &opening{done: make(chan struct{})}
		go l.open(l.newest, l.opening)
	}
	return l.newest, l.opening
}

// hasLost reports whether a session was one of the lineage before the newest.
func (l *lineage) hasLost(id int64) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return slices.Contains(l.lostIDs, id)
}

// open tries until it has a successor, or a server denies it.
func (l *lineage) open(lost *Session, attempt *opening) {
	defer close(attempt.done)
	options, seen := lost.options, lost.header()
	options.ClusterID = seen.ClusterId
	successor, err := Connect(l.ctx, options)
	for err != nil && !denied(err) && sleep(l.ctx, pauseMin) == nil {
		if !errors.Is(err, NoServer) {
			_ = sleep(l.ctx, refusedPause)
		}
		successor, err = Connect(l.ctx, options)
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.opening, attempt.err = nil, err; err == nil {
		l.newest, l.lostIDs = successor, append(l.lostIDs, lost.id)
	}
}

func (l *lineage) close() {
	l.mutex.Lock()
	l.cancel()
	attempt := l.opening
	l.mutex.Unlock()
	if attempt != nil {
		<-attempt.done
	}
	if newest, _ := l.current(); newest != l.first {
		newest.Close()
	}
}

// temporary reports whether a step may succeed if it is repeated, perhaps on a successor.
func temporary(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && (failed.Retriable() ||
		failed.Reason == SessionExpired || failed.Reason == Timeout || failed.Reason == Compacted)
}

// refused reports whether a server has no room for a request now. That passes, so it ends no object
// that has opened.
func refused(err error) bool {
	var failed *Error
	return errors.As(err, &failed) && (failed.Reason == QuotaExceeded || failed.Retriable())
}

// denied reports whether the caller lacks a right. That ends every object.
func denied(err error) bool {
	return errors.Is(err, PermissionDenied) || errors.Is(err, Unauthenticated)
}

// backOff pauses before a step is repeated. It returns false if the error will not pass, or the
// context has ended.
func backOff(ctx context.Context, err error) bool {
	if refused(err) {
		return sleep(ctx, refusedPause) == nil
	}
	return temporary(err) && sleep(ctx, callPause) == nil
}
