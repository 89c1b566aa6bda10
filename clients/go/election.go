package pando

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	pandov1 "pando.test/client/gen/pando/v1"
)

// A stream that replaces a quiet one must answer within this time, or its observer is stale.
const renewalMax = time.Second

// Leadership is an election that was won. It is held, and can be lost, like a Lock.
type Leadership struct{ *Lock }

// Campaign enters the election at `path`, and waits as Lock does until it is the leader. Others see
// `data`, such as the leader's address.
func (s *Session) Campaign(ctx context.Context, path string, data []byte) (*Leadership, error) {
	return s.campaign(ctx, path, data, false)
}

// TryCampaign is like Campaign, but does not wait for another leader. It fails as TryLock does.
func (s *Session) TryCampaign(ctx context.Context, path string, data []byte) (*Leadership, error) {
	limited, cancel := s.bound(ctx)
	defer cancel()
	leadership, err := s.campaign(limited, path, data, true)
	return leadership, outage(ctx, err)
}

func (s *Session) campaign(ctx context.Context, path string, data []byte, tries bool) (
	*Leadership, error) {
	request := &pandov1.CampaignRequest{Name: path, Data: data, KeepPlace: true}
	if _, err := encode(request); err != nil {
		return nil, err
	}
	lock, err := s.current().acquire(ctx, claim{name: path, election: true, tries: tries},
		func(ctx context.Context, on grpc.ClientConnInterface, header *pandov1.RequestHeader,
			id int64, waitMs *int64) (grant, error) {
			request.Header, request.ClaimId, request.WaitTimeoutMs = header, id, waitMs
			return pandov1.NewElectionServiceClient(on).Campaign(ctx, request)
		})
	if err != nil {
		return nil, err
	}
	return &Leadership{lock}, nil
}

// Leaderships campaigns again and again, also after a lost session, and yields each leadership that
// it wins. The body of the loop works until the leadership's Context ends, which it also does when
// `ctx` ends. The leader resigns when the body returns. The loop ends when the session is closed,
// and with an error when `ctx` ends or a campaign cannot succeed. Once the candidate has been in
// the queue, a denial of access does not end the loop: it keeps trying, and ElectionErr returns the
// denial.
func (s *Session) Leaderships(ctx context.Context, path string, data []byte) iter.Seq2[
	*Leadership, error] {
	return func(yield func(*Leadership, error) bool) {
		denial := s.lineage.newDenial("a candidate", path)
		s.lineage.elections.Store(denial, nil)
		defer s.lineage.elections.Delete(denial)
		for entered := false; ; {
			// The first campaign does not wait, nor does the one after a denial. Its immediate
			// answer shows that the candidate has access, which a waiting campaign would not.
			tries := !entered || denial.err() != nil
			leadership, err := s.lineage.current().campaign(ctx, path, data, tries)
			if err == nil || errors.Is(err, LockBusy) {
				entered = true
				denial.note(nil)
			} else if entered {
				denial.note(err)
			}
			switch {
			case s.lineage.ctx.Err() != nil:
				return
			case err == nil:
				if !leadership.lead(ctx, yield) {
					return
				}
			case tries && errors.Is(err, LockBusy):
				// The next campaign waits in the queue.
			case denied(err) && !entered || !s.lineage.outwait(ctx, err):
				yield(nil, cmp.Or(ctx.Err(), err))
				return
			}
		}
	}
}

// ElectionErr returns PermissionDenied or Unauthenticated while a loop over Leaderships or Observe
// at `path` is denied access and keeps trying. Otherwise it returns nil.
func (s *Session) ElectionErr(path string) error {
	for loop := range s.lineage.elections.Range {
		if denial := loop.(*denial); denial.path == path {
			if err := denial.err(); err != nil {
				return err
			}
		}
	}
	return nil
}

// ObserverStale reports whether a loop over Observe at `path` may be missing a change of the
// leader, because it has no server or no access. It also returns true if there is no such loop.
func (s *Session) ObserverStale(path string) bool {
	found := false
	for loop := range s.lineage.observers.Range {
		if o := loop.(*observer); o.denial.path == path {
			if found = true; o.stale() {
				return true
			}
		}
	}
	return !found
}

// lead runs the body of a loop over Leaderships.
func (l *Leadership) lead(ctx context.Context, body func(*Leadership, error) bool) bool {
	defer l.Resign(context.WithoutCancel(ctx))
	work, cancel := context.WithCancelCause(l.ctx)
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { cancel(context.Cause(ctx)) })()
	l.work = work
	return body(l, nil)
}

// Proclaim replaces the data that others see. It fails with NoNode if the leadership has ended.
func (l *Leadership) Proclaim(ctx context.Context, data []byte) error {
	response, err := l.claim.session.Txn().If(l.Guard()).Then(OpSet(l.claim.place, data)).send(ctx)
	if err == nil && !response.ComparedTrue {
		return deleted(l.claim.place)
	}
	return err
}

