package pando

import (
	"context"
	"errors"
	"io"
	"sync"

	pandov1 "pando.test/client/gen/pando/v1"
)

// TreeCache is a local copy of a subtree, which follows its changes. It is always at one revision,
// so it never shows half of a transaction. When a call of the session returns, the copy has the
// changes that precede its response. The cache reads the subtree again and reports the differences
// after Compacted, after a lost session, and after a time in which it was denied access or its
// server had no room for its watch. Nodes that the session may not read are left out: a node that
// an ACL hides is reported as deleted. If that is the top node, the cache is denied access.
type TreeCache struct {
	lineage *lineage
	root    string
	ctx     context.Context // ends with the cache
	cancel  context.CancelCauseFunc
	denial  *denial

	mutex     sync.Mutex
	session   *core // the session of the watch
	watch     *Watch
	tree      *Snapshot
	shared    bool // a caller has the tree, so it is copied before the next change
	listeners map[*listener]struct{}
}

// Cache returns a copy of the subtree at `path`, once it has been read. The node need not exist.
func (s *Session) Cache(ctx context.Context, path string) (*TreeCache, error) {
	c := &TreeCache{lineage: s.lineage, root: path, tree: newSnapshot(0),
		listeners: map[*listener]struct{}{}, denial: s.lineage.newDenial("a cache", path)}
	ctx, cancel := s.bound(ctx)
	defer cancel()
	watch, err := c.load(ctx)
	for !exhausted(err) && backOff(ctx, err) {
		watch, err = c.load(ctx)
	}
	if err != nil && ctx.Err() != nil && !errors.Is(err, Timeout) {
		return nil, notAnswered(ctx, err)
	}
	if err != nil {
		return nil, err
	}
	c.ctx, c.cancel = context.WithCancelCause(s.lineage.ctx)
	go func() { c.cancel(c.follow(watch)) }()
	return c, nil
}

// Get returns a node, or nil if there is none.
func (c *TreeCache) Get(path string) *Node {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.update().Get(path)
}

// Children returns the children of a node, ordered by name.
func (c *TreeCache) Children(path string) []*Node {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.update().Children(path)
}

// Revision returns the revision at which the subtree was in the state of the copy.
func (c *TreeCache) Revision() int64 {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.update().Revision()
}

// Snapshot returns the present state, for several reads at one revision.
func (c *TreeCache) Snapshot() *Snapshot {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	tree := c.update()
	c.shared = true
	return tree
}

// Listen calls a function for each later change, in order, once the change's whole revision is in
// the copy. Each listener has its own goroutine, and may call the cache and the session. A panic is
// logged. While more than 10,000 changes wait for a listener, those of each node are merged.
func (c *TreeCache) Listen(call func(Change)) (stop func()) { return c.listen(call, false) }

// Follow is like Listen, but first reports each node that exists as Created.
func (c *TreeCache) Follow(call func(Change)) (stop func()) { return c.listen(call, true) }

// Stale reports whether the copy may be out of date. That is so while the cache has no server or
// is denied access, until it has caught up afterwards, and once it has ended. A stale cache can
// still be read.
func (c *TreeCache) Stale() bool {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.ctx.Err() != nil || !c.session.guaranteed() || c.watch.Stale()
}

// Done returns a channel that is closed when the cache no longer follows the subtree: it or the
// session was closed, or it has failed. It keeps its last state.
func (c *TreeCache) Done() <-chan struct{} { return c.ctx.Done() }

// Err returns the error that has ended the cache, such as WrongCluster. While the cache is denied
// access and keeps trying, it returns that PermissionDenied or Unauthenticated. Otherwise it
// returns nil.
func (c *TreeCache) Err() error {
	switch err := context.Cause(c.ctx); err {
	case nil:
		return c.denial.err()
	case context.Canceled:
		return nil
	default:
		return err
	}
}

// Close ends the cache and its listeners.
func (c *TreeCache) Close() { c.cancel(nil) }

func (c *TreeCache) listen(call func(Change), fromNothing bool) func() {
	l := &listener{call: call, log: &c.lineage.log, wake: make(chan struct{}, 1)}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if tree := c.update(); fromNothing {
		l.put(differences(nil, tree.nodes))
	}
	c.listeners[l] = struct{}{}
	ctx, stop := context.WithCancel(c.ctx)
	go func() {
		l.run(ctx)
		c.mutex.Lock()
		defer c.mutex.Unlock()
		delete(c.listeners, l)
	}()
	return stop
}

// follow applies events as they arrive, and returns the error that ends the cache.
func (c *TreeCache) follow(watch *Watch) error {
	for {
		err := watch.events.wait(c.ctx)
		if err == nil {
			c.Revision()
			continue
		}
		watch.Close()
		if errors.Is(err, PermissionDenied) {
			// If the hidden node is below the top, a new watch works without it.
			watch, err = c.load(c.ctx)
		}
		for c.denial.note(err); c.lineage.outwait(c.ctx, err); c.denial.note(err) {
			watch, err = c.load(c.ctx)
		}
		if c.ctx.Err() != nil || errors.Is(err, io.EOF) {
			if watch != nil {
				watch.Close()
			}
			return nil
		}
		if err != nil {
			c.lineage.log.ended("a cache", c.root, err)
			return err
		}
	}
}

// load reads the subtree, reports the differences, and returns the watch that continues from there.
func (c *TreeCache) load(ctx context.Context) (*Watch, error) {
	session, err := c.lineage.session()
	if err != nil {
		return nil, err
	}
	watch, err := session.watch(ctx, &pandov1.WatchRequest{
		Targets: []*pandov1.WatchTarget{WatchSubtree(c.root)}, SendInitial: true})
	if err != nil {
		return nil, err
	}
	tree := newSnapshot(watch.StartRevision - 1)
	for _, entry := range watch.Initial {
		tree.put(newNode(entry.Path, entry.Data, entry.Stat))
	}
	watch.Initial = nil
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if len(c.listeners) > 0 {
		c.tell(differences(c.tree.nodes, tree.nodes))
	}
	c.session, c.watch, c.tree, c.shared = session, watch, tree, false
	return watch, nil
}

// update applies the events that have arrived, and returns the tree. The mutex must be held.
func (c *TreeCache) update() *Snapshot {
	events := c.watch.drain()
	if len(events) == 0 {
		return c.tree
	}
	if c.shared {
		c.tree, c.shared = c.tree.clone(), false
	}
	var changes []Change
	for _, event := range events {
		changes = c.tree.apply(event, changes)
	}
	c.tell(changes)
	return c.tree
}

func (c *TreeCache) tell(changes []Change) {
	for l := range c.listeners {
		l.put(changes)
	}
}
