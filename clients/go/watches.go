package pando

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	pandov1 "pando.test/client/gen/pando/v1"
)

// Cancellations in one message. Each takes at most 9 bytes.
const cancelsMax = 50_000

// A stream may stay silent this long after a heartbeat has shown that it owes events.
const overdueAfter = time.Second

// watchState says where a watch is on its way to the stream.
//
//	add ──► queued ──request──► adding ──started──► active ──too many unread events──► lagging
//	          ▲                   └──started too early──► early                           │
//	          └────────── a new stream; the server has caught up; half are read ──────────┘
type watchState int

const (
	detached watchState = iota // not added yet, or ended
	queued
	adding
	early
	active
	lagging
	watchStates
)

// watches holds the watches of a session, which share one WatchMany stream. It does no I/O.
type watches struct {
	wake chan struct{} // signalled when request may return something

	mutex  sync.Mutex
	all    map[*Watch]struct{}
	begun  [watchStates]int // the number of watches in each state that have started once
	lastID int64
	stream watchStream
	moved  chan struct{} // if not nil, closed when a response that is held may be due
	end    error         // set when the session has ended; later watches fail with it

	interrupted chan struct{} // if not nil, closed when a watch may have become stale
}

// watchStream is the state that ends with a stream.
type watchStream struct {
	byID    map[int64]*Watch // those that are adding or active
	adds    []*Watch
	cancels []int64
	early   []*Watch
	// The events of a revision that is not complete yet, and the watches that they are for.
	events  []*pandov1.WatchEvent
	matches []*pandov1.WatchMatch

	server    int64
	startedAt int64 // the server's revision when a watch last started
	progress  int64 // of the last message
	highest   int64 // of all messages
	epoch     int64 // counts the messages whose progress was the highest so far
	report    int64 // the report_revision that is outstanding, or 0
	reportDue bool  // it is not sent yet
	resumedAt int64 // the server's revision when a watch last started again

	// Not nil from a heartbeat that shows the stream to be behind until the stream's next message.
	overdueTimer *time.Timer
	overdue      bool // that timer has fired
}

// cursor returns the revision up to which an active watch has all its events. A watch that starts
// in the past lowers the stream's progress, and shares the highest one once that is reached again.
func (s *watchStream) cursor(watch *Watch) int64 {
	if watch.epoch < s.epoch {
		return max(watch.cursor, s.highest)
	}
	return watch.cursor
}

func newWatches() *watches {
	return &watches{wake: make(chan struct{}, 1), all: map[*Watch]struct{}{},
		stream: watchStream{byID: map[int64]*Watch{}}}
}

// --- Used by callers ----------------------------------------------------------------------------

func (w *watches) add(watch *Watch) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	watch.home = w
	if w.end != nil {
		watch.started <- w.end
		return
	}
	w.all[watch] = struct{}{}
	w.queue(watch)
}

func (w *watches) remove(watch *Watch) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if watch.state != detached {
		w.cancel(watch)
		w.drop(watch, nil)
		w.notify()
	}
}

func (w *watches) resume(watch *Watch) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if watch.state == lagging {
		w.queue(watch)
	}
}

