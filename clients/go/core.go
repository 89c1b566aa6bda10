package pando

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	pandov1 "pando.test/client/gen/pando/v1"
)

const (
	// A link that lasted at least this long resets the backoff.
	linkGood = time.Second
	// Pause before a failed call is retried. Its link is usually about to be found broken.
	callPause    = 20 * time.Millisecond
	closeTimeout = time.Second
	// A server accepts 1,000 streams per connection. If calls that wait for locks used them all, no
	// other call could start, not even the Unlock that they wait for.
	waitingCallsMax = 500
)

var errUnheard = errors.New("no server confirmed the session in time")

// core is one session of a lineage: connecting, attached to one server at a time, and lost. It
// accepts calls from the start, which wait until it is open.
type core struct {
	*Session // makes calls on exactly this session

	options   *Options
	successor bool // it replaces a lost session, so it does not give up while no server answers
	endpoints *endpoints
	backlog   *backlog
	watches   *watches
	ownHolds  ownHolds
	cancel    context.CancelCauseFunc // ends the session
	opened    chan struct{}
	ended     chan struct{}
	lease     *time.Timer   // ends the session when no server has confirmed it in time
	claims    atomic.Int64  // the last claim_id
	queued    atomic.Int64  // the number of Lock and Campaign rpcs in flight
	asking    atomic.Bool   // an attempt waits for its credentials
	denials   chan struct{} // signalled when a server has denied a request

	pipelineSilence silenceLimit // outlives the links, because reaching it ends a link

	// Only run changes these, with the mutex held, and only until the session is open.
	id      int64
	token   string
	timeout time.Duration

	mutex      sync.Mutex
	clusterID  uint64
	revision   int64
	leaseEnd   time.Time     // until when a server has guaranteed the session
	link       *link         // nil while there is none
	linked     chan struct{} // closed while there is a link
	closing    bool
	end        *Error
	state      Event    // empty until the session is open
	identities []string // those of the newest link

	// Used only by run, and by renewIdentities while run waits for that.
	reviewAt time.Time // when a successor next decides whether to keep trying
	askedAt  time.Time // when a denial last made the session ask for its identities
	warned   string    // the problem of the credentials that was logged last
}

// startCore begins to open a session.
func startCore(l *lineage, endpoints *endpoints, clusterID uint64, successor bool) *core {
	life, cancel := context.WithCancelCause(context.Background())
	s := &core{
		options: &l.options, successor: successor, endpoints: endpoints, backlog: newBacklog(),
		watches: newWatches(), cancel: cancel, opened: make(chan struct{}), ended: make(chan struct{}),
		timeout: l.options.SessionTimeout, clusterID: clusterID, linked: make(chan struct{}),
		reviewAt: time.Now().Add(l.options.ConnectTimeout), denials: make(chan struct{}, 1),
	}
	s.Session = &Session{lineage: l, pinned: s}
	limit := s.options.ConnectTimeout
	if successor {
		limit = math.MaxInt64
	}
	s.lease = time.AfterFunc(limit, func() { cancel(errUnheard) })
	// The session is finished without waiting for run, which a program's interceptor may block.
	context.AfterFunc(life, func() { s.finish(context.Cause(life)) })
	go func() { cancel(s.run(life)) }()
	return s
}

// close ends the session, and tells a server unless the session is suspended.
func (s *core) close() {
	s.mutex.Lock()
	s.closing = true
	reachable := s.state == Connected || s.state == Reconnected
	s.mutex.Unlock()
	if reachable {
		ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
		defer cancel()
		_ = s.retry(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
			header *pandov1.RequestHeader) error {
			_, err := pandov1.NewSessionServiceClient(on).Close(ctx, &pandov1.CloseRequest{Header: header})
			return err
		})
	}
	s.cancel(closed())
	<-s.ended
}

// noticeExpiry ends the session if a call says that it has expired. The caller's next call then
// goes to the successor, without waiting for a heartbeat.
func (s *core) noticeExpiry(err error) {
	if errors.Is(err, SessionExpired) {
		s.cancel(err)
		<-s.ended
	}
}

