package pando

import (
	"context"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

const (
	// A watch with more unread events lags: it leaves the stream until half of them are read.
	watchEventsMax = 10_000
	targetsMax     = 10_000 // of all watches of a session

	never = math.MaxInt64
)

// WatchNode returns a target for all changes of one node.
func WatchNode(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{Path: path, Kind: pandov1.WatchKind_WATCH_KIND_NODE, WithData: true}
}

// WatchChildren returns a target for the creation and deletion of a node's direct children.
func WatchChildren(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{Path: path, Kind: pandov1.WatchKind_WATCH_KIND_CHILDREN}
}

// WatchSubtree returns a target for all changes of a node and its descendants.
func WatchSubtree(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{
		Path: path, Kind: pandov1.WatchKind_WATCH_KIND_SUBTREE, WithData: true}
}

// matches reports whether a target selects an event. It has to agree with the server.
func matches(target *pandov1.WatchTarget, event *pandov1.WatchEvent) bool {
	if target.Kind == pandov1.WatchKind_WATCH_KIND_CHILDREN {
		createdOrDeleted := event.Kind == pandov1.EventKind_EVENT_KIND_CREATED ||
			event.Kind == pandov1.EventKind_EVENT_KIND_DELETED
		parent := event.Path[:strings.LastIndexByte(event.Path, '/')]
		return createdOrDeleted && event.Path != "/" && max(parent, "/") == target.Path
	}
	if event.Path == target.Path {
		return true
	}
	below := strings.TrimSuffix(target.Path, "/") + "/"
	return target.Kind == pandov1.WatchKind_WATCH_KIND_SUBTREE &&
		strings.HasPrefix(event.Path, below)
}

// Watch delivers the events of its targets: each one once, in order and without gaps, whichever
// servers fail. It ends with Compacted if changes that it needs have been discarded, and when the
// session ends.
type Watch struct {
	// With SendInitial, the state before the first event, as of StartRevision - 1.
	Initial       []*pandov1.WalkEntry
	StartRevision int64

	targets []*pandov1.WatchTarget
	events  *Feed[*pandov1.WatchEvent]
	home    *watches

	cursor  int64 // events up to this revision are delivered; guarded by home's mutex
	lagging atomic.Bool
}

// Next returns the next event, and waits for it if necessary. It returns io.EOF after the watch or
// the session was closed.
func (w *Watch) Next(ctx context.Context) (*pandov1.WatchEvent, error) {
	event, err := w.events.Next(ctx)
	if w.lagging.Load() && w.events.Len() <= watchEventsMax/2 {
		w.home.resume(w)
	}
	return event, err
}

// Len returns the number of events that Next returns without waiting.
func (w *Watch) Len() int { return w.events.Len() }

// Close ends the watch. Next still returns the events that have arrived.
func (w *Watch) Close() {
	w.home.remove(w)
	w.events.finish(nil)
}

// watches holds the watches of a session, which share one stream.
//
// With a stream each, responses would be delayed: stream_revision covers all streams of the session
// together, and a stream without events reports its progress only once a second. Each watch has its
// own cursor. A new stream starts after the lowest one, and each watch ignores events up to its
// own.
type watches struct {
	changed chan struct{} // signalled when the stream has to be replaced

	mutex    sync.Mutex
	all      []*Watch
	open     bool                  // false: ignore the stream's messages, it has to be replaced
	partial  []*pandov1.WatchEvent // of a revision whose events are not complete yet
	openedAt int64                 // revision of the stream's first message; never: it has not come
	moved    chan struct{}         // closed and replaced when a cursor may have moved
	end      error                 // set when the session has ended; later watches fail with it
}

func newWatches() *watches {
	return &watches{
		changed: make(chan struct{}, 1), openedAt: never, moved: make(chan struct{})}
}

func (w *watches) add(watch *Watch) error {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if w.end != nil {
		return w.end
	}
	count := len(watch.targets)
	for _, other := range w.all {
		count += len(other.targets)
	}
	if count > targetsMax {
		return failure(TooLarge, codes.InvalidArgument,
			"a session watches at most %d targets", targetsMax)
	}
	watch.home = w
	w.all = append(w.all, watch)
	w.change()
	return nil
}

func (w *watches) remove(watch *Watch) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if index := slices.Index(w.all, watch); index >= 0 {
		w.all = slices.Delete(w.all, index, index+1)
		w.change()
	}
}

