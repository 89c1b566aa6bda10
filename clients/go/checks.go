package pando

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Pause between two checks of a node whose watch is stale.
const checkPause = 500 * time.Millisecond

// check asks on one Pipeline whether a condition is true. Every other result waits for the events
// that precede it. A check is made because those events do not arrive, so it bypasses the backlog,
// and has the request id 0.
type check struct {
	condition *pandov1.Compare
	result    chan *pandov1.PipelineResult // has room for it
}

// check returns whether the condition is true, even while the watches hold up all responses.
func (l *link) check(ctx context.Context, condition *pandov1.Compare) (bool, error) {
	c := check{condition, make(chan *pandov1.PipelineResult, 1)}
	l.unsentChecks.put(c)
	signal(l.session.backlog.wake)
	select {
	case result := <-c.result:
		if result.GetError() != nil {
			return false, operationFailure(result.GetError())
		}
		return result.GetTransact().GetComparedTrue(), nil
	case <-l.ctx.Done():
		return false, noServer("the connection was given up")
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// sendChecks sends the checks that wait. If Send fails, Recv returns the error.
func (l *link) sendChecks() {
	for _, c := range l.unsentChecks.drain() {
		l.sentChecks.put(c)
		l.alarm.announce(1)
		_ = l.pipeline.Send(&pandov1.PipelineRequest{Header: l.session.header(),
			Operations: []*pandov1.PipelineOperation{{Operation: &pandov1.PipelineOperation_Transact{
				Transact: &pandov1.TransactRequest{Compares: []*pandov1.Compare{c.condition}}}}}})
	}
}

// takeChecks passes the results of checks to their callers, and returns the other results.
func (l *link) takeChecks(results []*pandov1.PipelineResult) []*pandov1.PipelineResult {
	return slices.DeleteFunc(results, func(result *pandov1.PipelineResult) bool {
		if result.RequestId != 0 {
			return false
		}
		if c, err := l.sentChecks.Next(l.ctx); err == nil {
			c.result <- result
		}
		return true
	})
}

// awaitAbsence stands in for the watch of an ephemeral node of the session. Whenever `stale` says
// that the watch does not follow, it checks the node, and calls `found` if that exists. It returns
// NoNode once the node is gone, or the context's error.
func (s *core) awaitAbsence(ctx context.Context, path string, createRevision int64,
	stale func() bool, found func()) error {
	for ctx.Err() == nil {
		if interrupted := s.watches.interruption(); !stale() {
			select {
			case <-interrupted:
			case <-ctx.Done():
			}
			continue
		}
		if sleep(ctx, checkPause) != nil || !stale() {
			continue
		}
		var exists bool
		err := s.retryOnLink(ctx, func(on *link) (err error) {
			exists, err = on.check(ctx, IfCreateRevision(path, createRevision))
			return err
		})
		// A session may always compare its own node. The watch reports all other lasting errors.
		if err == nil && !exists || errors.Is(err, PermissionDenied) {
			return deleted(path)
		}
		if exists {
			found()
		}
	}
	return ctx.Err()
}

func deleted(path string) error {
	err := failure(NoNode, codes.NotFound, "the session's node %s was deleted", path)
	err.Metadata = map[string]string{"path": path}
	return err
}
