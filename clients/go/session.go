package pando

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	pandov1 "pando.test/client/gen/pando/v1"
)

const (
	// Backoff after a round in which no endpoint was usable.
	pauseMin = 20 * time.Millisecond
	pauseMax = 500 * time.Millisecond
	// A link that lasted at least this long resets the backoff.
	linkGood = time.Second
	// Pause before a failed call is retried. Its link is usually about to be found broken.
	callPause    = 20 * time.Millisecond
	closeTimeout = time.Second
	// A server accepts 1,000 streams per connection. If calls that wait for locks used them all, no
	// other call could start, not even the Unlock that they wait for.
	waitingCallsMax = 500
)

// Event is a change of a session's state.
type Event string

const (
	// The session has been opened. Happens once, before all other events.
	Connected Event = "CONNECTED"
	// The connection is broken, and calls wait for a new one. Pause work that a lock protects.
	Suspended Event = "SUSPENDED"
	// The session continues, on the same server or another one.
	Reconnected Event = "RECONNECTED"
	// The session has ended, and with it its ephemeral nodes. No event follows.
	Lost Event = "LOST"
)

var (
	errUnheard = errors.New("no server confirmed the session in time")
	errClosed  = errors.New("closed")
)

// Session is a session with an ensemble. It uses one server at a time.
//
// While no server is available, calls wait until the deadline of their context (OperationTimeout if
// it has none). Then they fail with Timeout, and MaybeApplied reports whether a write had been
// sent. Calls that a broken connection leaves unanswered are sent again to the next server, and
// applied once. Sequential calls of one goroutine are applied in order.
type Session struct {
	options    Options
	addresses  []string // the endpoints without the root
	root       string   // empty: the whole tree
	backlog    *backlog
	watches    *watches
	cancel     context.CancelCauseFunc
	ended      chan struct{}
	lease      *time.Timer   // ends the session when no server has confirmed it in time
	waiting    chan struct{} // one item for each call that waits for a lock or an election
	claims     atomic.Int64  // the last claim_id
	lineage    *lineage
	defaultACL []*pandov1.AclEntry

	// Set before Connect returns.
	id      int64
	token   string
	timeout time.Duration

	mutex     sync.Mutex
	clusterID uint64
	revision  int64
	leaseEnd  time.Time     // until when a server has guaranteed the session
	link      *link         // nil while there is none
	linked    chan struct{} // closed while there is a link, and when the session has ended
	closing   bool
	end       *Error
	state     Event
	feeds     []weak.Pointer[Feed[Event]] // weak: callers need not close them

	// Used by run only.
	endpoint int
	tried    int
	pause    time.Duration
	failures map[string]*Error
	tooOld   map[int]bool // indexes of the endpoints that know no roots
}

// Connect opens a session on the first endpoint that answers. It fails with NoServer if none does
// within ConnectTimeout; the message lists the problem with each endpoint. It fails with
// Unauthenticated if a server rejects one of the Identities.
func Connect(ctx context.Context, options Options) (*Session, error) {
	options, err := options.complete()
	if err != nil {
		return nil, err
	}
	addresses, root, err := splitRoot(options.Endpoints)
	if err != nil {
		return nil, err
	}
	defaultACL, err := ParseACL(options.DefaultACL...)
	if err != nil {
		return nil, err
	}
	life, cancel := context.WithCancelCause(context.Background())
	s := &Session{
		options: options, addresses: addresses, root: root, backlog: newBacklog(), watches: newWatches(),
		cancel: cancel, ended: make(chan struct{}), timeout: options.SessionTimeout,
		clusterID: options.ClusterID, linked: make(chan struct{}),
		pause: pauseMin, failures: map[string]*Error{}, tooOld: map[int]bool{},
		waiting: make(chan struct{}, waitingCallsMax), defaultACL: defaultACL,
	}
	s.lineage = newLineage(s)
	s.lease = time.AfterFunc(options.ConnectTimeout, func() { cancel(errUnheard) })
	defer context.AfterFunc(ctx, func() { cancel(ctx.Err()) })()
	opened := make(chan error, 1)
	go s.run(life, opened)
	if err := <-opened; err != nil {
		return nil, err
	}
	return s, nil
}

// ID returns the session's id.
func (s *Session) ID() int64 { return s.id }

// Timeout returns the session timeout that the ensemble granted.
func (s *Session) Timeout() time.Duration { return s.timeout }

