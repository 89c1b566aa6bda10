package pando

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"sync"

	"google.golang.org/grpc/codes"

	pandov1 "pando.test/client/gen/pando/v1"
)

// A denial counts as final after this many renewals of the identities. One is not enough, because
// it may have begun before the password was changed.
const renewalsBeforeWithdrawal = 2

// Registration is an ephemeral node that comes back by itself: after it was deleted, and after its
// session was lost. If another client has taken the path meanwhile, it waits until that has left.
// While it is denied access, it removes its node, so that nobody relies on it, and keeps trying.
type Registration struct {
	lineage *lineage
	path    string
	acl     []*pandov1.AclEntry
	waits   bool            // NodeExists does not fail the first attempt
	ctx     context.Context // ends when the registration or the session is closed, or it has failed
	cancel  context.CancelFunc
	first   chan error    // gets the outcome of the first attempt
	done    chan struct{} // closed when the node is removed
	denial  *denial

	renewalsAtDenial int64 // lineage.renewals at the first denial in a row; used only by run

	turn      chan struct{} // has an item while someone changes the node; guards the fields below
	data      []byte
	stale     bool           // the node may not have the data
	created   int64          // create_revision of the last node that it made; 0: none so far
	creator   *core          // the session that made that node; nil if a later create was not answered
	createdAs []string       // the identities with which it made that node
	unsure    map[int64]bool // sessions in which a create may have been applied
	watch     *Watch         // nil while the server refuses it
	withdrawn bool           // it has removed its node after a denial, and has made none since

	mutex   sync.Mutex
	session *core // in which the node exists, or nil
	problem error // why the node does not exist
}

// Register creates an ephemeral node, with its parents, and keeps it in existence until the
// registration or the session is closed. It fails with NodeExists if another client has the path.
// The entries of `acl` are those of ParseACL; without any, the node gets the DefaultACL.
func (s *Session) Register(ctx context.Context, path string, data []byte, acl ...string) (
	*Registration, error) {
	ctx, cancel := s.bound(ctx)
	defer cancel()
	return s.register(ctx, path, data, acl, false)
}

// RegisterWhenFree is like Register, but waits while another client has the path, such as an
// earlier run of this program that has crashed. Only the context limits the wait.
func (s *Session) RegisterWhenFree(ctx context.Context, path string, data []byte, acl ...string) (
	*Registration, error) {
	return s.register(ctx, path, data, acl, true)
}

func (s *Session) register(ctx context.Context, path string, data []byte, acl []string,
	waits bool) (*Registration, error) {
	if ctx.Err() != nil {
		return nil, notAnswered(ctx, nil)
	}
	entries, err := ParseACL(acl...)
	if err != nil {
		return nil, err
	}
	r := &Registration{lineage: s.lineage, path: path, acl: entries, data: bytes.Clone(data),
		first: make(chan error, 1), done: make(chan struct{}), turn: make(chan struct{}, 1),
		unsure: map[int64]bool{}, waits: waits, denial: s.lineage.newDenial("a registration", path)}
	r.ctx, r.cancel = context.WithCancel(s.lineage.ctx)
	go r.run()
	select {
	case err = <-r.first:
	case <-ctx.Done():
		err = notAnswered(ctx, r.Err())
	}
	if err != nil {
		r.cancel()
		return nil, err
	}
	return r, nil
}

// Path returns the path of the node.
func (r *Registration) Path() string { return r.path }

// Registered reports whether the node exists, as far as the client knows.
func (r *Registration) Registered() bool { return r.owner() != nil }

// Err returns what keeps the node from coming back, such as NodeExists or PermissionDenied, or nil.
// WrongCluster ends the registration; after all others, it keeps trying.
func (r *Registration) Err() error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	return r.problem
}

// Done returns a channel that is closed when the registration has ended: it or the session was
// closed, or it has failed with Err.
func (r *Registration) Done() <-chan struct{} { return r.ctx.Done() }