// run connects the session and keeps it connected. It returns the error that ends the session.
func (s *core) run(ctx context.Context) error {
	s.endpoints.resolve(ctx)
	var moving *move
	for {
		link, err := s.attach(ctx, moving)
		moving = nil
		if link != nil {
			err = s.serve(link)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if to, moves := err.(move); moves {
			s.endpoints.choose(to.endpoint)
			s.log(slog.LevelDebug, to.Error(), nil)
			moving = &to
		} else if err := s.leave(ctx, callFailure(err), link != nil); err != nil {
			return err
		}
	}
}

func (s *core) serve(link *link) error {
	s.backlog.rewind()
	s.setLink(link)
	defer s.setLink(nil)
	began := time.Now()
	err := link.serve()
	if time.Since(began) > linkGood {
		s.endpoints.wasGood()
	}
	if _, moves := err.(move); moves {
		return err
	}
	return link.blameCertificate(err, true)
}

// attach makes one attempt at the current endpoint. `moving` is nil unless a move has led to it.
func (s *core) attach(ctx context.Context, moving *move) (_ *link, err error) {
	link := newLink(s)
	if moving != nil {
		link.credentials = moving.credentials
	} else if link.credentials, err = s.askForCredentials(ctx); err != nil {
		return nil, err
	}
	link.connection, err = s.options.dial(s.endpoints.get(), link.credentials.tls, link.addAlarm)
	if err != nil {
		return nil, noServer("%v", err)
	}
	link.tree = pandov1.NewTreeServiceClient(link.connection)
	link.ctx, link.cancel = context.WithCancelCause(ctx)
	limit := s.endpoints.attemptTimeout()
	silent := time.AfterFunc(limit, func() {
		s.endpoints.markTimedOut()
		link.cancel(noServer("took the connection, and did not answer within %v", limit))
	})
	defer silent.Stop()
	if s.id == 0 {
		err = s.open(link.ctx, link)
	}
	sent := time.Now()
	if err == nil {
		err = link.attach()
	}
	if err != nil {
		err = link.why(err)
		link.close()
		return nil, link.blameCertificate(err, false)
	}
	s.renew(sent.Add(s.timeout))
	s.endpoints.attached()
	s.warned = ""
	return link, nil
}

func (s *core) open(ctx context.Context, on *link) error {
	if s.options.Name != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-client-name-bin", s.options.Name)
	}
	opened, err := pandov1.NewSessionServiceClient(on.connection).Open(on.sign(ctx),
		&pandov1.OpenRequest{
			Header: s.header(), TimeoutMs: s.options.SessionTimeout.Milliseconds()})
	if err != nil {
		return err
	}
	s.heard(opened.Header)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.id, s.token = opened.SessionId, string(opened.Token)
	s.timeout = time.Duration(opened.TimeoutMs) * time.Millisecond
	return nil
}

// leave records the failure of the current endpoint and moves to the next one. It pauses after a
// round without a usable endpoint. It returns an error if the session has ended.
func (s *core) leave(ctx context.Context, failed *Error, served bool) error {
	reopening := s.successor && s.lastEvent() == ""
	final := failed.isFinal()
	// A denial does not end an open session, because its identities may be renewed before its lease
	// runs out.
	renewable := denied(failed) && s.options.GetIdentities != nil && s.lastEvent() != ""
	if final && !renewable && (!reopening || denied(failed)) {
		return failed
	}
	s.suspend(failed)
	pause := s.endpoints.leave(failed)
	if renewable {
		pause = deniedPause
	}
	if reopening {
		if final {
			pause = refusedPause
			s.startOver(s.header().ClusterId)
		}
		if pause > 0 {
			if err := s.review(); err != nil {
				return err
			}
		}
	}
	if pause == 0 {
		return nil
	}
	err := sleep(ctx, pause)
	if !served { // a slow lookup must not delay a failover
		s.endpoints.resolve(ctx)
	}
	return err
}

// review decides how a successor goes on after a round without success. It follows an ensemble
// that was restored from its own, and returns an error if another one has taken its place.
func (s *core) review() error {
	if restored := s.endpoints.restoredClusterID(); restored != 0 && s.options.ClusterID == 0 {
		s.lineage.log.write(slog.LevelWarn, "the client follows a restored ensemble", "cluster", restored)
		s.startOver(restored)
		s.endpoints.wasGood()
	} else if time.Now().After(s.reviewAt) {
		if s.endpoints.mostlyForeign() {
			return failure(WrongCluster, codes.FailedPrecondition,
				"the servers now belong to another ensemble: %s", s.endpoints.explain())
		}
		s.lineage.log.write(slog.LevelWarn, "no new session could be opened yet",
			"cause", s.endpoints.explain())
		s.reviewAt = time.Now().Add(s.options.ConnectTimeout)
	}
	return nil
}

// startOver forgets a session that was granted but never attached.
func (s *core) startOver(clusterID uint64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.id, s.token, s.revision, s.clusterID = 0, "", 0, clusterID
}