// Events returns a feed of the session's events, starting with the current state. The feed ends
// with the session.
func (s *Session) Events() *Feed[Event] {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	feed := newFeed[Event]()
	feed.put(s.state)
	if s.end != nil {
		feed.finish(nil)
		return feed
	}
	unused := func(feed weak.Pointer[Feed[Event]]) bool { return feed.Value() == nil }
	s.feeds = append(slices.DeleteFunc(s.feeds, unused), weak.Make(feed))
	return feed
}

// Close ends the session and deletes its ephemeral nodes. If no server can be reached, they remain
// until the session times out. Close also ends the session's registrations, caches and observers,
// which outlive a loss: call it after Lost, too.
func (s *Session) Close() {
	s.lineage.close()
	s.mutex.Lock()
	s.closing = true
	link := s.link
	s.mutex.Unlock()
	if link != nil {
		ctx, cancel := context.WithTimeout(s.sign(context.Background()), closeTimeout)
		defer cancel()
		_, _ = pandov1.NewSessionServiceClient(link.connection).Close(ctx,
			&pandov1.CloseRequest{Header: s.header()})
	}
	s.cancel(errClosed)
	<-s.ended
}

// run connects the session and keeps it connected until it ends. It reports to `opened` once: nil
// when the session is open, or why it could not be opened.
func (s *Session) run(ctx context.Context, opened chan<- error) {
	defer close(s.ended)
	connected := false
	for {
		link, err := s.connect(ctx)
		if err != nil {
			s.finish(ctx, err, connected)
			if !connected {
				opened <- s.end
			}
			return
		}
		s.backlog.rewind()
		s.setLink(link, connected)
		if !connected {
			connected = true
			opened <- nil
		}
		began := time.Now()
		err = link.serve()
		s.setLink(nil, connected)
		if time.Since(began) > linkGood {
			s.tried, s.pause = 0, pauseMin
			clear(s.failures)
		}
		if ctx.Err() == nil && !callFailure(err).isFinal() {
			s.emit(Suspended)
		}
		if err = s.leave(ctx, err); err != nil {
			s.finish(ctx, err, connected)
			return
		}
	}
}

// connect tries the endpoints in turn and returns a link to the first usable one.
func (s *Session) connect(ctx context.Context) (*link, error) {
	for {
		link, err := s.attach(ctx, s.addresses[s.endpoint])
		if err == nil {
			return link, nil
		}
		if err := s.leave(ctx, err); err != nil {
			return nil, err
		}
	}
}

func (s *Session) attach(ctx context.Context, endpoint string) (*link, error) {
	connection, err := s.options.dial(endpoint)
	if err != nil {
		return nil, noServer("%v", err)
	}
	link := &link{session: s, connection: connection, tree: pandov1.NewTreeServiceClient(connection)}
	link.ctx, link.cancel = context.WithCancelCause(ctx)
	silent := time.AfterFunc(s.options.AttemptTimeout, func() {
		link.cancel(noServer("took the connection, and did not answer within %v",
			s.options.AttemptTimeout))
	})
	defer silent.Stop()
	err = s.checkRoot(link.ctx, connection)
	if err == nil && s.id == 0 {
		err = s.open(link.ctx, connection)
	}
	sent := time.Now()
	if err == nil {
		err = link.attach()
	}
	if err != nil {
		err = link.why(err)
		link.close()
		return nil, err
	}
	s.renew(sent.Add(s.timeout))
	return link, nil
}

func (s *Session) open(ctx context.Context, connection *grpc.ClientConn) error {
	if s.options.Name != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-client-name-bin", s.options.Name)
	}
	opened, err := pandov1.NewSessionServiceClient(connection).Open(s.sign(ctx),
		&pandov1.OpenRequest{
			Header: s.header(), TimeoutMs: s.options.SessionTimeout.Milliseconds()})
	if err != nil {
		return err
	}
	s.heard(opened.Header)
	s.id, s.token = opened.SessionId, string(opened.Token)
	s.timeout = time.Duration(opened.TimeoutMs) * time.Millisecond
	return nil
}

// leave records the failure of the current endpoint and moves to the next one. It pauses after a
// round without a usable endpoint. It returns an error if the session has ended.
func (s *Session) leave(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	failed := callFailure(err)
	if failed.isFinal() || s.id == 0 && len(s.tooOld) == len(s.addresses) {
		return failed
	}
	s.failures[s.addresses[s.endpoint]] = failed
	s.endpoint = (s.endpoint + 1) % len(s.addresses)
	s.tried++
	if s.tried%len(s.addresses) != 0 {
		return nil
	}
	pause := s.pause
	s.pause = min(2*s.pause, pauseMax)
	return sleep(ctx, pause)
}

