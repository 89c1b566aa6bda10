package pando_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pando "pando.test/client"
)

// named returns options with one name, and a function that changes its addresses.
func named(addresses ...string) (pando.Options, func(...string)) {
	var current atomic.Pointer[[]string]
	current.Store(&addresses)
	resolver := func(context.Context, string) ([]string, error) { return *current.Load(), nil }
	return pando.Options{Endpoints: []string{"pando.test:7400"}, Resolver: resolver},
		func(addresses ...string) { current.Store(&addresses) }
}

func TestNameWithAddresses(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	fronts := []string{w.front(1), w.front(2)}
	options, resolveTo := named(fronts...)
	session := w.connect(options)
	events := session.Events()
	for _, front := range fronts {
		w.ask("silence %s", front)
		until(t, events, pando.Reconnected, patience)
		resolveTo(w.endpoints[2])
	}
	check(t, session.Sync(ctx))
	local := strings.Replace(w.endpoints[0], "127.0.0.1", "localhost", 1)
	check(t, w.connect(pando.Options{Endpoints: []string{local}}).Sync(ctx))
}

func TestConnectNamesTheProblemOfEachName(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	nobody := w.ask("nobody").Endpoint
	_, err := pando.Connect(ctx, pando.Options{
		Endpoints:      []string{"down.test:1,empty.test:1,hanging.test:1"},
		ConnectTimeout: 2 * time.Second, AttemptTimeout: 300 * time.Millisecond,
		Resolver: func(_ context.Context, name string) ([]string, error) {
			if name == "hanging.test:1" {
				<-ctx.Done()
			}
			return map[string][]string{"down.test:1": {nobody}}[name], nil
		}})
	for _, part := range []string{"down.test:1 (" + nobody, "no address", "no answer within 600ms"} {
		if !strings.Contains(failed(t, err, pando.NoServer).Message, part) {
			t.Errorf("%v does not say %q", err, part)
		}
	}
}

func TestTheCertificateMustHaveTheName(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server := w.ask("tls")
	options, _ := named(server.Endpoint)
	options.TLS, options.ConnectTimeout = mutual(t, server), 2*time.Second
	_, err := pando.Connect(ctx, options)
	same(t, strings.Contains(failed(t, err, pando.NoServer).Message, "x509: certificate is"), true)
	sharing := options
	sharing.Endpoints = []string{"pando.test:7400", "localhost:7400"}
	w.connect(sharing)
	options.TLS.ServerName = "127.0.0.1"
	w.connect(options)
}

func TestSpreading(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	for range 5 {
		w.connect(pando.Options{Name: "ordered", AttemptTimeout: slowAttempt})
	}
	same(t, w.ask("attached ordered").Counts[0], 5)
	for range 40 {
		t.Cleanup(must(pando.Connect(ctx, pando.Options{Endpoints: w.endpoints, Name: "spread",
			SessionTimeout: 6 * time.Second, AttemptTimeout: 3 * time.Second, Reopen: true}))(t).Close)
	}
	counts := w.ask("attached spread").Counts
	same(t, slices.Contains(counts, 0), false)
	w.ask("roll")
	eventually(t, "they have spread again", func() bool {
		time.Sleep(200 * time.Millisecond)
		return slices.Equal(w.ask("attached spread").Counts, counts)
	})
}

func TestAMoveHasNoEventsAndKeepsLocksAndWatches(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	options, resolveTo := named(w.endpoints[0])
	options.Name, options.SessionTimeout, options.AttemptTimeout = "moving", 6*time.Second, slowAttempt
	session := must(pando.Connect(ctx, options))(t)
	defer session.Close()
	lock := must(session.Lock(ctx, w.root+"/lock", pando.LockOptions{}))(t)
	changes := must(session.WatchChan(ctx, pando.WatchNode(w.root)))(t)
	resolveTo(w.endpoints[1])
	for version, moved := int64(1), false; !moved; version++ {
		time.Sleep(100 * time.Millisecond)
		moved = w.ask("attached moving").Counts[1] == 1
		check(t, session.SetData(ctx, w.root, nil))
		same(t, receive(t, changes).Version, version)
	}
	same(t, lock.Held(), true)
	same(t, must(session.Events().Next(ctx))(t), pando.Connected)
}

func TestSlowStart(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	options := pando.Options{AttemptTimeout: 200 * time.Millisecond}
	for server := 1; server <= 3; server++ {
		options.Endpoints = append(options.Endpoints, w.ask("sluggish %d 0.5", server).Endpoint)
	}
	check(t, w.connect(options).Sync(ctx))

	options.Endpoints = []string{"slow.test:7400"}
	options.Resolver = func(context.Context, string) ([]string, error) {
		time.Sleep(500 * time.Millisecond)
		return w.endpoints, nil
	}
	check(t, w.connect(options).Sync(ctx))
}
