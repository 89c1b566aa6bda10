// What a call returns with success is what happened, at one revision.
package pando_test

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// onPipeline returns interceptors that call `before` with each message that a Pipeline sends.
func onPipeline(before func(*pandov1.PipelineRequest)) []grpc.StreamClientInterceptor {
	return []grpc.StreamClientInterceptor{func(ctx context.Context, stream *grpc.StreamDesc,
		on *grpc.ClientConn, method string, next grpc.Streamer, options ...grpc.CallOption) (
		grpc.ClientStream, error) {
		opened, err := next(ctx, stream, on, method, options...)
		if err != nil || method != pandov1.TreeService_Pipeline_FullMethodName {
			return opened, err
		}
		return tappedPipeline{opened, before}, nil
	}}
}

type tappedPipeline struct {
	grpc.ClientStream
	before func(*pandov1.PipelineRequest)
}

// SendMsg parses the message anew, because the client packs its operations as unknown fields.
func (p tappedPipeline) SendMsg(message any) error {
	var request pandov1.PipelineRequest
	encoded, err := proto.Marshal(message.(proto.Message))
	if err := errors.Join(err, proto.Unmarshal(encoded, &request)); err != nil {
		return err
	}
	p.before(&request)
	return p.ClientStream.SendMsg(message)
}

func TestResponseLost(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front, other, job := w.front(1), w.connect(pando.Options{}), w.root+"/job"
	session := w.connect(pando.Options{Endpoints: []string{front}, SessionTimeout: time.Minute})
	takeWithoutReply := func(data []byte) (response *pandov1.TransactResponse, err error) {
		must(session.CreateNode(ctx, job, data))(t)
		w.ask("mute %s", front)
		answered := make(chan error, 1)
		go func() {
			response, err = session.Txn().Then(pando.OpGet(job), pando.OpDelete(job)).Commit(ctx)
			answered <- nil
		}()
		eventually(t, "it is applied", func() bool { return !w.exists(other, job) })
		w.ask("cut %s", front)
		receive(t, answered)
		return response, err
	}
	same(t, string(must(takeWithoutReply([]byte("work")))(t).Results[0].GetGet().Data), "work")
	lost := failsWith(t, second(takeWithoutReply(make([]byte, 512<<10))), pando.ResponseLost)
	same(t, lost.MaybeApplied() && !lost.Retriable(), true)
	same(t, strings.Contains(lost.Error(), "was applied"), true)
}

func TestListOfOneRevision(t *testing.T) {
	w, ctx := newWorld(t), within(t, 10*patience)
	server := w.ask("forgetful")
	other := w.connect(pando.Options{Endpoints: []string{server.Direct}, OperationTimeout: patience})
	names, creates := []string{}, []*pandov1.TransactOperation{pando.OpCreate("/list", nil)}
	for i := range 10_000 {
		names = append(names, fmt.Sprintf("n%05d", i))
		creates = append(creates, pando.OpCreate("/list/"+names[i], nil))
	}
	w.commit(other, append(creates, pando.OpCreate("/list/z", nil))...)
	rename := func(from, to string) {
		w.commit(other, pando.OpDelete("/list/"+from), pando.OpCreate("/list/"+to, nil))
	}
	// While `pauses` is set, the next request for a later page waits until the test lets it go.
	var pauses atomic.Bool
	var pages atomic.Int64
	paused, resumed := make(chan struct{}), make(chan struct{})
	session := w.connect(pando.Options{Endpoints: []string{server.Direct},
		SessionTimeout: 10 * patience,
		StreamInterceptors: onPipeline(func(request *pandov1.PipelineRequest) {
			for _, operation := range request.Operations {
				pages.Add(1)
				if len(operation.GetList().GetPageToken()) > 0 && pauses.Swap(false) {
					paused <- struct{}{}
					<-resumed
				}
			}
		})})
	listDespite := func(betweenPages func()) (listed []string) {
		pauses.Store(true)
		pages.Store(0)
		ended := make(chan error, 1)
		go func() {
			var err error
			listed, err = session.ChildNames(ctx, "/list")
			ended <- err
		}()
		receive(t, paused)
		betweenPages()
		resumed <- struct{}{}
		check(t, receive(t, ended))
		return listed
	}
	listed := listDespite(func() { rename("z", "a") })
	same(t, slices.Equal(listed, slices.Concat(names, []string{"z"})), true)
	same(t, pages.Load(), 2)

	listed = listDespite(func() {
		rename("a", "y")
		w.ask("compact %s", server.Endpoint)
	})
	same(t, slices.Equal(listed, slices.Concat(names, []string{"y"})), true)
	same(t, pages.Load(), 4)

	// A loop that has had entries cannot begin again.
	next := pull(t, session.Children(ctx, &pandov1.ListRequest{Path: "/list", PageSize: 1}))
	must(next())(t)
	rename("y", "x")
	w.ask("compact %s", server.Endpoint)
	failsWith(t, second(next()), pando.Compacted)
}

