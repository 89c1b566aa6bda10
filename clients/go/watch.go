package pando

import (
	"context"
	"path"
	"slices"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	pandov1 "pando.test/client/gen/pando/v1"
)

// A watch with more unread events lags: it leaves the stream until half of them are read.
const watchEventsMax = 10_000

// WatchNode returns a target for all changes of one node.
func WatchNode(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{Path: path, Kind: pandov1.WatchKind_WATCH_KIND_NODE, WithData: true}
}

// WatchChildren returns a target for the creation and deletion of a node's direct children.
func WatchChildren(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{
		Path: path, Kind: pandov1.WatchKind_WATCH_KIND_CHILDREN, WithData: true}
}

// WatchSubtree returns a target for all changes of a node and its descendants.
func WatchSubtree(path string) *pandov1.WatchTarget {
	return &pandov1.WatchTarget{
		Path: path, Kind: pandov1.WatchKind_WATCH_KIND_SUBTREE, WithData: true}
}

// Watch delivers the events of its targets: each one once, in order and without gaps, whichever
// servers fail. It ends with Compacted if changes that it needs have been discarded, with
// PermissionDenied if an ACL hides a node that it follows, and when the session ends.
type Watch struct {
	// With SendInitial, the state before the first event, as of StartRevision - 1.
	Initial       []*pandov1.WalkEntry
	StartRevision int64

	request *pandov1.WatchRequest
	size    int
	data    dataFilter
	floor   int64 // the newest revision that the session had seen when the watch was made
	events  *Feed[*pandov1.WatchEvent]
	home    *watches
	started chan error // gets one item: nil, or why the watch could not start
	lagging atomic.Bool

	sessionClosed <-chan struct{}

	// Guarded by home's mutex.
	state  watchState
	begun  bool  // it has started once
	id     int64 // on the current stream
	cursor int64 // events up to this revision are delivered; see watchStream.cursor for more
	epoch  int64 // the stream's epoch when the watch started on it
	batch  []*pandov1.WatchEvent

	resumedAt int64 // the server's revision when it last started the watch again; guarded, too
}

// Watch starts a watch. WatchNode, WatchChildren and WatchSubtree return targets for it. By
// default, the events begin with the next change. With StartRevision, they begin at that revision,
// and with SendInitial, right after the state in Watch.Initial.
//
// From then on, a call returns only once the events that precede its response can be read from the
// watch. Targets with Once fail with InvalidArgument: close the watch instead.
func (s *Session) Watch(ctx context.Context, request *pandov1.WatchRequest) (*Watch, error) {
	ctx, cancel := s.bound(ctx)
	defer cancel()
	return s.current().watch(ctx, request)
}

// watch is Watch without the OperationTimeout.
func (s *core) watch(ctx context.Context, request *pandov1.WatchRequest) (*Watch, error) {
	watch, err := newWatch(request, s.header().MinRevision)
	if err != nil {
		return nil, err
	}
	watch.sessionClosed = s.lineage.ctx.Done()
	s.watches.add(watch)
	select {
	case err := <-watch.started:
		if err != nil {
			return nil, err
		}
		return watch, nil
	case <-ctx.Done():
		watch.Close()
		return nil, notAnswered(ctx, nil)
	}
}

func newWatch(request *pandov1.WatchRequest, floor int64) (*Watch, error) {
	if slices.ContainsFunc(request.Targets, (*pandov1.WatchTarget).GetOnce) {
		return nil, failure(InvalidArgument, codes.InvalidArgument,
			"Once is not supported: close the watch instead")
	}
	encoded, err := encode(request)
	if err != nil {
		return nil, err
	}
	request = proto.CloneOf(request)
	return &Watch{request: request, size: len(encoded), data: newDataFilter(request.Targets),
		floor: floor, events: newFeed[*pandov1.WatchEvent](), started: make(chan error, 1)}, nil
}

// Next returns the next event, and waits for it if necessary. It returns io.EOF after the watch or
// the session was closed.
func (w *Watch) Next(ctx context.Context) (*pandov1.WatchEvent, error) {
	event, err := w.events.Next(ctx)
	w.taken()
	return event, err
}

// Len returns the number of events that Next returns without waiting.
func (w *Watch) Len() int { return w.events.Len() }

// Stale reports whether events are held up: the watch has no server, is catching up, or has ended.
func (w *Watch) Stale() bool { return w.home.stale(w) }

// Close ends the watch. Next still returns the events that have arrived.
func (w *Watch) Close() { w.home.remove(w) }

// drain takes all events that have arrived. They are whole revisions.
func (w *Watch) drain() []*pandov1.WatchEvent {
	events := w.events.drain()
	w.taken()
	return events
}

func (w *Watch) taken() {
	if w.lagging.Load() && w.events.Len() <= watchEventsMax/2 {
		w.home.resume(w)
	}
}

// dataFilter removes from a watch's events the data that only other watches have asked for.
type dataFilter struct {
	all     bool // every target asks for data
	targets map[targetKey]bool
}

type targetKey struct {
	path string
	kind pandov1.WatchKind
}

func newDataFilter(targets []*pandov1.WatchTarget) dataFilter {
	if !slices.ContainsFunc(targets, func(t *pandov1.WatchTarget) bool { return !t.GetWithData() }) {
		return dataFilter{all: true}
	}
	filter := dataFilter{targets: map[targetKey]bool{}}
	for _, target := range targets {
		if target.GetWithData() {
			filter.targets[targetKey{target.Path, target.Kind}] = true
		}
	}
	return filter
}

func (f dataFilter) apply(event *pandov1.WatchEvent) *pandov1.WatchEvent {
	if f.all || event.Data == nil || f.asked(event) {
		return event
	}
	return &pandov1.WatchEvent{
		Revision: event.Revision, Kind: event.Kind, Path: event.Path, Stat: event.Stat}
}

func (f dataFilter) asked(event *pandov1.WatchEvent) bool {
	if f.targets[targetKey{event.Path, pandov1.WatchKind_WATCH_KIND_NODE}] ||
		event.Kind == pandov1.EventKind_EVENT_KIND_CREATED &&
			f.targets[targetKey{path.Dir(event.Path), pandov1.WatchKind_WATCH_KIND_CHILDREN}] {
		return true
	}
	for node := event.Path; ; node = path.Dir(node) {
		if f.targets[targetKey{node, pandov1.WatchKind_WATCH_KIND_SUBTREE}] {
			return true
		}
		if len(node) <= 1 {
			return false
		}
	}
}
