package pando_test

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// atOnce runs body `count` times, each on its own goroutine.
func atOnce(t *testing.T, count int, body func(i int) error) {
	t.Helper()
	var running sync.WaitGroup
	failures := make(chan error, count)
	for i := range count {
		running.Go(func() {
			if err := body(i); err != nil {
				failures <- err
			}
		})
	}
	if running.Wait(); len(failures) > 0 {
		t.Fatalf("%d calls have failed: %v", len(failures), <-failures)
	}
}

func TestManyWatches(t *testing.T) {
	const count = 10_000
	w := newWorld(t)
	server := w.follower()
	session := w.connect(pando.Options{Endpoints: w.first(server), OperationTimeout: patience,
		AttemptTimeout: slowAttempt})
	path := func(i int) string { return fmt.Sprintf("%s/%s%d", w.root, strings.Repeat("x", 550), i) }
	watches := make([]*pando.Watch, count)
	atOnce(t, count, func(i int) (err error) {
		watches[i], err = session.Watch(t.Context(), &pandov1.WatchRequest{
			Targets: []*pandov1.WatchTarget{pando.WatchNode(path(i))}})
		return err
	})
	serves := func(targets int) func() bool {
		return func() bool {
			open := w.ask("watches %d", server)
			return open.Streams == 1 && open.Targets == targets
		}
	}
	eventually(t, "all share a stream", serves(count))
	watches[0].Close()
	eventually(t, "one is cancelled", serves(count-1))
	huge := &pandov1.WatchRequest{}
	for i := range count {
		huge.Targets = append(huge.Targets, pando.WatchNode(path(i)))
	}
	_, err := session.Watch(t.Context(), huge)
	failed(t, err, pando.TooLarge)
	w.kill(server)
	for i := 0; i < count; i += 101 {
		w.commit(session, pando.OpCreate(path(i), nil))
	}
	for i, watch := range watches[1:] {
		if i++; (watch.Len() == 1) != (i%101 == 0) {
			t.Fatalf("watch %d has %d events", i, watch.Len())
		}
	}
	same(t, must(watches[101].Next(t.Context()))(t).Path, path(101))
	_, err = watches[0].Next(t.Context())
	same(t, err, io.EOF)
}

func TestManyCalls(t *testing.T) {
	w := newWorld(t)
	session := w.connect(pando.Options{OperationTimeout: patience})
	atOnce(t, 5_000, func(int) error {
		_, err := session.Set(t.Context(), &pandov1.SetRequest{Path: w.root})
		return err
	})
	same(t, must(session.Get(t.Context(), &pandov1.GetRequest{Path: w.root}))(t).Stat.Version, 5_000)
}

func TestBalancingProxy(t *testing.T) {
	w := newWorld(t)
	for _, command := range []string{"balancer", "balancer apart"} {
		session := w.connect(pando.Options{Endpoints: []string{w.ask("%s", command).Endpoint}})
		events := session.Events()
		watch := must(session.Watch(t.Context(), &pandov1.WatchRequest{
			Targets: []*pandov1.WatchTarget{pando.WatchNode(w.root)}}))(t)
		for i := range 30 {
			must(session.Set(t.Context(), &pandov1.SetRequest{Path: w.root}))(t)
			same(t, watch.Len(), i+1)
			lock := must(session.Lock(t.Context(), w.root+"/lock", exclusive))(t)
			check(t, lock.Release(t.Context()))
		}
		same(t, events.Len(), 1) // it has never reconnected
	}
}
