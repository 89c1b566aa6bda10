package pando

import (
	"context"
	"errors"
	"io"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	pandov1 "pando.test/client/gen/pando/v1"
)

const defaultConsistency = pandov1.Consistency_CONSISTENCY_UNSPECIFIED

// Linearizable returns the header for a read that sees every write committed before it. A session
// uses only the consistency of its callers' headers.
func Linearizable() *pandov1.RequestHeader {
	return &pandov1.RequestHeader{Consistency: pandov1.Consistency_CONSISTENCY_LINEARIZABLE}
}

// Create creates a node. The response has its path, with the number if it is sequential.
func (s *Session) Create(ctx context.Context, request *pandov1.CreateRequest) (
	*pandov1.CreateResponse, error) {
	request, _ = bare(request)
	if len(request.GetAcl()) == 0 && len(s.lineage.defaultACL) > 0 {
		request = proto.CloneOf(request)
		request.Acl = s.lineage.defaultACL
	}
	result, err := s.write(ctx, createField, request)
	return result.GetCreate(), err
}

// Get returns a node's data and Stat. They are never older than what the session has already seen.
func (s *Session) Get(ctx context.Context, request *pandov1.GetRequest) (
	*pandov1.GetResponse, error) {
	request, consistency := bare(request)
	result, err := s.read(ctx, consistency, getField, request)
	return result.GetGet(), err
}

// Set replaces a node's data.
func (s *Session) Set(ctx context.Context, request *pandov1.SetRequest) (
	*pandov1.SetResponse, error) {
	request, _ = bare(request)
	result, err := s.write(ctx, setField, request)
	return result.GetSet(), err
}

// Delete deletes a node.
func (s *Session) Delete(ctx context.Context, request *pandov1.DeleteRequest) (
	*pandov1.DeleteResponse, error) {
	request, _ = bare(request)
	result, err := s.write(ctx, deleteField, request)
	return result.GetDelete(), err
}

// GetAcl returns a node's ACL.
func (s *Session) GetAcl(ctx context.Context, request *pandov1.GetAclRequest) (
	*pandov1.GetAclResponse, error) {
	request, consistency := bare(request)
	result, err := s.read(ctx, consistency, getAclField, request)
	return result.GetGetAcl(), err
}

// SetAcl replaces a node's ACL.
func (s *Session) SetAcl(ctx context.Context, request *pandov1.SetAclRequest) (
	*pandov1.SetAclResponse, error) {
	request, _ = bare(request)
	result, err := s.write(ctx, setAclField, request)
	return result.GetSetAcl(), err
}

// Transact runs ThenOperations if all compares are true, and else ElseOperations. If an operation
// fails, none of them takes effect. ResponseLost means that the transaction was applied, but that
// its connection broke and the data that it read was too large for the servers to keep.
func (s *Session) Transact(ctx context.Context, request *pandov1.TransactRequest) (
	*pandov1.TransactResponse, error) {
	request, _ = bare(request)
	result, err := s.write(ctx, transactField, s.withDefaultACL(request))
	if result.GetTransact().GetDataOmitted() {
		return nil, responseLost()
	}
	return result.GetTransact(), err
}

// Sync makes later reads of the session see every write committed before it.
func (s *Session) Sync(ctx context.Context) error {
	_, err := s.read(ctx, defaultConsistency, syncField, &pandov1.SyncRequest{})
	return err
}

// Walk returns a subtree, each node before its children, and the revision at which it was read.
func (s *Session) Walk(ctx context.Context, request *pandov1.WalkRequest) (
	entries []*pandov1.WalkEntry, revision int64, err error) {
	if _, err := encode(request); err != nil {
		return nil, 0, err
	}
	request = proto.CloneOf(request)
	ctx, cancel := s.bound(ctx)
	defer cancel()
	var last *pandov1.ResponseHeader
	session := s.current()
	err = session.retryPrompt(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader, heard func()) error {
		header.Consistency = request.GetHeader().GetConsistency()
		request.Header = header
		entries = nil
		stream, err := pandov1.NewTreeServiceClient(on).Walk(ctx, request)
		if err != nil {
			return err
		}
		for {
			part, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return nil
			}
			if err != nil {
				return err
			}
			heard()
			entries, revision, last = append(entries, part.Entries...), part.Revision, part.Header
		}
	})
	if err != nil {
		return nil, 0, err
	}
	if session.received(ctx, last) != nil {
		return nil, 0, notAnswered(ctx, nil)
	}
	return entries, revision, nil
}

// Call runs `body` on the session's server, with a context that carries the session's credentials
// and the deadline, and a header that names the session. It repeats that until a server has
// answered. Use it for the rpcs of other services than TreeService, all of which can be repeated.
//
// At most 500 calls of a session can wait for locks and elections (Lock and Campaign). Further ones
// fail at once with Overloaded.
//
// Prefer Session.Lock and Session.Campaign to the rpcs of these names. To limit how long an rpc
// waits, set WaitTimeoutMs, and let the context last longer. The session has then left the queue
// when the call fails with Timeout. If the context ends first, the session may keep its place, and
// be granted the lock later.
func (s *Session) Call(ctx context.Context, body func(ctx context.Context,
	on grpc.ClientConnInterface, header *pandov1.RequestHeader) error) error {
	session, waits := s.current(), false
	defer func() {
		if waits {
			<-s.lineage.waiting
		}
	}()
	// Counts the call once, until it ends, however often it is repeated.
	admit := sync.OnceValue(func() error {
		err := s.admit()
		waits = err == nil
		return err
	})
	ctx, cancel := s.bound(ctx)
	defer cancel()
	return session.retry(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) error {
		if err := body(ctx, callConnection{on, session, admit}, header); err != nil {
			return foreignCallFailure(err)
		}
		return nil
	})
}