// SetData replaces the node's data, and keeps it for the next time that the node is created. While
// the registration is denied access, SetData keeps the data and returns the denial.
func (r *Registration) SetData(ctx context.Context, data []byte) error {
	ctx, cancel := r.lineage.first.bound(ctx)
	defer cancel()
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return notAnswered(ctx, nil)
	}
	problem := r.Err()
	if errors.Is(problem, WrongCluster) {
		return problem
	}
	if r.ctx.Err() != nil {
		return failure(Closed, codes.Canceled, "the registration of %s was closed", r.path)
	}
	session := r.owner()
	if session == nil {
		r.data, r.stale = bytes.Clone(data), true
		if denied(problem) {
			return problem
		}
		return nil
	}
	err := r.set(ctx, session, data)
	if err != nil && !temporary(err) {
		return err
	}
	if r.data, r.stale = bytes.Clone(data), err != nil; r.stale && r.watch != nil {
		r.watch.Close() // makes keep start anew, and set the data
	}
	if errors.Is(err, SessionExpired) {
		return nil
	}
	return err
}

// Close deletes the node, unless it is another client's. It may be called again. If it fails with
// Timeout or Canceled, the deletion continues in the background until it is done or the session
// has ended.
func (r *Registration) Close(ctx context.Context) error {
	r.cancel()
	ctx, cancel := r.lineage.first.bound(ctx)
	defer cancel()
	select {
	case <-r.done:
		return nil
	case <-ctx.Done():
		return notAnswered(ctx, nil)
	}
}

func (r *Registration) owner() *core {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if r.session == nil || !r.session.guaranteed() || r.ctx.Err() != nil {
		return nil
	}
	return r.session
}

func (r *Registration) report(session *core, problem error) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.session, r.problem = session, problem
}

func (r *Registration) answer(err error) {
	select {
	case r.first <- err:
	default:
	}
}

func (r *Registration) run() {
	defer close(r.done)
	for r.ctx.Err() == nil {
		renewals := r.lineage.renewals.Load()
		err := r.keep()
		if err == nil || errors.Is(err, io.EOF) || r.ctx.Err() != nil {
			continue
		}
		foreign := errors.Is(err, WrongCluster)
		// Only these errors show that the node is gone. A watch can end for other reasons while it
		// exists.
		if foreign || denied(err) || r.owner() == nil {
			r.report(nil, err)
		}
		if foreign || r.created == 0 && (exhausted(err) || !temporary(err)) {
			if r.created != 0 {
				r.lineage.log.ended("a registration", r.path, err)
			}
			r.answer(err)
			r.cancel()
			continue
		}
		if denied(err) {
			r.withdraw(err, renewals)
		}
		if !r.lineage.outwait(r.ctx, err) {
			_ = sleep(r.ctx, refusedPause)
		}
	}
	r.answer(closed())
	r.turn <- struct{}{}
	defer func() { <-r.turn }()
	// Once the Session is closed, the node ends with it.
	for err := r.remove(); err != nil && r.lineage.ctx.Err() == nil; err = r.remove() {
		if !r.lineage.outwait(r.lineage.ctx, err) {
			_ = sleep(r.lineage.ctx, refusedPause)
		}
	}
}

// withdraw removes the node after a denial. If the identities can be renewed, it first waits for
// that to fail. Otherwise a change of the password would remove all servers of a service from
// discovery at once. `renewals` is how many renewals had finished when the denied attempt began.
func (r *Registration) withdraw(cause error, renewals int64) {
	if r.denial.err() == nil {
		r.renewalsAtDenial = r.lineage.renewals.Load()
	}
	final := renewals >= r.renewalsAtDenial+renewalsBeforeWithdrawal
	r.denial.note(cause)
	r.turn <- struct{}{}
	defer func() { <-r.turn }()
	if !r.withdrawn && (final || r.lineage.options.GetIdentities == nil) {
		r.withdrawn = r.remove() == nil
	}
}

