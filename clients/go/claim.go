package pando

import (
	"context"
	"errors"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// claim is one place in the queue of a lock or an election.
type claim struct {
	session  *core
	name     string
	election bool
	tries    bool // it does not wait for another holder
	id       int64
	place    string // empty until it is granted
}

// grant is the response to Lock or Campaign.
type grant interface {
	GetHeader() *pandov1.ResponseHeader
	GetOwnershipPath() string
	GetFencingToken() int64
}

// enter makes the call that waits in a queue. Its request must have KeepPlace.
type enter func(ctx context.Context, on grpc.ClientConnInterface, header *pandov1.RequestHeader,
	claimID int64, waitMs *int64) (grant, error)

// acquire waits until a claim is granted. If that fails in any way, the claim leaves the queue.
func (s *core) acquire(ctx context.Context, c claim, call enter) (*Lock, error) {
	if err := s.admit(); err != nil {
		return nil, err
	}
	defer func() { <-s.lineage.waiting }()
	s.queued.Add(1)
	defer s.queued.Add(-1)
	ended := make(chan struct{})
	defer close(ended)
	go s.ownHolds.follow(c.name, &s.lineage.log, ended)
	c.session = s
	for {
		c.id = s.claims.Add(1)
		lock, err := c.await(ctx, call)
		if err == nil {
			return lock, nil
		}
		s.noticeExpiry(err)
		go c.leave()
		switch {
		case errors.Is(ctx.Err(), context.Canceled):
			return nil, failure(Canceled, codes.Canceled, "the wait for %s was cancelled", c.name)
		case errors.Is(err, LockBusy):
			return nil, err
		case ctx.Err() != nil:
			return nil, failure(Timeout, codes.DeadlineExceeded, "%s was not granted in time: %s",
				c.name, s.explain(err))
		case errors.Is(err, NoNode):
			// Its place was deleted while it waited, or as soon as it was granted.
		default:
			return nil, err
		}
	}
}

// await waits in the claim's place, whichever servers and connections fail, until a server has
// decided or the context has ended.
func (c claim) await(caller context.Context, call enter) (*Lock, error) {
	ctx, cancel := c.withGrace(caller)
	defer cancel()
	for {
		var granted grant
		err := c.session.retryQuiet(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
			header *pandov1.RequestHeader) (err error) {
			granted, err = call(ctx, on, header, c.id, c.waitMs(caller))
			return c.noticeBusy(err)
		})
		if err == nil {
			if c.session.received(ctx, granted.GetHeader()) != nil {
				return nil, notAnswered(ctx, nil)
			}
			c.place = granted.GetOwnershipPath()
			return hold(ctx, c, granted.GetFencingToken())
		}
		undecided := errors.Is(err, Compacted) || errors.Is(err, SessionMoved) ||
			errors.Is(err, Timeout) && !errors.Is(err, LockBusy)
		if !undecided || sleep(ctx, callPause) != nil {
			return nil, err
		}
	}
}

// leave gives up the place. It keeps trying after any error, until the place is gone or the session
// has ended. Otherwise the session's heartbeats would keep a lock that nobody holds.
func (c claim) leave() {
	if c.place != "" {
		c.name, c.id = "", 0
	}
	for {
		var response interface {
			GetHeader() *pandov1.ResponseHeader
		}
		err := c.session.retryPrompt(context.Background(), func(ctx context.Context,
			on grpc.ClientConnInterface, header *pandov1.RequestHeader, _ func()) (err error) {
			if c.election {
				response, err = pandov1.NewElectionServiceClient(on).Resign(ctx, &pandov1.ResignRequest{
					Header: header, OwnershipPath: c.place, Name: c.name, ClaimId: c.id})
			} else {
				response, err = pandov1.NewLockServiceClient(on).Unlock(ctx, &pandov1.UnlockRequest{
					Header: header, OwnershipPath: c.place, Name: c.name, ClaimId: c.id})
			}
			return err
		})
		if err == nil {
			_ = c.session.received(context.Background(), response.GetHeader())
			return
		}
		if ownsNothing(err) || errors.Is(err, SessionExpired) || c.session.err() != nil {
			return
		}
		if sleep(c.session.lineage.ctx, deniedPause) != nil {
			return
		}
	}
}

// ownsNothing reports whether the error of a removal shows that the session has no node at that
// path. A session needs no permission to remove its own ephemeral node.
func ownsNothing(err error) bool {
	return errors.Is(err, PermissionDenied) || errors.Is(err, InvalidPath) || errors.Is(err, TooLarge)
}
