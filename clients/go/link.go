package pando

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	pandov1 "pando.test/client/gen/pando/v1"
)

const (
	// KeepAlives per session timeout. A server that does not answer one within a sixth of the
	// timeout is abandoned, which leaves half of the timeout to find another.
	beatsPerTimeout    = 3
	patiencePerTimeout = 6
	// Pause between KeepAlives to a server that knows no leader, and how long it may know none
	// before it is abandoned.
	noLeaderPause = 200 * time.Millisecond
	noLeaderMax   = time.Second
	// Pause before a WatchMany is opened again that a proxy has refused.
	proxyPause = 300 * time.Millisecond
)

var errWatchesSilent = errors.New("the stream of the watches is silent")

// link is the connection to the server that a session is attached to: a Pipeline, a KeepAlive and a
// WatchMany stream. It ends when one of the first two fails, or when a server fails the third. The
// session then connects to the next server.
type link struct {
	session     *core
	credentials credentials
	connection  *grpc.ClientConn
	tree        pandov1.TreeServiceClient
	// Context of the streams. If its cause is an *Error, that is why the link has ended.
	ctx      context.Context
	cancel   context.CancelCauseFunc
	pipeline grpc.BidiStreamingClient[pandov1.PipelineRequest, pandov1.PipelineResponse]
	alarm    *pipelineAlarm

	unsentChecks, sentChecks *Feed[check]
	// The responses that wait for the events that precede them. The count includes the one that
	// release has taken, until it is passed on.
	held      *Feed[*pandov1.PipelineResponse]
	heldCount atomic.Int64
}

func newLink(s *core) *link {
	return &link{session: s, unsentChecks: newFeed[check](), sentChecks: newFeed[check](),
		held: newFeed[*pandov1.PipelineResponse]()}
}

// attach opens the Pipeline, which moves the session to this server: from then on, nothing that the
// session has sent to other servers takes effect.
func (l *link) attach() (err error) {
	l.alarm = newPipelineAlarm(l)
	if l.pipeline, err = l.tree.Pipeline(l.sign(l.ctx)); err != nil {
		return err
	}
	// If Send fails, Recv returns the error.
	_ = l.pipeline.Send(&pandov1.PipelineRequest{Header: l.session.header()})
	attached, err := l.pipeline.Recv()
	if err != nil {
		return err
	}
	l.session.heard(attached.Header)
	return nil
}

func (l *link) sign(ctx context.Context) context.Context {
	return l.session.sign(ctx, l.credentials)
}

func (l *link) close() {
	l.cancel(nil)
	l.connection.Close()
}

// why returns the error that ended the link. `err` is the first one noticed, often only that the
// context was cancelled.
func (l *link) why(err error) error {
	var cause *Error
	if errors.As(context.Cause(l.ctx), &cause) {
		return cause
	}
	return err
}

// serve runs the streams until the first of them fails, and returns its error.
func (l *link) serve() error {
	defer l.close()
	parts := []func() error{l.send, l.receive, l.release, l.outlast(l.beat), l.outlast(l.watch)}
	if !l.session.options.OrderedEndpoints {
		parts = append(parts, l.rebalance)
	}
	if l.session.options.GetIdentities != nil {
		parts = append(parts, l.renewIdentities)
	}
	ends := make(chan error, len(parts))
	for _, part := range parts {
		go func() { ends <- part() }()
	}
	first := <-ends
	why := l.why(first)
	l.cancel(nil)
	for range len(parts) - 1 {
		<-ends
	}
	return why
}

// send sends the operations of the backlog. Those that arrive while too many messages are
// unanswered go into one message.
func (l *link) send() error {
	for {
		l.sendChecks()
		operations, firstOutstanding := l.session.backlog.take()
		if len(operations) == 0 {
			select {
			case <-l.session.backlog.wake:
				// The first caller has woken this goroutine. Let other callers join its message.
				runtime.Gosched()
				continue
			case <-l.ctx.Done():
				return l.ctx.Err()
			}
		}
		request := &pandov1.PipelineRequest{Header: l.session.header()}
		request.Header.FirstOutstandingRequestId = firstOutstanding
		request.Header.Consistency = operations[0].consistency
		request.ProtoReflect().SetUnknown(pack(operations))
		l.alarm.announce(len(operations))
		if err := l.pipeline.Send(request); err != nil {
			<-l.ctx.Done() // receive gets the error
			return l.ctx.Err()
		}
	}
}

// receive goes on reading while a response is held, because the result of a check may follow it.
func (l *link) receive() error {
	for {
		response, err := l.pipeline.Recv()
		if err != nil {
			return wentAway(err)
		}
		if response.Results = l.takeChecks(response.Results); len(response.Results) == 0 {
			continue
		}
		l.session.heard(response.Header)
		if l.heldCount.Load() > 0 || l.session.watches.hold(response.Header) != nil {
			l.heldCount.Add(1)
			l.session.backlog.noteHeld(response)
			l.held.put(response)
		} else if err := l.session.backlog.answer(response); err != nil {
			return err
		}
	}
}

