package pando_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	pando "pando.test/client"
	"pando.test/client/pandotest"
)

// With an endpoint in this variable, the test program runs holdAndReturn.
const holderVariable = "GO_CLIENT_TEST_HOLDER"

func holdAndReturn(endpoint string) {
	ctx := context.Background()
	session, err := pando.Connect(ctx,
		pando.Options{Endpoints: []string{endpoint}, SessionTimeout: time.Minute})
	if err == nil {
		defer session.Close()
		_, err = session.Lock(ctx, "/lock", pando.LockOptions{})
	}
	fmt.Print(err)
}

// pipeLogger returns a logger that blocks until its lines are read.
func pipeLogger(ctx context.Context) (*slog.Logger, *bufio.Reader) {
	out, in := io.Pipe()
	context.AfterFunc(ctx, func() { out.Close() })
	handler := slog.NewTextHandler(in, &slog.HandlerOptions{Level: slog.LevelDebug})
	return slog.New(handler), bufio.NewReader(out)
}

func onStream(call func(method string)) []grpc.StreamClientInterceptor {
	return []grpc.StreamClientInterceptor{func(ctx context.Context, stream *grpc.StreamDesc,
		on *grpc.ClientConn, method string, next grpc.Streamer, options ...grpc.CallOption) (
		grpc.ClientStream, error) {
		call(path.Base(method))
		return next(ctx, stream, on, method, options...)
	}}
}

func TestProgramEnds(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	holder := exec.Command(os.Args[0])
	holder.Env = append(os.Environ(), holderVariable+"="+server.Endpoint)
	same(t, string(must(holder.Output())(t)), "<nil>")
	must(server.Connect(pando.Options{}).TryLock(ctx, "/lock", pando.LockOptions{}))(t)
}

func TestSlowCallback(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	var blocks atomic.Bool
	logger, _ := pipeLogger(ctx)
	session := server.Connect(pando.Options{SessionTimeout: 3 * time.Second, Logger: logger,
		StreamInterceptors: onStream(func(string) {
			if blocks.Load() {
				<-t.Context().Done()
			}
		})})
	lock := must(session.Lock(ctx, "/lock", pando.LockOptions{}))(t)
	must(session.Cache(ctx, "/lock"))(t).Follow(func(pando.Change) { <-ctx.Done() })
	time.Sleep(4 * time.Second)
	same(t, lock.Held(), true)
	// An interceptor can prevent a reconnection, but cannot hide the loss that follows.
	blocks.Store(true)
	server.BreakConnections()
	receive(t, lock.Lost())
}

func TestCallEndsOnce(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{OperationTimeout: 100 * time.Millisecond})
	_, err := session.CreateNode(t.Context(), "/\xff", nil)
	failed(t, err, pando.InvalidArgument)
	_, err = session.CreateNode(t.Context(), "/a", nil, pando.Ephemeral(), pando.Container())
	failed(t, err, pando.InvalidArgument)
	time.Sleep(200 * time.Millisecond)
	same(t, must(session.Exists(ctx, "/a"))(t), false)
}

func TestCancelledCalls(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{})
	calls := map[string]func(context.Context) error{
		"Connect": func(ctx context.Context) error {
			return second(pando.Connect(ctx, pando.Options{Endpoints: []string{server.Endpoint}}))
		},
		"Create":   func(ctx context.Context) error { return second(session.CreateNode(ctx, "/a", nil)) },
		"Leader":   func(ctx context.Context) error { return second(session.Leader(ctx, "/a")) },
		"Cache":    func(ctx context.Context) error { return second(session.Cache(ctx, "/a")) },
		"Register": func(ctx context.Context) error { return second(session.Register(ctx, "/a", nil)) },
	}
	server.Stop()
	until(t, session.Events(), pando.Suspended, patience)
	for name, call := range calls {
		ctx, cancel := context.WithCancel(ctx)
		time.AfterFunc(20*time.Millisecond, cancel)
		if err := call(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", name, err)
		} else if name != "Connect" {
			same(t, errors.Is(failed(t, err, pando.Timeout), pando.Canceled), true)
		}
	}
	server.Start()
	same(t, must(session.Exists(ctx, "/a"))(t), false)
}

// Programs may write an Error as a literal without field names.
func TestErrorKeepsItsFields(t *testing.T) {
	same(t, reflect.TypeFor[pando.Error]().NumField(), 4)
}

func second[V any](_ V, err error) error { return err }

func TestLogging(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	logger, lines := pipeLogger(ctx)
	session := server.Connect(pando.Options{Logger: logger})
	server.Expire(session)
	for _, event := range []string{`DEBUG msg="pando: the session is CONNECTED"`,
		`WARN msg="pando: the session is LOST"`} {
		expected := fmt.Sprintf("%s session=%d server=%s", event, session.ID(), server.Endpoint)
		eventually(t, "the log has "+expected, func() bool {
			return strings.Contains(must(lines.ReadString('\n'))(t), expected)
		})
	}
}

func TestInterceptors(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	methods := make(chan string, 100)
	unary := func(ctx context.Context, method string, request, response any, on *grpc.ClientConn,
		next grpc.UnaryInvoker, options ...grpc.CallOption) error {
		methods <- path.Base(method)
		return next(ctx, method, request, response, on, options...)
	}
	session := server.Connect(pando.Options{AttemptTimeout: slowAttempt,
		UnaryInterceptors:  []grpc.UnaryClientInterceptor{unary},
		StreamInterceptors: onStream(func(method string) { methods <- method })})
	check(t, session.Sync(ctx))
	session.Close()
	for _, method := range []string{"Open", "Pipeline", "Close"} {
		same(t, receive(t, methods), method)
	}
}

func TestFixture(t *testing.T) {
	server, ctx := pandotest.NewServer(t), within(t, patience)
	session := server.Connect(pando.Options{})
	events := session.Events()
	must(session.CreateNode(ctx, "/mine", nil, pando.Ephemeral()))(t)
	server.BreakConnections()
	until(t, events, pando.Suspended, patience)
	until(t, events, pando.Reconnected, patience)
	same(t, must(session.Exists(ctx, "/mine"))(t), true)
	server.Expire(session)
	same(t, must(session.Events().Next(ctx))(t), pando.Lost)
}