func TestReadWithoutLeader(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	var local atomic.Int64
	session := w.connect(pando.Options{Endpoints: w.endpoints[:1], SessionTimeout: 2 * patience,
		StreamInterceptors: onPipeline(func(request *pandov1.PipelineRequest) {
			if request.Header.Consistency == pandov1.Consistency_CONSISTENCY_LOCAL {
				local.Add(1)
			}
		})})
	must(session.Campaign(ctx, w.root, []byte("ann")))(t)
	reads := []func(context.Context) error{
		func(ctx context.Context) error { return second(session.GetNode(ctx, w.root)) },
		func(ctx context.Context) error { return second(session.ChildNames(ctx, w.root)) },
		func(ctx context.Context) error { return second(session.Leader(ctx, w.root)) },
		func(ctx context.Context) error {
			_, _, err := session.Walk(ctx, &pandov1.WalkRequest{Path: w.root})
			return err
		},
	}
	w.kill(2)
	w.kill(3)
	eventually(t, "the server knows", func() bool { return reads[0](within(t, time.Second)) != nil })
	for _, read := range reads {
		failsWith(t, read(within(t, 300*time.Millisecond)), pando.Timeout)
	}
	w.heal()
	for _, read := range reads {
		check(t, read(ctx))
	}
	same(t, local.Load(), 0)
	must(session.Get(ctx, &pandov1.GetRequest{Path: w.root,
		Header: &pandov1.RequestHeader{Consistency: pandov1.Consistency_CONSISTENCY_LOCAL}}))(t)
	same(t, local.Load() > 0, true)
}

// A real server gives these errors too rarely, so interceptors fail the first call of each rpc.
func TestPassingErrorsDoNotReachTheCaller(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	infos := map[string]*errdetails.ErrorInfo{
		"Lock":   {Domain: "pando", Reason: "COMPACTED"},
		"Unlock": {Domain: "pando", Reason: "WRONG_CLUSTER"},
		"Observe": {Domain: "pando", Reason: "OVERLOADED",
			Metadata: map[string]string{"retriable": "true"}},
	}
	var called sync.Map
	fault := func(method string) error {
		info := infos[path.Base(method)]
		if _, again := called.Swap(method, nil); again || info == nil {
			return nil
		}
		return must(status.New(codes.Unknown, "on purpose").WithDetails(info))(t).Err()
	}
	session := w.connect(pando.Options{
		UnaryInterceptors: []grpc.UnaryClientInterceptor{func(ctx context.Context, method string,
			request, response any, on *grpc.ClientConn, next grpc.UnaryInvoker,
			options ...grpc.CallOption) error {
			if err := fault(method); err != nil {
				return err
			}
			return next(ctx, method, request, response, on, options...)
		}},
		StreamInterceptors: []grpc.StreamClientInterceptor{func(ctx context.Context,
			stream *grpc.StreamDesc, on *grpc.ClientConn, method string, next grpc.Streamer,
			options ...grpc.CallOption) (grpc.ClientStream, error) {
			if err := fault(method); err != nil {
				return nil, err
			}
			return next(ctx, stream, on, method, options...)
		}}})
	check(t, must(session.Lock(ctx, w.root, exclusive))(t).Release(ctx))
	same(t, len(w.names(session)), 0)
	same(t, must(pull(t, session.Observe(ctx, w.root))())(t), nil)
}

func TestFalseGuard(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session, node := w.connect(pando.Options{}), w.root+"/node"
	lock := must(session.Lock(ctx, w.root+"/lock", exclusive))(t)
	create, yes, no := pando.OpCreate(node, nil), pando.IfMissing(node), pando.IfExists(node)
	isFalse := func(txn *pando.Txn) {
		t.Helper()
		same(t, must(txn.Commit(ctx))(t).ComparedTrue, false)
	}
	isFalse(session.Txn().If(lock.Guard(), no).Then(create))
	isFalse(session.Txn().If(pando.IfCreateRevision(w.root, 1<<60)).Then(create))
	check(t, lock.Release(ctx))
	for _, others := range [][]*pandov1.Compare{nil, {yes}, {no}} {
		_, err := session.Txn().If(others...).If(lock.Guard()).Then(create).Commit(ctx)
		failsWith(t, err, pando.CompareFailed)
	}
	isFalse(session.Txn().If(lock.Guard()).Then(create).Else(pando.OpGet(w.root)))
	same(t, w.exists(session, node), false)
}