// keep restores the node whenever it is deleted, until the session or the watch fails. It returns
// nil if it is to be called again at once.
func (r *Registration) keep() error {
	session, err := r.lineage.session()
	if err != nil {
		return err
	}
	watch, err := session.watch(r.ctx, &pandov1.WatchRequest{
		Targets: []*pandov1.WatchTarget{{Path: r.path, Kind: pandov1.WatchKind_WATCH_KIND_NODE}}})
	if errors.Is(err, PermissionDenied) {
		return r.keepUnwatched(session, err)
	}
	if refused(err) && r.created != 0 {
		if err := r.attempt(session, nil, false); err != nil && !errors.Is(err, NodeExists) {
			return err
		}
	}
	if err != nil {
		return err
	}
	defer watch.Close()
	for isGone := false; ; {
		err := r.attempt(session, watch, isGone)
		if err != nil && !errors.Is(err, NodeExists) {
			return err
		}
		if err == nil || !r.waits {
			r.answer(err)
		}
		err = r.awaitDeletion(session, watch, err != nil)
		if errors.Is(err, PermissionDenied) {
			return nil // The next attempt tells whether another client has the path.
		}
		if isGone = errors.Is(err, NoNode); isGone {
			r.report(nil, nil)
		} else if err != nil {
			return err
		}
	}
}

// keepUnwatched makes one attempt after the watch was denied. Either the session is shut out, or
// the path has another session's node that it may not read. No event tells when that one is gone.
func (r *Registration) keepUnwatched(session *core, denial error) error {
	before := r.created
	switch err := r.attempt(session, nil, false); {
	case errors.Is(err, NodeExists):
		if !r.waits {
			r.answer(err)
		}
		return sleep(r.ctx, refusedPause)
	case err != nil:
		return err
	case r.created == before: // A session may watch its own node, so it was shut out.
		return denial
	}
	r.answer(nil)
	return nil
}

// attempt restores the node, and reports the outcome. With `isGone` it does not read the node
// first, because the answer to a read would wait for the stale watch.
func (r *Registration) attempt(session *core, watch *Watch, isGone bool) error {
	r.turn <- struct{}{}
	defer func() { <-r.turn }()
	r.watch = watch
	if err := r.restore(session, isGone); err != nil {
		r.report(nil, err)
		return err
	}
	r.withdrawn = false
	r.denial.note(nil)
	r.report(session, nil)
	return nil
}

// awaitDeletion returns when the node is deleted or the watch ends. `taken` says whether the node
// is another client's. NoNode says that a check has found the node gone while the watch was stale.
func (r *Registration) awaitDeletion(session *core, watch *Watch, taken bool) error {
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	if created := r.created; !taken {
		go func() { cancel(session.awaitAbsence(ctx, r.path, created, watch.Stale, func() {})) }()
	}
	for {
		event, err := watch.Next(ctx)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		// The deletion of the old node, which the registration has just replaced, is ignored.
		if event.Kind == pandov1.EventKind_EVENT_KIND_DELETED && (taken || event.Revision > r.created) {
			r.report(nil, nil)
			return nil
		}
	}
}

