package pando

import (
	"errors"
	"runtime"
	"slices"
	"testing"

	pandov1 "pando.test/client/gen/pando/v1"
)

// stream plays the server of a WatchMany stream, in situations that are hard to cause for real.
type stream struct {
	*testing.T
	*watches
}

func newStream(t *testing.T) stream { return stream{t, newWatches()} }

func (s stream) add(floor int64, request *pandov1.WatchRequest) *Watch {
	watch, err := newWatch(request, floor)
	if err != nil {
		s.Fatal(err)
	}
	s.watches.add(watch)
	return watch
}

// started returns a watch that has started after revision `cursor`.
func (s stream) started(cursor int64, targets ...*pandov1.WatchTarget) *Watch {
	watch := s.add(0, &pandov1.WatchRequest{Targets: targets})
	s.confirm(cursor)
	return watch
}

// confirm starts the watches of the next request.
func (s stream) confirm(cursor int64) {
	response := message(cursor)
	for _, add := range s.request().GetAdd() {
		response.Started = append(response.Started,
			&pandov1.WatchStarted{WatchId: add.WatchId, ProgressRevision: cursor})
	}
	s.take(response)
}

func (s stream) resumesAt(expected ...int64) {
	s.Helper()
	s.disconnected()
	var starts []int64
	for _, add := range s.request().GetAdd() {
		starts = append(starts, add.StartRevision)
	}
	if !slices.Equal(starts, expected) {
		s.Fatalf("the watches resume at %v, and not at %v", starts, expected)
	}
}

func (s stream) holds(expected bool, server, revision, streamRevision int64) {
	s.Helper()
	held := s.hold(&pandov1.ResponseHeader{
		ServerId: server, Revision: revision, StreamRevision: streamRevision}) != nil
	if held != expected {
		s.Fatalf("the response is held: %v", held)
	}
}

func message(progress int64) *pandov1.WatchManyResponse {
	return &pandov1.WatchManyResponse{
		Header: &pandov1.ResponseHeader{ServerId: 1, Revision: 10}, ProgressRevision: progress}
}

func event(response *pandov1.WatchManyResponse, path string, revision int64, to ...*Watch) {
	match := &pandov1.WatchMatch{}
	for _, watch := range to {
		match.WatchIds = append(match.WatchIds, watch.id)
	}
	response.Matches = append(response.Matches, match)
	response.Events = append(response.Events, &pandov1.WatchEvent{
		Path: path, Revision: revision, Kind: pandov1.EventKind_EVENT_KIND_CREATED, Data: []byte("x")})
}

func TestWatchInThePastKeepsTheCursorsOfOthers(t *testing.T) {
	for progress, starts := range map[int64][]int64{7: {6, 31}, 40: {41, 41}} {
		s := newStream(t)
		s.started(10, WatchNode("/a"))
		s.take(message(30))
		s.started(5, WatchNode("/b"))
		s.take(message(progress))
		s.resumesAt(starts...)
	}
}

func TestRevisionIsDeliveredWholeOrNotAtAll(t *testing.T) {
	s := newStream(t)
	watch := s.started(10, WatchSubtree("/"))
	part := message(11)
	event(part, "/a", 11, watch)
	event(part, "/b", 12, watch)
	part.Partial = true
	s.take(part)
	if watch.Len() != 1 {
		t.Fatalf("%d events of a partial message were delivered", watch.Len())
	}
	s.resumesAt(12)
	s.take(&pandov1.WatchManyResponse{ProgressRevision: 11,
		Started: []*pandov1.WatchStarted{{WatchId: watch.id, ProgressRevision: 11}}})
	part, rest := message(11), message(12)
	event(part, "/b", 12, watch)
	event(rest, "/c", 12, watch)
	part.Partial = true
	s.take(part)
	s.take(rest)
	if watch.Len() != 3 {
		t.Fatalf("%d events, and not 3", watch.Len())
	}
}