// precede waits until the watches have all events that precede a response with this header.
func (w *watches) precede(ctx context.Context, header *pandov1.ResponseHeader) error {
	for {
		moved := w.hold(header)
		if moved == nil {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// hold returns nil if the response is due, and otherwise a channel that says when to ask again.
func (w *watches) hold(header *pandov1.ResponseHeader) <-chan struct{} {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.begun[queued]+w.begun[adding] == 0 && !w.behind(header) {
		return nil
	}
	if w.moved == nil {
		w.moved = make(chan struct{})
	}
	return w.moved
}

// stale reports whether events of the watch may be missing for now.
func (w *watches) stale(watch *Watch) bool {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return watch.state != active || w.stream.cursor(watch) < watch.resumedAt || w.stream.overdue
}

// interruption returns a channel that is closed when a stream next ends or is overdue, or when a
// server next ends a watch.
func (w *watches) interruption() <-chan struct{} {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.interrupted == nil {
		w.interrupted = make(chan struct{})
	}
	return w.interrupted
}

// finish ends all watches with err, or io.EOF if err is nil. Those that have not started, and later
// ones, fail with `later`.
func (w *watches) finish(err error, later error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.end = later
	for watch := range w.all {
		if watch.begun {
			w.drop(watch, err)
		} else {
			w.drop(watch, later)
		}
	}
	w.stream = watchStream{byID: map[int64]*Watch{}}
	w.notify()
}

// --- Used by links ------------------------------------------------------------------------------

// next waits for the next message to send.
func (w *watches) next(ctx context.Context) (*pandov1.WatchManyRequest, error) {
	for {
		if request := w.request(); request != nil {
			return request, nil
		}
		select {
		case <-w.wake:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// request returns the next message to send, or nil if there is nothing to say.
func (w *watches) request() *pandov1.WatchManyRequest {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	s, request := &w.stream, &pandov1.WatchManyRequest{}
	if s.reportDue {
		request.ReportRevision, s.reportDue = s.report, false
	}
	// Not together with watches to add, one of which may fill a message.
	if count := min(len(s.cancels), cancelsMax); count > 0 {
		request.Cancel, s.cancels = s.cancels[:count], s.cancels[count:]
		return request
	}
	for size := 0; len(s.adds) > 0; s.adds = s.adds[1:] {
		if watch := s.adds[0]; watch.state == queued {
			const framing = 32 // more than the id, the start revision, a tag and a length take
			if size += watch.size + framing; size > batchBytesMax && len(request.Add) > 0 {
				break
			}
			request.Add = append(request.Add, w.send(watch))
		}
		s.adds[0] = nil
	}
	if len(request.Add) == 0 && request.ReportRevision == 0 {
		return nil
	}
	return request
}

func (w *watches) send(watch *Watch) *pandov1.AddWatch {
	w.lastID++
	watch.id, w.stream.byID[w.lastID] = w.lastID, watch
	w.move(watch, adding)
	add := &pandov1.AddWatch{WatchId: watch.id, Targets: watch.request.Targets}
	if watch.begun {
		add.StartRevision = watch.cursor + 1
	} else {
		add.StartRevision, add.SendInitial = watch.request.StartRevision, watch.request.SendInitial
		watch.Initial = nil
	}
	return add
}

// noteHeartbeat finds a silent stream long before its limit on silence, if it owes events.
func (w *watches) noteHeartbeat(header *pandov1.ResponseHeader) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.stream.overdueTimer != nil || !w.behind(header) {
		return
	}
	var timer *time.Timer
	timer = time.AfterFunc(overdueAfter, func() {
		w.mutex.Lock()
		defer w.mutex.Unlock()
		if w.stream.overdueTimer == timer {
			w.stream.overdue = true
			w.interrupt()
		}
	})
	w.stream.overdueTimer = timer
}

// take applies a message of the stream.
func (w *watches) take(response *pandov1.WatchManyResponse) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	s := &w.stream
	s.server = response.GetHeader().GetServerId()
	if s.overdueTimer != nil {
		s.overdueTimer.Stop()
		s.overdueTimer, s.overdue = nil, false
	}
	for _, part := range response.Initial {
		if watch := s.byID[part.WatchId]; watch != nil {
			watch.Initial = append(watch.Initial, part.Nodes...)
		}
	}
	for _, started := range response.Started {
		if watch := s.byID[started.WatchId]; watch != nil {
			s.startedAt = response.GetHeader().GetRevision()
			w.start(watch, started.ProgressRevision)
		}
	}
	w.deliver(response)
	for _, ended := range response.Ended {
		if watch := s.byID[ended.WatchId]; watch != nil {
			delete(s.byID, watch.id)
			w.drop(watch, operationFailure(ended.Error))
			w.interrupt()
		}
	}
	w.advance(response.ProgressRevision)
	w.notify()
}

func (w *watches) start(watch *Watch, cursor int64) {
	watch.cursor, watch.epoch = cursor, w.stream.epoch
	switch {
	case watch.begun:
		watch.resumedAt, w.stream.resumedAt = w.stream.startedAt, w.stream.startedAt
		w.move(watch, active)
	case watch.request.StartRevision == 0 && cursor < watch.floor:
		// Behind a proxy, the stream's server can be behind what the session has seen on another.
		w.cancel(watch)
		w.move(watch, early)
		w.stream.early = append(w.stream.early, watch)
	default:
		watch.StartRevision, watch.state, watch.begun = cursor+1, active, true
		w.begun[active]++
		watch.started <- nil
	}
}

// deliver gives the events of complete revisions to their watches.
func (w *watches) deliver(response *pandov1.WatchManyResponse) {
	s := &w.stream
	events, matches := append(s.events, response.Events...), append(s.matches, response.Matches...)
	complete := len(events)
	for response.Partial && complete > 0 &&
		events[complete-1].Revision == events[len(events)-1].Revision {
		complete--
	}
	s.events, s.matches = slices.Clone(events[complete:]), slices.Clone(matches[complete:])
	var reached []*Watch
	for i, event := range events[:complete] {
		for _, id := range matches[i].WatchIds {
			if watch := s.byID[id]; watch != nil {
				if watch.batch == nil {
					reached = append(reached, watch)
				}
				watch.batch, watch.cursor = append(watch.batch, watch.data.apply(event)), event.Revision
			}
		}
	}
	for _, watch := range reached {
		// Before put: the reader of the last event must see that the watch lags.
		if watch.events.Len()+len(watch.batch) > watchEventsMax {
			w.cancel(watch)
			w.move(watch, lagging)
		}
		watch.events.put(watch.batch...)
		watch.batch = nil
	}
}

func (w *watches) advance(progress int64) {
	s := &w.stream
	if s.progress = progress; progress >= s.highest {
		s.highest = progress
		s.epoch++
	}
	if progress >= s.report {
		s.report, s.reportDue = 0, false
	}
	if progress < s.resumedAt { // Without events, only a report tells that the watches have caught up.
		w.askForReport(s.resumedAt)
	}
	s.early = slices.DeleteFunc(s.early, func(watch *Watch) bool {
		if watch.state == early && progress < watch.floor {
			w.askForReport(watch.floor)
			return false
		}
		if watch.state == early {
			w.queue(watch)
		}
		return true
	})
}

// disconnected prepares the watches for a new stream.
func (w *watches) disconnected() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	for watch := range w.all {
		if watch.state == active {
			watch.cursor = w.stream.cursor(watch)
		}
	}
	w.stream = watchStream{byID: map[int64]*Watch{}}
	w.interrupt()
	// The oldest first, so that the server reads its past changes once.
	byCursor := func(a, b *Watch) int { return cmp.Compare(a.cursor, b.cursor) }
	for _, watch := range slices.SortedFunc(maps.Keys(w.all), byCursor) {
		if watch.state != lagging {
			w.queue(watch)
		}
	}
}

// --- With the mutex held ------------------------------------------------------------------------

// behind reports whether the active watches lack events that precede a response with this header.
func (w *watches) behind(header *pandov1.ResponseHeader) bool {
	s := &w.stream
	// stream_revision covers only the watches that the same server had by then.
	due := max(header.GetStreamRevision(), min(header.GetRevision(), s.startedAt))
	elsewhere := header.GetServerId() != s.server
	if elsewhere {
		due = header.GetRevision()
	}
	if w.begun[active] == 0 || s.progress >= due {
		return false
	}
	if elsewhere || due > header.GetStreamRevision() {
		w.askForReport(due)
	}
	return true
}

func (w *watches) interrupt() {
	if w.interrupted != nil {
		close(w.interrupted)
		w.interrupted = nil
	}
}

func (w *watches) move(watch *Watch, state watchState) {
	if watch.begun {
		w.begun[watch.state]--
		w.begun[state]++
	}
	watch.state = state
	watch.lagging.Store(state == lagging)
}

func (w *watches) queue(watch *Watch) {
	w.move(watch, queued)
	w.stream.adds = append(w.stream.adds, watch)
	signal(w.wake)
}

// cancel takes a watch off the stream. Whatever still arrives for its id is ignored.
func (w *watches) cancel(watch *Watch) {
	if s := &w.stream; s.byID[watch.id] != nil {
		delete(s.byID, watch.id)
		s.cancels = append(s.cancels, watch.id)
		signal(w.wake)
	}
}

func (w *watches) drop(watch *Watch, err error) {
	w.move(watch, detached)
	delete(w.all, watch)
	watch.events.finish(err)
	if !watch.begun {
		watch.started <- err
	}
}

func (w *watches) askForReport(revision int64) {
	if w.stream.report == 0 {
		w.stream.report, w.stream.reportDue = revision, true
		signal(w.wake)
	}
}

func (w *watches) notify() {
	if w.moved != nil {
		close(w.moved)
		w.moved = nil
	}
}

// signal wakes the goroutine that waits on a channel with room for one item.
func signal(wake chan<- struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}