// restore makes sure that the node exists in this session, with the data.
func (r *Registration) restore(session *core, isGone bool) error {
	var own *pandov1.Stat
	var err error
	if !isGone {
		own, err = r.own(session)
	}
	hidden := errors.Is(err, PermissionDenied)
	if err != nil && !hidden { // A session may create what it may not read.
		return err
	}
	if own != nil && own.EphemeralOwner == session.id {
		r.created = own.CreateRevision
		return r.setIfStale(session)
	}
	identities := session.lastIdentities()
	create := Op(&pandov1.CreateRequest{Path: r.path, Data: r.data, CreateParents: true,
		Kind: pandov1.NodeKind_NODE_KIND_EPHEMERAL, Acl: r.acl})
	// In one transaction, so that nobody sees the path without a node.
	txn := session.Txn().If(IfCreateRevision(r.path, own.GetCreateRevision())).
		Then(OpDelete(r.path), create).Else(create)
	if own == nil {
		txn = session.Txn().Then(create)
	}
	response, err := txn.send(r.ctx)
	if hidden && (r.created != 0 || r.unsure[session.id]) && errors.Is(err, NodeExists) {
		// The unreadable node may be the registration's own. A session may compare its own
		// ephemeral node, so a denial of the compare means that the node is another client's.
		taken := err
		keeps := r.creator == session && slices.Equal(r.createdAs, identities)
		txn = session.Txn().If(r.isOwnHidden(session))
		if !keeps { // Its ACL may name an earlier password, or its revision is unknown.
			txn = txn.Then(OpDelete(r.path), create)
		}
		response, err = txn.Else(create).send(r.ctx)
		if errors.Is(err, PermissionDenied) {
			return taken
		}
		if keeps && response.GetComparedTrue() {
			return r.setIfStale(session)
		}
	}
	if err == nil {
		r.created = response.Results[len(response.Results)-1].GetCreate().GetStat().GetCreateRevision()
		r.creator, r.createdAs, r.stale = session, identities, false
	} else if callFailure(err).MaybeApplied() {
		r.unsure[session.id], r.creator, r.withdrawn = true, nil, false
	}
	return err
}

// own returns the Stat of the node if this registration has made it, or a lost session of its
// lineage has left it, and otherwise nil.
func (r *Registration) own(session *core) (*pandov1.Stat, error) {
	if r.created == 0 && len(r.unsure) == 0 && session == r.lineage.first {
		return nil, nil
	}
	node, err := session.Get(r.lineage.ctx, &pandov1.GetRequest{Path: r.path, WithoutData: true})
	if owner := node.GetStat().GetEphemeralOwner(); err == nil &&
		(node.Stat.CreateRevision == r.created || r.unsure[owner] || r.lineage.hasLost(owner)) {
		return node.Stat, nil
	}
	if errors.Is(err, NoNode) {
		return nil, nil
	}
	return nil, err
}

// isOwnHidden returns a compare that is true if the node is the registration's own. It is for a
// node that the session may not read.
func (r *Registration) isOwnHidden(session *core) *pandov1.Compare {
	if r.unsure[session.id] { // The revision of a create that was not answered is unknown.
		return equal(r.path, pandov1.CompareSubject_COMPARE_SUBJECT_EPHEMERAL_OWNER, session.id)
	}
	return IfCreateRevision(r.path, r.created)
}

func (r *Registration) setIfStale(session *core) error {
	if !r.stale {
		return nil
	}
	err := r.set(r.ctx, session, r.data)
	r.stale = err != nil
	return err
}

func (r *Registration) set(ctx context.Context, session *core, data []byte) error {
	_, err := session.Txn().If(IfCreateRevision(r.path, r.created)).
		Then(OpSet(r.path, data)).send(ctx)
	return err
}

// remove deletes the node if it is the registration's own. It returns nil if there is nothing more
// to do, which is also so if the node's session is lost and no new one is let in.
func (r *Registration) remove() error {
	if r.created == 0 && len(r.unsure) == 0 || errors.Is(r.Err(), WrongCluster) {
		return nil
	}
	session, err := r.lineage.session()
	if err != nil {
		return err
	}
	err = r.removeIn(session)
	if ownsNothing(err) || session.err() != nil && !temporary(err) {
		return nil
	}
	return err
}

func (r *Registration) removeIn(session *core) error {
	own, err := r.own(session)
	var isOwn *pandov1.Compare
	switch {
	case own != nil:
		isOwn = IfCreateRevision(r.path, own.CreateRevision)
	case !errors.Is(err, PermissionDenied):
		return err
	default:
		isOwn = r.isOwnHidden(session)
	}
	// A session may compare its own ephemeral node even if it may not read it. An unreadable node of
	// a lost session expires by itself.
	_, err = session.Txn().If(isOwn).Then(OpDelete(r.path)).send(r.lineage.ctx)
	return err
}