func TestWatchGetsOnlyTheDataItAskedFor(t *testing.T) {
	s := newStream(t)
	bare := &pandov1.WatchTarget{Path: "/", Kind: pandov1.WatchKind_WATCH_KIND_SUBTREE}
	all, none := s.started(10, WatchSubtree("/")), s.started(10, bare)
	some := s.started(10, bare, WatchSubtree("/a"))
	response := message(11)
	event(response, "/a/b", 11, all, none, some)
	event(response, "/ab", 11, all, none, some)
	s.take(response)
	for watch, expected := range map[*Watch]string{all: "x,x", none: ",", some: "x,"} {
		events := watch.drain()
		if got := string(events[0].Data) + "," + string(events[1].Data); got != expected {
			t.Errorf("%q, and not %q", got, expected)
		}
	}
}

func TestResponseWaitsForTheEventsThatPrecedeIt(t *testing.T) {
	s := newStream(t)
	s.holds(false, 1, 20, 20) // there is no watch
	s.started(8, WatchNode("/a"))
	s.holds(true, 1, 9, 0) // the server did not know the watch yet
	s.take(message(12))
	s.holds(false, 1, 20, 12)
	s.holds(true, 1, 20, 13)
	if request := s.request(); request != nil {
		t.Fatalf("%v was sent, although the event is on its way", request)
	}
	s.holds(true, 2, 20, 0) // of another server
	if revision := s.request().GetReportRevision(); revision != 20 {
		t.Fatalf("it asks for a report at %d", revision)
	}
	s.take(message(20))
	s.holds(false, 2, 20, 0)
	s.disconnected()
	s.holds(true, 1, 20, 0)
	s.confirm(20)
	s.holds(false, 1, 20, 0)
}

func TestWatchDoesNotStartBeforeWhatTheSessionHasSeen(t *testing.T) {
	s := newStream(t)
	watch := s.add(15, &pandov1.WatchRequest{Targets: []*pandov1.WatchTarget{WatchNode("/a")}})
	s.confirm(10)
	if request := s.request(); len(watch.started) != 0 || len(request.GetCancel()) != 1 ||
		request.ReportRevision != 15 {
		t.Fatalf("it has started, or %v was sent", request)
	}
	s.take(message(15))
	s.confirm(16)
	if len(watch.started) != 1 || watch.StartRevision != 17 {
		t.Fatalf("it starts at %d", watch.StartRevision)
	}
}

func TestErrorEndsOnlyItsWatch(t *testing.T) {
	s := newStream(t)
	old := s.started(4, WatchNode("/a"))
	s.started(9, WatchNode("/a"))
	response := message(9)
	response.Ended = []*pandov1.WatchEnded{{WatchId: old.id,
		Error: &pandov1.OperationError{Reason: pandov1.Reason_REASON_COMPACTED}}}
	s.take(response)
	if _, err := old.Next(t.Context()); !errors.Is(err, Compacted) {
		t.Fatal(err)
	}
	s.resumesAt(10)
}

// The watch must be marked as lagging before its reader can take the last event. Otherwise the
// reader could take all events before the mark, and nothing would make the watch rejoin the stream.
func TestWatchIsMarkedAsLaggingBeforeItsEventsCanBeRead(t *testing.T) {
	for range 10 {
		s := newStream(t)
		watch := s.started(0, WatchNode("/"))
		feed, response := watch.events, message(1)
		for range watchEventsMax + 1 {
			event(response, "/", 1, watch)
		}
		go s.take(response)
		for there, lags := false, false; !there; runtime.Gosched() {
			feed.mutex.Lock()
			there, lags = len(feed.items) > watchEventsMax, watch.lagging.Load()
			feed.mutex.Unlock()
			if there && !lags {
				t.Fatal("the watch has too many unread events and does not lag")
			}
		}
		watch.drain()
		s.take(message(30)) // without the events that it has missed
		if len(s.request().GetCancel()) != 1 || s.request().Add[0].StartRevision != 2 {
			t.Fatal("the watch does not rejoin at its cursor")
		}
	}
}
