package pando

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Heartbeats do not show that other calls are served, because a proxy may send each call to another
// server. So every call that can last long has one of the limits in this file.
const (
	// A call that may rightly stay silent, such as the wait for a lock, is made anew this often.
	quietCallMax = 20 * time.Second
	// A WatchMany may be silent this long, or for half of the session's timeout if that is longer.
	watchSilenceMax = 30 * time.Second
	// A limit on silence grows to eight times its size at most.
	silenceDoublingsMax = 3
)

// silenceLimit says how long a call may be silent before it is replaced. The limit doubles each
// time it is reached, so that a large message still gets through a slow network. It is safe for
// concurrent use.
type silenceLimit struct{ doublings atomic.Int32 }

func (l *silenceLimit) of(least time.Duration) time.Duration { return least << l.doublings.Load() }

func (l *silenceLimit) double() {
	l.doublings.Store(min(l.doublings.Load()+1, silenceDoublingsMax))
}

func (l *silenceLimit) reset() { l.doublings.Store(0) }

// pipelineAlarm ends a link whose Pipeline owes results and stays silent. It also counts the
// operations whose callers have given up. It does not run while a program's interceptor holds a
// message up, because that one would also hold up the next link. It is safe for concurrent use.
type pipelineAlarm struct {
	least time.Duration
	limit *silenceLimit
	timer *time.Timer

	mutex     sync.Mutex
	announced int // operations that have not passed the program's interceptors yet
	owed      int
	listening bool
}

func newPipelineAlarm(l *link) *pipelineAlarm {
	a := &pipelineAlarm{least: l.session.timeout / 2, limit: &l.session.pipelineSilence}
	a.timer = time.AfterFunc(a.least, func() {
		silence := a.limit.of(a.least)
		a.limit.double()
		l.cancel(noServer("the server has answered no operation for %v", silence))
	})
	a.timer.Stop()
	return a
}

// addAlarm is the innermost interceptor of the link's streams.
func (l *link) addAlarm(ctx context.Context, stream *grpc.StreamDesc, on *grpc.ClientConn,
	method string, next grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	opened, err := next(ctx, stream, on, method, options...)
	if err != nil || method != pandov1.TreeService_Pipeline_FullMethodName {
		return opened, err
	}
	return alarmedStream{opened, l.alarm}, nil
}

type alarmedStream struct {
	grpc.ClientStream
	alarm *pipelineAlarm
}

func (s alarmedStream) SendMsg(message any) error {
	s.alarm.expect()
	return s.ClientStream.SendMsg(message)
}

func (s alarmedStream) RecvMsg(message any) error {
	s.alarm.listen()
	err := s.ClientStream.RecvMsg(message)
	response, _ := message.(*pandov1.PipelineResponse)
	s.alarm.heard(len(response.GetResults()))
	return err
}

// announce notes that the next message has so many operations.
func (a *pipelineAlarm) announce(count int) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.announced += count
}

// expect notes that the announced operations are being sent.
func (a *pipelineAlarm) expect() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.listening && a.owed == 0 && a.announced > 0 {
		a.timer.Reset(a.limit.of(a.least))
	}
	a.owed, a.announced = a.owed+a.announced, 0
}

// listen notes that the link begins to wait for the next response.
func (a *pipelineAlarm) listen() {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	if a.listening = true; a.owed > 0 {
		a.timer.Reset(a.limit.of(a.least))
	}
}

// heard notes the end of that wait, which has brought so many results.
func (a *pipelineAlarm) heard(count int) {
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.timer.Stop()
	a.listening, a.owed = false, a.owed-count
	if count > 0 {
		a.limit.reset()
	}
}

// retryPrompt is like retry, for a call that a server answers without waiting for other clients. It
// replaces an attempt that is silent for half of the session's timeout. A `body` with several
// responses calls `heard` after each.
func (s *core) retryPrompt(ctx context.Context, body func(ctx context.Context,
	on grpc.ClientConnInterface, header *pandov1.RequestHeader, heard func()) error) error {
	var limit silenceLimit
	return s.retry(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) error {
		ctx, cancel := context.WithCancelCause(ctx)
		defer cancel(nil)
		silence := limit.of(s.timeout / 2)
		silent := noServer("the server has been silent for %v", silence)
		alarm := time.AfterFunc(silence, func() { cancel(silent) })
		defer alarm.Stop()
		err := body(ctx, on, header, func() { alarm.Reset(silence) })
		if err != nil && context.Cause(ctx) == silent {
			limit.double()
			return silent
		}
		return err
	})
}

// retryQuiet is like retry, for a call that waits for other clients. It replaces each attempt after
// quietCallMax. It cancels the attempt instead of giving it a deadline, so that a server's Timeout
// is always about the whole call.
func (s *core) retryQuiet(ctx context.Context, body func(ctx context.Context,
	on grpc.ClientConnInterface, header *pandov1.RequestHeader) error) error {
	return s.retry(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer time.AfterFunc(quietCallMax, cancel).Stop()
		return body(ctx, on, header)
	})
}
