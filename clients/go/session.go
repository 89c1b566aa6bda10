package pando

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
)

// Event is a change of a session's state.
type Event string

const (
	// The session has been opened. It is the first event, and with Reopen it also follows Lost.
	Connected Event = "CONNECTED"
	// The connection is broken, and calls wait for a new one. Pause work that a lock protects.
	Suspended Event = "SUSPENDED"
	// The session continues, on the same server or another one.
	Reconnected Event = "RECONNECTED"
	// The session has ended, and with it its ephemeral nodes. Without Reopen, no event follows.
	Lost Event = "LOST"
)

// Session is a session with an ensemble. It uses one server at a time.
//
// While no server is available, calls wait until the deadline of their context (OperationTimeout if
// it has none). Then they fail with Timeout, and MaybeApplied reports whether a write had been
// sent. Calls that a broken connection leaves unanswered are sent again to the next server, and
// applied once. Sequential calls of one goroutine are applied in order.
//
// A call whose context is cancelled also matches Canceled. With the option Reopen, a Session
// outlives the loss of its session: each call uses the newest one.
type Session struct {
	lineage *lineage
	pinned  *core // the session that all calls use; nil: the newest
}

// Connect opens a session on the first endpoint that answers. It fails with NoServer if none does
// within ConnectTimeout; the message lists the problem with each endpoint. It fails with
// Unauthenticated if a server rejects one of the Identities, and with InvalidArgument if a file of
// TLSFromFiles or IdentitiesFromFile cannot be used.
func Connect(ctx context.Context, options Options) (*Session, error) {
	options, err := options.complete()
	if err != nil {
		return nil, err
	}
	names, root, err := splitRoot(options.Endpoints)
	if err != nil {
		return nil, err
	}
	defaultACL, err := ParseACL(options.DefaultACL...)
	if err != nil {
		return nil, err
	}
	l := newLineage(options, names, root, defaultACL)
	first := l.first
	select {
	case <-first.opened:
	case <-first.ended:
		l.close()
		return nil, first.err()
	case <-ctx.Done():
		l.close()
		return nil, failure(Closed, codes.Canceled, "%v", ctx.Err()).endedBy(ctx)
	}
	if options.Reopen {
		return &Session{lineage: l}, nil
	}
	return first.Session, nil
}

// ID returns the session's id. With Reopen, it is that of the last session that was opened.
func (s *Session) ID() int64 { return s.lineage.shown.Load().id }

// Timeout returns the session timeout that the ensemble granted.
func (s *Session) Timeout() time.Duration { return s.lineage.shown.Load().timeout }

// Events returns a feed of the session's events, starting with the current state. The feed ends
// with the session. With Reopen, it ends at Close, or with the error that denies a new session.
func (s *Session) Events() *Feed[Event] { return s.lineage.events.feed() }

// Close ends the session and deletes its ephemeral nodes. If no server can be reached, they remain
// until the session times out. Close also ends the session's registrations, caches and observers,
// which outlive a loss: call it after Lost, too.
func (s *Session) Close() { s.lineage.close() }

// current returns the session for a call that begins now.
func (s *Session) current() *core {
	if s.pinned != nil {
		return s.pinned
	}
	return s.lineage.current()
}
