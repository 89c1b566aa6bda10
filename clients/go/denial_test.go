package pando_test

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	pando "pando.test/client"
)

// journal keeps what a session has logged as warnings and errors.
type journal struct {
	mutex sync.Mutex
	lines []string
}

func (j *journal) Write(line []byte) (int, error) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	j.lines = append(j.lines, string(line))
	return len(line), nil
}

func (j *journal) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(j, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// count returns the number of lines that have all the parts.
func (j *journal) count(parts ...string) (count int) {
	j.mutex.Lock()
	defer j.mutex.Unlock()
	for _, line := range j.lines {
		if hasAll(line, parts...) {
			count++
		}
	}
	return count
}

func (j *journal) await(t *testing.T, parts ...string) {
	t.Helper()
	eventually(t, "the log has "+strings.Join(parts, " and "), func() bool {
		return j.count(parts...) > 0
	})
}

func hasAll(text string, parts ...string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}

func ended(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// enclose makes the test's node a namespace of these members, each given as USER:PASSWORD.
func (w *world) enclose(members ...string) {
	w.ask("enclose %s", w.root)
	for _, member := range members {
		w.ask("grant %s %s", w.root, member)
	}
}

// member returns a session whose root is the test's node.
func (w *world) member(endpoint string, options pando.Options) *pando.Session {
	w.Helper()
	check(w.T, w.connect(pando.Options{Endpoints: []string{endpoint}}).Sync(w.Context()))
	options.Endpoints = []string{endpoint + w.root}
	return w.connect(options)
}

// stand stays in an election, and returns its leaderships. It closes the channel if the loop ends.
func (w *world) stand(session *pando.Session, path, name string) <-chan *pando.Leadership {
	terms := make(chan *pando.Leadership, 10)
	go func() {
		defer close(terms)
		for term, err := range session.Leaderships(w.Context(), path, []byte(name)) {
			if err != nil {
				return
			}
			terms <- term
			<-term.Context().Done()
		}
	}()
	return terms
}

func TestAccessRevoked(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	w.enclose("ann:1", "bob:2")
	front, log := w.front(1), new(journal)
	ann := w.member(front, pando.Options{Identities: []string{"digest:ann:1"}, Reopen: true,
		Logger: log.logger()})
	bob := w.member(w.endpoints[1], pando.Options{Identities: []string{"digest:bob:2"}})
	registration := must(ann.Register(ctx, "/web/ann", nil))(t)
	members := must(ann.Discover(ctx, "/web"))(t)
	terms := w.stand(ann, "/boss", "ann")
	term, leader := receive(t, terms), pull(t, ann.Observe(ctx, "/boss"))
	same(t, string(must(leader())(t).Data), "ann")
	leaders := make(chan string, 100)
	go func() {
		for next, err := leader(); err == nil; next, err = leader() {
			leaders <- string(next.GetData())
		}
		close(leaders)
	}()
	defer func() { // The observer's loop must have ended before pull stops it.
		ann.Close()
		for range leaders {
		}
	}()
	awaitPlaces := func(count int) {
		t.Helper()
		eventually(t, "the queue has its length", func() bool {
			return len(must(bob.ChildNames(ctx, "/boss"))(t)) == count
		})
	}
	shutOut := func() {
		t.Helper()
		eventually(t, "all are denied", func() bool {
			return errors.Is(registration.Err(), pando.PermissionDenied) &&
				errors.Is(members.Err(), pando.PermissionDenied) &&
				errors.Is(ann.ElectionErr("/boss"), pando.PermissionDenied)
		})
		same(t, members.Stale() && !registration.Registered(), true)
		eventually(t, "the node is gone", func() bool { return !w.exists(bob, "/web/ann") })
	}
	letIn := func() {
		t.Helper()
		w.ask("grant %s ann:1", w.root)
		eventually(t, "all are back", func() bool {
			_, listed := members.Members()["ann"]
			return registration.Registered() && listed && !members.Stale() &&
				errors.Join(registration.Err(), members.Err(), ann.ElectionErr("/boss")) == nil
		})
		awaitPlaces(2)
	}

	// The leader makes way, although its session goes on.
	check(t, bob.Sync(ctx))
	id, rival := ann.ID(), w.stand(bob, "/boss", "bob")
	awaitPlaces(2)
	w.ask("revoke %s ann:1", w.root)
	receive(t, term.Lost())
	rivalTerm := receive(t, rival)
	shutOut()
	w.ask("calm %s", front)
	letIn()
	same(t, ann.ID(), id)
	same(t, receive(t, leaders) != "ann", true)
	for _, object := range []string{"a registration", "a cache", "a candidate", "an observer"} {
		same(t, log.count(object+" is denied access"), 1)
	}

	// The session is lost while it is shut out, and its successors are refused.
	w.ask("revoke %s ann:1", w.root)
	shutOut()
	w.ask("expire %d", id)
	log.await(t, "no new session can be opened")
	w.ask("calm %s", front)
	w.ask("calm %s", front)
	same(t, log.count("no new session can be opened"), 1)
	letIn()
	check(t, rivalTerm.Resign(ctx))
	same(t, receive(t, terms).Held(), true)
	for name := receive(t, leaders); name != "ann"; name = receive(t, leaders) {
		same(t, name, "bob")
	}
}

func TestACandidateThatHasNeverLedOutlastsADenial(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	w.enclose("ann:1", "bob:2")
	ann := w.member(w.endpoints[0], pando.Options{Identities: []string{"digest:ann:1"}})
	bob := w.member(w.endpoints[0], pando.Options{Identities: []string{"digest:bob:2"}})
	leadership := must(bob.Campaign(ctx, "/boss", nil))(t)
	places := must(bob.WatchChan(ctx, pando.WatchChildren("/boss")))(t)
	terms := w.stand(ann, "/boss", "ann")
	for _, kind := range []pando.ChangeKind{pando.Created, pando.Deleted, pando.Created} {
		same(t, receive(t, places).Kind, kind) // It tries first, and then it waits.
	}
	w.ask("revoke %s ann:1", w.root)
	eventually(t, "it is denied", func() bool { return ann.ElectionErr("/boss") != nil })
	check(t, leadership.Resign(ctx))
	w.ask("grant %s ann:1", w.root)
	same(t, receive(t, terms).Held(), true)
}

func TestClosingARegistrationRemovesANodeThatItMayNotRead(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	session := w.connect(pando.Options{})
	registration := must(session.Register(ctx, w.root+"/ann", nil, "world:anyone:w"))(t)
	check(t, registration.Close(ctx))
	same(t, len(w.names(session)), 0)
}