func (s *core) finish(cause error) {
	defer close(s.ended)
	s.mutex.Lock()
	s.lease.Stop()
	wasOpen, explained := s.state != "", s.endpoints.explain()
	if s.asking.Load() {
		explained += "; the client is waiting for GetTLS or GetIdentities"
	}
	var end *Error
	switch {
	case s.closing:
		end = closed()
	case cause == errUnheard && wasOpen:
		end = lost("no server confirmed the session within %v: %s", s.timeout, explained)
	case cause == errUnheard:
		end = noServer("no session within %v: %s", s.options.ConnectTimeout, explained)
	case wasOpen:
		end = lost("%v", cause)
	default:
		end = callFailure(cause)
	}
	s.end = end
	var toWatches error
	if !s.closing {
		toWatches = end
		if wasOpen {
			s.emit(Lost, end)
		} else if s.successor {
			if repeated := s.lineage.shutOut.Swap(denied(end)); !repeated || !denied(end) {
				s.log(slog.LevelWarn, "no new session can be opened", end)
			}
			s.lineage.events.finish(end)
		}
	}
	s.mutex.Unlock()

	s.backlog.finish(end)
	s.watches.finish(toWatches, end)
	if !s.options.Reopen {
		s.lineage.events.finish(nil)
	} else if wasOpen {
		s.lineage.current()
	}
}

func (s *core) setLink(link *link) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.link = link; link == nil {
		s.linked = make(chan struct{})
		return
	}
	close(s.linked)
	if !slices.Equal(s.identities, link.credentials.identities) {
		s.lineage.renewals.Add(1) // Only now can no request be sent with the old identities.
	}
	s.identities = link.credentials.identities
	if s.end == nil && s.state == "" {
		s.lineage.shutOut.Store(false)
		s.emit(Connected, nil)
		close(s.opened)
	} else if s.end == nil && s.state == Suspended {
		s.emit(Reconnected, nil)
	}
}

func (s *core) suspend(cause error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if !s.closing && (s.state == Connected || s.state == Reconnected) {
		s.emit(Suspended, cause)
	}
}

func (s *core) lastEvent() Event {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.state
}

// emit reports an event. The mutex must be held.
func (s *core) emit(event Event, cause error) {
	s.state = event
	level := slog.LevelDebug
	if cause != nil {
		level = slog.LevelWarn
	}
	s.log(level, "the session is "+string(event), cause)
	if s.options.Reopen || !s.successor {
		s.lineage.shown.Store(s)
		s.lineage.events.emit(event)
	}
}

func (s *core) log(level slog.Level, message string, cause error) {
	attributes := []any{"session", s.id, "server", s.endpoints.get().String()}
	if cause != nil {
		attributes = append(attributes, "cause", cause)
	}
	s.lineage.log.write(level, message, attributes...)
}

// err returns why the session has ended, or nil.
func (s *core) err() error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.end == nil {
		return nil
	}
	return s.end
}

// guaranteed reports whether the ensemble still has the session. It asks the clock, because the
// lease's timer fires late in a process that was stopped.
func (s *core) guaranteed() bool {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.end == nil && time.Now().Before(s.leaseEnd)
}

// --- Used by links ------------------------------------------------------------------------------

func (s *core) header() *pandov1.RequestHeader {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return &pandov1.RequestHeader{
		ClusterId: s.clusterID, SessionId: s.id, MinRevision: s.revision}
}

func (s *core) heard(header *pandov1.ResponseHeader) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if header.GetClusterId() != 0 {
		s.clusterID = header.GetClusterId()
	}
	s.revision = max(s.revision, header.GetRevision())
}

// received notes a response, and waits until the watches have the events that precede it.
func (s *core) received(ctx context.Context, header *pandov1.ResponseHeader) error {
	s.heard(header)
	return s.watches.precede(ctx, header)
}

// renew extends the lease, unless it has run out. A lock whose Held has returned false must never
// return true again.
func (s *core) renew(until time.Time) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.leaseEnd.IsZero() || time.Now().Before(s.leaseEnd) {
		s.leaseEnd = until
		s.lease.Reset(time.Until(until))
	}
}

// sign adds the identities, the session's token and its root to the metadata of a context's calls.
func (s *core) sign(ctx context.Context, with credentials) context.Context {
	for _, identity := range with.identities {
		key := "pando-auth"
		if !isHeaderText(identity) {
			key += "-bin"
		}
		ctx = metadata.AppendToOutgoingContext(ctx, key, identity)
	}
	if s.lineage.root != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-root-bin", s.lineage.root)
	}
	if s.token != "" {
		// The second pair lets the servers refuse an attempt of Lock that arrives after its release.
		ctx = metadata.AppendToOutgoingContext(ctx, "pando-session-token-bin", s.token,
			"pando-claim-ids", "ascending")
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
