package pando

import (
	"context"
	"errors"
	"maps"
	"time"
)

// A server ends a wait at its deadline, and answers that others hold the lock. That answer may take
// a fifth of the wait, but at most this long.
const busyGraceMax = 250 * time.Millisecond

// withGrace returns the context for the calls of a wait. It is cancelled with the caller's, and
// outlasts the caller's deadline by the time for the server's answer.
func (c claim) withGrace(caller context.Context) (context.Context, context.CancelFunc) {
	deadline, bounded := caller.Deadline()
	if !bounded || c.tries || caller.Err() != nil {
		return caller, func() {}
	}
	deadline = deadline.Add(min(time.Until(deadline)/5, busyGraceMax))
	ctx, cancel := context.WithDeadline(context.WithoutCancel(caller), deadline)
	stop := context.AfterFunc(caller, func() {
		if caller.Err() == context.Canceled {
			cancel()
		}
	})
	return ctx, func() {
		stop()
		cancel()
	}
}

// waitMs returns the wait_timeout_ms of an attempt, which is the time that the caller has left.
func (c claim) waitMs(caller context.Context) *int64 {
	if c.tries {
		return new(int64)
	}
	deadline, bounded := caller.Deadline()
	if !bounded {
		return nil
	}
	return new(max(0, time.Until(deadline).Milliseconds()+1)) // rounded up
}

// noticeBusy turns a server's answer that others hold the lock into LockBusy. Every other Timeout
// from a server is retriable.
func (c claim) noticeBusy(err error) error {
	if err == nil {
		return nil
	}
	failed := callFailure(err)
	if failed.Reason != Timeout || failed.Retriable() {
		return err
	}
	busy := failure(Timeout, failed.Code, "others hold %s", c.name)
	busy.Metadata = map[string]string{"busy": "true"}
	maps.Copy(busy.Metadata, failed.Metadata)
	return busy
}

// explain returns the last problem of a call that no server has answered.
func (s *core) explain(err error) string {
	if event := s.lastEvent(); event == Connected || event == Reconnected {
		return callFailure(err).Message
	}
	return s.endpoints.explain()
}

// outage turns the Timeout of a TryLock or TryCampaign that no server has answered into NoServer,
// so that no program mistakes it for a busy lock. `caller` is the program's context. If the
// deadline came from there, the error still matches context.DeadlineExceeded.
func outage(caller context.Context, err error) error {
	if !errors.Is(err, Timeout) || errors.Is(err, LockBusy) {
		return err
	}
	failed := noServer("%s", callFailure(err).Message)
	if _, bounded := caller.Deadline(); bounded {
		// The server may report the deadline just before the context does, so endedBy cannot be used.
		failed.Metadata = map[string]string{"context": context.DeadlineExceeded.Error()}
	}
	return failed
}