// Resign steps down. It is the same as Release.
func (l *Leadership) Resign(ctx context.Context) error { return l.Release(ctx) }

// Leader returns the leader of the election at `path`, or nil if there is none.
func (s *Session) Leader(ctx context.Context, path string) (*pandov1.ElectionLeader, error) {
	request := &pandov1.LeaderRequest{Name: path}
	if _, err := encode(request); err != nil {
		return nil, err
	}
	ctx, cancel := s.bound(ctx)
	defer cancel()
	var response *pandov1.LeaderResponse
	session := s.current()
	err := session.retryPrompt(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader, _ func()) (err error) {
		request.Header = header
		response, err = pandov1.NewElectionServiceClient(on).Leader(ctx, request)
		return err
	})
	if err != nil {
		return nil, err
	}
	if session.received(ctx, response.Header) != nil {
		return nil, notAnswered(ctx, nil)
	}
	return response.Leader, nil
}

// Observe yields the leader of the election at `path`, and then each change of the leader or its
// data. Nil means that there is none. Observe continues after a failover and after a lost session,
// with the leader at that time. It ends with an error when the context ends or the session is
// closed. Once it has yielded, a denial of access does not end it: it keeps trying, and ElectionErr
// returns the denial. ObserverStale says whether it follows. It counts as one of the session's 500
// waiting calls.
func (s *Session) Observe(ctx context.Context, path string) iter.Seq2[
	*pandov1.ElectionLeader, error] {
	return func(yield func(*pandov1.ElectionLeader, error) bool) {
		o := &observer{request: &pandov1.ObserveRequest{Name: path}, yield: yield,
			denial: s.lineage.newDenial("an observer", path)}
		s.lineage.elections.Store(o.denial, nil)
		defer s.lineage.elections.Delete(o.denial)
		s.lineage.observers.Store(o, nil)
		defer s.lineage.observers.Delete(o)
		if err := o.run(ctx, s); err != nil {
			yield(nil, err)
		}
	}
}

type observer struct {
	request *pandov1.ObserveRequest
	yield   func(*pandov1.ElectionLeader, error) bool
	last    *pandov1.ObserveResponse
	denial  *denial
	source  atomic.Pointer[observed] // nil while there is no stream
}

// observed is the stream that an observer follows.
type observed struct {
	session *core
	until   time.Time // zero while the stream is open; then, when its successor is due
}

func (o *observer) stale() bool {
	source := o.source.Load()
	return source == nil || !source.session.guaranteed() ||
		!source.until.IsZero() && time.Now().After(source.until)
}

// run returns nil when the caller has left its loop.
func (o *observer) run(ctx context.Context, origin *Session) error {
	if _, err := encode(o.request); err != nil {
		return err
	}
	if err := origin.admit(); err != nil {
		return err
	}
	defer func() { <-origin.lineage.waiting }()
	for {
		session, err := origin.lineage.session()
		if err == nil {
			err = o.follow(ctx, session)
		}
		if o.last != nil {
			o.denial.note(err)
		}
		if (o.last != nil || !exhausted(err) && !denied(err)) && origin.lineage.outwait(ctx, err) {
			continue
		}
		if err != nil && ctx.Err() != nil {
			return ctx.Err()
		}
		if errors.Is(err, WrongCluster) && o.last != nil {
			origin.lineage.log.ended("an observer", o.request.Name, err)
		}
		return err
	}
}

// follow reads from one server after another, until the session ends or a server has no room.
// Each stream's header names the newest revision that the session has seen, so none goes back.
func (o *observer) follow(ctx context.Context, session *core) error {
	var refusal error
	err := session.retryQuiet(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) error {
		o.request.Header = header
		err := o.read(ctx, session, on)
		if source := o.source.Load(); ctx.Err() == nil {
			o.source.Store(nil)
		} else if source != nil && source.until.IsZero() { // retryQuiet replaces the stream.
			o.source.Store(&observed{session, time.Now().Add(renewalMax)})
		}
		if err != nil && callFailure(err).Reason == Overloaded {
			refusal, err = callFailure(err), nil // retry would ask again almost at once
		}
		return err
	})
	return cmp.Or(refusal, err)
}

func (o *observer) read(ctx context.Context, session *core, on grpc.ClientConnInterface) error {
	stream, err := pandov1.NewElectionServiceClient(on).Observe(ctx, o.request)
	if err != nil {
		return err
	}
	for {
		response, err := stream.Recv()
		if err != nil {
			return wentAway(err)
		}
		session.heard(response.Header)
		o.denial.note(nil)
		if response.GetHeader().GetRevision() < o.last.GetHeader().GetRevision() {
			continue
		}
		o.source.Store(&observed{session: session})
		changed := o.last == nil || !proto.Equal(o.last.Leader, response.Leader)
		if o.last = response; changed && !o.yield(proto.CloneOf(response.Leader), nil) {
			return nil
		}
	}
}