// admit counts a call that waits for a lock or an election, until it takes its item from `waiting`.
func (s *Session) admit() error {
	select {
	case s.lineage.waiting <- struct{}{}:
		return nil
	default:
		return errTooManyWaiting
	}
}

// callConnection is the connection that a Call uses.
type callConnection struct {
	grpc.ClientConnInterface
	session *core
	admit   func() error // called before each rpc that waits for a lock or an election
}

func (c callConnection) Invoke(ctx context.Context, method string, request, response any,
	options ...grpc.CallOption) error {
	switch method {
	case pandov1.LockService_Lock_FullMethodName, pandov1.ElectionService_Campaign_FullMethodName:
		if err := c.admit(); err != nil {
			return err
		}
		c.session.queued.Add(1)
		defer c.session.queued.Add(-1)
	}
	return c.ClientConnInterface.Invoke(ctx, method, request, response, options...)
}

// bound gives a context without a deadline the session's OperationTimeout.
func (s *Session) bound(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, bounded := ctx.Deadline(); bounded {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, s.lineage.options.OperationTimeout)
}

// retry runs `body` until a server has answered it, or the context or the session has ended.
func (s *core) retry(ctx context.Context, body func(ctx context.Context,
	on grpc.ClientConnInterface, header *pandov1.RequestHeader) error) error {
	return s.retryOnLink(ctx, func(on *link) error {
		return body(on.sign(ctx), on.connection, s.header())
	})
}

func (s *core) retryOnLink(ctx context.Context, body func(on *link) error) error {
	_, bounded := ctx.Deadline()
	var last error
	for {
		s.mutex.Lock()
		link, linked, end := s.link, s.linked, s.end
		s.mutex.Unlock()
		if end != nil {
			return end
		}
		if link == nil {
			select {
			case <-s.ended:
				continue
			case <-linked:
				continue
			case <-ctx.Done():
				return notAnswered(ctx, last)
			}
		}
		err := body(link)
		if err == nil {
			return nil
		}
		failed := callFailure(err)
		s.noticeDenial(failed)
		if failed == errTooManyWaiting {
			return failed
		}
		// The server knows the call's deadline, so there is no time left for a retry.
		if failed.Reason == Timeout && bounded || failed.Reason != NoServer && !failed.Retriable() {
			return failed
		}
		last = failed
		if sleep(ctx, callPause) != nil {
			return notAnswered(ctx, last)
		}
	}
}

func (s *Session) write(ctx context.Context, field protowire.Number, request proto.Message) (
	*pandov1.PipelineResult, error) {
	return s.ask(ctx, field, request, true, defaultConsistency)
}

func (s *Session) read(ctx context.Context, consistency pandov1.Consistency,
	field protowire.Number, request proto.Message) (*pandov1.PipelineResult, error) {
	return s.ask(ctx, field, request, false, consistency)
}

func (s *Session) ask(ctx context.Context, field protowire.Number, request proto.Message,
	isWrite bool, consistency pandov1.Consistency) (*pandov1.PipelineResult, error) {
	if ctx.Err() != nil {
		return nil, notAnswered(ctx, nil)
	}
	session := s.current()
	o, err := newOperation(session.backlog, field, request)
	if err != nil {
		return nil, err
	}
	o.isWrite, o.consistency = isWrite, consistency
	// A context with a deadline would take a third of a call's processor time.
	_, bounded := ctx.Deadline()
	if !bounded {
		o.late.Reset(s.lineage.options.OperationTimeout)
	}
	session.backlog.add(o)
	select {
	case <-o.done:
	case <-ctx.Done():
		session.backlog.abandon(o, notAnswered(ctx, nil))
		<-o.done // it may have been answered in the meantime
	}
	result, err := o.result, o.err
	session.noticeExpiry(err)
	session.noticeDenial(err)
	// After an error the backlog may still have the operation, and so may a timer that has fired.
	if (bounded || o.late.Stop()) && err == nil {
		o.recycle()
	}
	return result, err
}

// notAnswered returns the error of a call that was cancelled or has run out of time.
func notAnswered(ctx context.Context, last error) *Error {
	if ctx.Err() == context.Canceled {
		return failure(Timeout, codes.DeadlineExceeded, "the call was cancelled").endedBy(ctx)
	}
	if last != nil {
		return failure(Timeout, codes.DeadlineExceeded, "not answered in time: %v", last)
	}
	return failure(Timeout, codes.DeadlineExceeded, "not answered in time")
}

// request is implemented by all requests.
type request interface {
	proto.Message
	GetHeader() *pandov1.RequestHeader
}

// bare returns the request without its header, which is not allowed in a Pipeline, and the
// consistency that the header asked for. It does not change the original.
func bare[R request](original R) (R, pandov1.Consistency) {
	if original.GetHeader() == nil {
		return original, defaultConsistency
	}
	copied := proto.CloneOf(original)
	reflected := copied.ProtoReflect()
	reflected.Clear(reflected.Descriptor().Fields().ByName("header"))
	return copied, original.GetHeader().GetConsistency()
}
