package pando

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Backoff after a round in which no endpoint was usable.
const (
	pauseMin = 20 * time.Millisecond
	pauseMax = 500 * time.Millisecond
)

// endpoint is one address of a name, or a name that has none.
type endpoint struct {
	name    string // HOST:PORT, as the program gave it
	address string // IP:PORT
	problem string // why there is no address
}

func (e endpoint) String() string {
	if e.address == "" || e.address == e.name {
		return e.name
	}
	return fmt.Sprintf("%s (%s)", e.name, e.address)
}

// key identifies an endpoint across lookups. It includes the name, because a proxy may route by it.
func (e endpoint) key() string { return e.String() }

// endpoints says which address a session tries next, and why the others failed. Each client ranks
// the addresses by a hash with its own seed (rendezvous hashing). So clients spread evenly, and a
// new address draws only its share of them. It is safe for concurrent use.
type endpoints struct {
	options *Options
	names   []string
	seed    maphash.Seed

	mutex     sync.Mutex
	addresses map[string][]string // from the last successful lookup of each name
	all       []endpoint          // in order of preference
	current   endpoint
	tried     int // in this round
	pause     time.Duration
	attempt   time.Duration     // the present timeout of an attempt
	timedOut  bool              // an attempt of this round has timed out
	failures  map[string]*Error // by key
}

func newEndpoints(options *Options, names []string) *endpoints {
	return &endpoints{options: options, names: names, seed: maphash.MakeSeed(), pause: pauseMin,
		attempt:   options.AttemptTimeout,
		addresses: map[string][]string{}, failures: map[string]*Error{}}
}

// forSuccessor returns endpoints with the same ranking and known addresses, and no failures.
func (e *endpoints) forSuccessor() *endpoints {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	next := newEndpoints(e.options, e.names)
	next.seed, next.addresses = e.seed, maps.Clone(e.addresses)
	return next
}

// resolve looks the names up before a round.
func (e *endpoints) resolve(ctx context.Context) {
	e.refresh(ctx)
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.current = e.all[max(e.index(e.current), 0)]
}

// preferred looks the names up, and returns the endpoints that rank before the current one. If
// that is no longer listed, they all do.
func (e *endpoints) preferred(ctx context.Context) []endpoint {
	e.refresh(ctx)
	e.mutex.Lock()
	defer e.mutex.Unlock()
	if i := e.index(e.current); i >= 0 {
		return e.all[:i]
	}
	return e.all
}

func (e *endpoints) refresh(ctx context.Context) {
	found, errs := make([][]string, len(e.names)), make([]error, len(e.names))
	var lookups sync.WaitGroup
	for i, name := range e.names {
		lookups.Go(func() { found[i], errs[i] = e.options.lookUp(ctx, name, e.lookUpTimeout(name)) })
	}
	lookups.Wait()
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.all = nil
	for i, name := range e.names {
		if errs[i] == nil {
			e.addresses[name] = slices.Clone(found[i])
		} else if e.addresses[name] == nil {
			e.add(endpoint{name: name, problem: "cannot resolve the name: " + errs[i].Error()})
			e.timedOut = e.timedOut || errors.As(errs[i], new(tooSlow))
		}
		for _, address := range e.addresses[name] {
			e.add(endpoint{name: name, address: address})
		}
	}
	if !e.options.OrderedEndpoints {
		slices.SortFunc(e.all, func(a, b endpoint) int {
			return cmp.Compare(maphash.String(e.seed, a.key()), maphash.String(e.seed, b.key()))
		})
	}
	maps.DeleteFunc(e.failures, func(key string, _ *Error) bool {
		return !slices.ContainsFunc(e.all, func(one endpoint) bool { return one.key() == key })
	})
}

// lookUpTimeout returns the time limit for resolving a name. It grows with the timeout of attempts
// only while the name has no earlier address to fall back on.
func (e *endpoints) lookUpTimeout(name string) time.Duration {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	if e.addresses[name] == nil {
		return e.attempt
	}
	return e.options.AttemptTimeout
}

func (e *endpoints) add(one endpoint) {
	if e.index(one) < 0 {
		e.all = append(e.all, one)
	}
}

func (e *endpoints) index(one endpoint) int {
	return slices.IndexFunc(e.all, func(other endpoint) bool { return other.key() == one.key() })
}

func (e *endpoints) get() endpoint {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	return e.current
}

func (e *endpoints) choose(next endpoint) {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.current = next
}

// leave moves on to the next endpoint, and returns the pause before it: 0 unless a round has ended.
func (e *endpoints) leave(why *Error) time.Duration {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.failures[e.current.key()] = why
	e.current = e.all[(e.index(e.current)+1)%len(e.all)]
	if e.tried++; e.tried < len(e.all) {
		return 0
	}
	if e.timedOut {
		e.doubleAttempt()
	}
	pause := e.pause
	e.tried, e.pause = 0, min(2*pause, pauseMax)
	return pause
}

func (e *endpoints) attemptTimeout() time.Duration {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	return e.attempt
}

// markTimedOut gives the attempts of the next round more time, unless one of this round succeeds.
func (e *endpoints) markTimedOut() {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.timedOut = true
}

// slowDown gives the next attempt more time.
func (e *endpoints) slowDown() {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.doubleAttempt()
}

// doubleAttempt doubles the timeout of attempts. The mutex must be held. The upper limit matters
// only for successors: any other session ends when its connect timeout or its lease runs out.
func (e *endpoints) doubleAttempt() {
	limit := max(e.options.AttemptTimeout, e.options.ConnectTimeout)
	e.attempt, e.timedOut = min(2*e.attempt, limit), false
}

// attached resets the timeout of attempts after one has succeeded.
func (e *endpoints) attached() {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.attempt, e.timedOut = e.options.AttemptTimeout, false
}

// wasGood forgets the failures, and resets the backoff.
func (e *endpoints) wasGood() {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.tried, e.pause = 0, pauseMin
	clear(e.failures)
}

// restoredClusterID returns the id of an ensemble that was restored from the session's, or 0.
func (e *endpoints) restoredClusterID() uint64 {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	for _, failed := range e.failures {
		if id, err := strconv.ParseUint(failed.Metadata["restored_cluster_id"], 10, 64); err == nil {
			return id
		}
	}
	return 0
}

// mostlyForeign reports whether at least half of the endpoints belong to another ensemble.
func (e *endpoints) mostlyForeign() bool {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	foreign := 0
	for _, failed := range e.failures {
		if failed.Reason == WrongCluster {
			foreign++
		}
	}
	return 2*foreign >= len(e.all)
}

// explain returns a message with the problem of each endpoint that was tried.
func (e *endpoints) explain() string {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	var why []string
	for _, one := range e.all {
		if failed := e.failures[one.key()]; failed != nil && failed.Reason == NoServer {
			why = append(why, fmt.Sprintf("%s: %s", one, failed.Message))
		} else if failed != nil {
			why = append(why, fmt.Sprintf("%s: %v", one, failed))
		} else if one == e.current {
			why = append(why, fmt.Sprintf("%s: has not answered yet", one))
		}
	}
	return cmp.Or(strings.Join(why, "; "), strings.Join(e.names, ", ")+": not resolved yet")
}