// release passes each held response on once the watches have the events that precede it.
func (l *link) release() error {
	for ; ; l.heldCount.Add(-1) {
		response, err := l.held.Next(l.ctx)
		if err != nil {
			return err
		}
		if err := l.session.watches.precede(l.ctx, response.Header); err != nil {
			return err
		}
		if err := l.session.backlog.answer(response); err != nil {
			return err
		}
	}
}

// outlast runs a stream again if only its own server has ended it. Behind a proxy, it can reach
// another server than the Pipeline, which has not heard of the session yet (Behind), or ends the
// stream when it hears of the attachment (SessionMoved). That is no reason to move: if the session
// really has, the Pipeline ends too.
func (l *link) outlast(stream func() error) func() error {
	return func() error {
		for {
			err := stream()
			if reason := callFailure(err).Reason; reason != Behind && reason != SessionMoved {
				return err
			}
			if err := sleep(l.ctx, callPause); err != nil {
				return err
			}
		}
	}
}

func (l *link) beat() error {
	stream, err := pandov1.NewSessionServiceClient(l.connection).KeepAlive(l.sign(l.ctx))
	if err != nil {
		return err
	}
	s := l.session
	var leaderLost time.Time
	for {
		sent := time.Now()
		silent := time.AfterFunc(s.timeout/patiencePerTimeout, func() {
			l.cancel(noServer("the server does not answer"))
		})
		_ = stream.Send(&pandov1.KeepAliveRequest{Header: s.header()}) // Recv returns its error
		response, err := stream.Recv()
		silent.Stop()
		if err != nil {
			return wentAway(err)
		}
		s.heard(response.Header)
		pause := noLeaderPause
		switch response.State {
		case pandov1.SessionState_SESSION_STATE_EXPIRED:
			return lost("the session is over")
		case pandov1.SessionState_SESSION_STATE_OK:
			s.renew(sent.Add(time.Duration(response.TimeLeftMs) * time.Millisecond))
			s.watches.noteHeartbeat(response.Header)
			leaderLost, pause = time.Time{}, s.timeout/beatsPerTimeout
		default:
			if leaderLost.IsZero() {
				leaderLost = sent
			}
			if time.Since(leaderLost) > noLeaderMax {
				return noServer("the server knows no leader")
			}
		}
		if err := sleep(l.ctx, pause); err != nil {
			return err
		}
	}
}

// watch opens the WatchMany stream once the session has a watch.
func (l *link) watch() error {
	watches := l.session.watches
	defer watches.disconnected()
	var limit silenceLimit
	for {
		first, err := watches.next(l.ctx)
		if err != nil {
			return err
		}
		first.Header = l.session.header()
		opened, err := l.watchMany(first, &limit)
		pause := callPause
		switch {
		case errors.Is(err, errWatchesSilent):
			limit.double()
		case callFailure(err).Reason != NoServer:
			return err
		case !opened:
			pause = proxyPause
		}
		// NoServer is the error of a proxy or of the connection. A new link would not mend the
		// proxy's route, and a broken connection ends the Pipeline, too.
		watches.disconnected()
		if err := sleep(l.ctx, pause); err != nil {
			return err
		}
	}
}

// watchMany runs one stream until it fails. `opened` says whether a server has answered it.
func (l *link) watchMany(request *pandov1.WatchManyRequest, limit *silenceLimit) (
	opened bool, _ error) {
	var sender sync.WaitGroup
	defer sender.Wait()
	ctx, cancel := context.WithCancelCause(l.ctx)
	defer cancel(nil)
	stream, err := l.tree.WatchMany(l.sign(ctx))
	if err != nil {
		return false, err
	}
	sender.Go(func() {
		// If Send fails, Recv returns the error.
		for request != nil && stream.Send(request) == nil {
			request, _ = l.session.watches.next(ctx)
		}
	})
	least := max(watchSilenceMax, l.session.timeout/2)
	silence := time.AfterFunc(limit.of(least), func() { cancel(errWatchesSilent) })
	defer silence.Stop()
	for ; ; opened = true {
		response, err := stream.Recv()
		if errors.Is(context.Cause(ctx), errWatchesSilent) {
			return opened, errWatchesSilent
		}
		if err != nil {
			return opened, wentAway(err)
		}
		if opened { // The opening response is small, so it does not show that large ones get through.
			limit.reset()
		}
		silence.Reset(limit.of(least))
		l.session.heard(response.Header)
		l.session.watches.take(response)
		for _, ended := range response.Ended {
			l.session.noticeDenial(operationFailure(ended.Error))
		}
	}
}

// wentAway converts io.EOF: a server ends a stream without an error only when it shuts down.
func wentAway(err error) error {
	if errors.Is(err, io.EOF) {
		return noServer("the server is going away")
	}
	return err
}

func sleep(ctx context.Context, pause time.Duration) error {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