func (w *watches) resume(watch *Watch) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if watch.lagging.CompareAndSwap(true, false) {
		w.change()
	}
}

// request returns the request for a new stream, or nil if there is nothing to watch.
func (w *watches) request(header *pandov1.RequestHeader) *pandov1.WatchRequest {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	select {
	case <-w.changed:
	default:
	}
	w.closeStream()
	w.open = true
	live := w.live()
	if len(live) == 0 {
		return nil
	}
	request := &pandov1.WatchRequest{
		Header: header, StartRevision: w.cursor() + 1, BatchRevisions: true}
	for _, watch := range live {
		request.Targets = append(request.Targets, watch.targets...)
	}
	return request
}

func (w *watches) disconnected() {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.closeStream()
}

func (w *watches) closeStream() { w.open, w.openedAt, w.partial = false, never, nil }

// take passes the events of a message to the watches that they match.
func (w *watches) take(response *pandov1.WatchResponse) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if !w.open {
		return
	}
	if w.openedAt == never {
		w.openedAt = response.GetHeader().GetRevision()
	}
	w.partial = append(w.partial, response.Events...)
	if response.Partial {
		return // if the stream breaks here, the next one starts with the same revision
	}
	events := w.partial
	w.partial = nil
	for _, watch := range w.live() {
		its := watch.choose(events)
		watch.cursor = max(watch.cursor, response.ProgressRevision)
		// Before put: the reader of the last event must see that the watch lags.
		if watch.events.Len()+len(its) > watchEventsMax {
			watch.lagging.Store(true)
			w.change()
		}
		watch.events.put(its...)
	}
	w.notify()
}

// choose returns the events that match the watch and are after its cursor.
func (w *Watch) choose(events []*pandov1.WatchEvent) []*pandov1.WatchEvent {
	var its []*pandov1.WatchEvent
	for _, event := range events {
		matching := func(target *pandov1.WatchTarget) bool { return matches(target, event) }
		if event.Revision > w.cursor && slices.ContainsFunc(w.targets, matching) {
			its = append(its, event)
		}
	}
	return its
}

// compacted ends the watches that need changes from before err.OldestRevision().
func (w *watches) compacted(err *Error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if !w.open {
		return // the watch that needed them may have left the stream
	}
	var gone []*Watch
	for _, watch := range w.live() {
		if watch.cursor+1 < err.OldestRevision() {
			gone = append(gone, watch)
		}
	}
	if len(gone) == 0 {
		gone = w.live()
	}
	for _, watch := range gone {
		watch.events.finish(err)
	}
	w.all = slices.DeleteFunc(w.all, func(watch *Watch) bool { return slices.Contains(gone, watch) })
	w.change()
}

// precede waits until the watches have all events that precede a response with this header.
func (w *watches) precede(ctx context.Context, header *pandov1.ResponseHeader) error {
	for {
		w.mutex.Lock()
		due := header.GetStreamRevision()
		if header.GetRevision() <= w.openedAt {
			// The server may have written the response before it knew the stream.
			due = header.GetRevision()
		}
		passed, moved := w.cursor() >= due, w.moved
		w.mutex.Unlock()
		if passed {
			return nil
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// finish ends all watches with err, or io.EOF if err is nil. Later ones fail with `later`.
func (w *watches) finish(err error, later error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	w.end = later
	for _, watch := range w.all {
		watch.events.finish(err)
	}
	w.all = nil
	w.notify()
}

// live returns the watches that do not lag.
func (w *watches) live() []*Watch {
	var live []*Watch
	for _, watch := range w.all {
		if !watch.lagging.Load() {
			live = append(live, watch)
		}
	}
	return live
}

// cursor returns the lowest cursor of the live watches, or never if there are none.
func (w *watches) cursor() int64 {
	cursor := int64(never)
	for _, watch := range w.live() {
		cursor = min(cursor, watch.cursor)
	}
	return cursor
}

// change makes the link replace the stream.
func (w *watches) change() {
	w.closeStream()
	select {
	case w.changed <- struct{}{}:
	default:
	}
	w.notify()
}

func (w *watches) notify() {
	close(w.moved)
	w.moved = make(chan struct{})
}