func (s *Session) finish(ctx context.Context, err error, connected bool) {
	var why []string
	for _, endpoint := range s.addresses {
		if failed := s.failures[endpoint]; failed != nil && failed.Reason == NoServer {
			why = append(why, fmt.Sprintf("%s: %s", endpoint, failed.Message))
		} else if failed != nil {
			why = append(why, fmt.Sprintf("%s: %v", endpoint, failed))
		} else if endpoint == s.addresses[s.endpoint] {
			why = append(why, endpoint+": has not answered yet")
		}
	}
	explained := strings.Join(why, "; ")
	var end *Error
	s.mutex.Lock()
	closing := s.closing
	s.mutex.Unlock()
	switch cause := context.Cause(ctx); {
	case closing:
		end = closed()
	case errors.Is(cause, errUnheard) && connected:
		end = lost("no server confirmed the session within %v: %s", s.timeout, explained)
	case errors.Is(cause, errUnheard):
		end = noServer("no session within %v: %s", s.options.ConnectTimeout, explained)
	case cause != nil: // the context of Connect has ended
		end = failure(Closed, codes.Canceled, "%v", cause)
	case connected:
		end = lost("%v", err)
	default:
		end = callFailure(err)
	}
	s.lease.Stop()
	s.cancel(errClosed)
	var toWatches error = end
	if end.Reason == Closed {
		toWatches = nil
	}

	s.mutex.Lock()
	s.end = end
	close(s.linked)
	if connected && end.Reason != Closed {
		s.tell(Lost)
	}
	for _, feed := range s.feeds {
		if feed := feed.Value(); feed != nil {
			feed.finish(nil)
		}
	}
	s.mutex.Unlock()

	s.backlog.finish(end)
	s.watches.finish(toWatches, end)
}

func (s *Session) setLink(link *link, connected bool) {
	s.mutex.Lock()
	if s.link = link; link != nil {
		close(s.linked)
	} else {
		s.linked = make(chan struct{})
	}
	s.mutex.Unlock()
	if link != nil {
		if connected {
			s.emit(Reconnected)
		} else {
			s.emit(Connected)
		}
	}
}

func (s *Session) emit(event Event) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.tell(event)
}

// tell is emit with the mutex held.
func (s *Session) tell(event Event) {
	s.state = event
	for _, feed := range s.feeds {
		if feed := feed.Value(); feed != nil {
			feed.put(event)
		}
	}
}

// err returns why the session has ended, or nil.
func (s *Session) err() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.end == nil {
		return nil
	}
	return s.end
}

// guaranteed reports whether the ensemble still has the session. It asks the clock, because the
// lease's timer fires late in a process that was stopped.
func (s *Session) guaranteed() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.end == nil && time.Now().Before(s.leaseEnd)
}

// --- Used by links ------------------------------------------------------------------------------

func (s *Session) header() *pandov1.RequestHeader {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return &pandov1.RequestHeader{
		ClusterId: s.clusterID, SessionId: s.id, MinRevision: s.revision}
}

func (s *Session) heard(header *pandov1.ResponseHeader) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if header.GetClusterId() != 0 {
		s.clusterID = header.GetClusterId()
	}
	s.revision = max(s.revision, header.GetRevision())
}

// received notes a response, and waits until the watches have the events that precede it.
func (s *Session) received(ctx context.Context, header *pandov1.ResponseHeader) error {
	s.heard(header)
	return s.watches.precede(ctx, header)
}

// renew extends the lease, unless it has run out: a lock that was not held must not be held again.
func (s *Session) renew(until time.Time) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.leaseEnd.IsZero() || time.Now().Before(s.leaseEnd) {
		s.leaseEnd = until
		s.lease.Reset(time.Until(until))
	}
}

// sign adds the session's credentials and root to the metadata of the context's calls.
func (s *Session) sign(ctx context.Context) context.Context {
	for _, identity := range s.options.Identities {
		key := "pando-auth"
		if !isHeaderText(identity) {
			key += "-bin"
		}
		ctx = metadata.AppendToOutgoingContext(ctx, key, identity)
	}
	if s.root != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-root-bin", s.root)
	}
	if s.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-session-token-bin", s.token)
	}
	return ctx
}

// isHeaderText reports whether HTTP/2 carries the text unchanged as the value of a header.
func isHeaderText(text string) bool {
	return !strings.HasSuffix(text, " ") &&
		!strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' })
}

func lost(format string, arguments ...any) *Error {
	return failure(SessionExpired, codes.FailedPrecondition, format, arguments...)
}
