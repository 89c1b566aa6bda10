package pando_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pando "pando.test/client"
)

func TestLockBusy(t *testing.T) {
	w, ctx := newWorld(t), t.Context() // It has no deadline, so the OperationTimeout applies.
	front, holder, election := w.front(1), w.connect(pando.Options{}), w.root+"-election"
	session := w.connect(pando.Options{Endpoints: []string{front},
		OperationTimeout: 1500 * time.Millisecond, SessionTimeout: 30 * time.Second})
	must(holder.Lock(ctx, w.root, exclusive))(t)
	must(holder.Campaign(ctx, election, nil))(t)
	timedOut := func(err error, busy bool) {
		t.Helper()
		same(t, failed(t, err, pando.Timeout).Metadata["busy"] == "true", busy)
		same(t, errors.Is(err, pando.LockBusy), busy)
		same(t, errors.Is(err, context.DeadlineExceeded), true)
	}
	timedOut(second(session.TryLock(ctx, w.root, exclusive)), true)
	timedOut(second(session.TryCampaign(ctx, election, nil)), true)
	takes(t, time.Second, 2*time.Second, func() {
		timedOut(second(session.Lock(within(t, time.Second), w.root, exclusive)), true)
	})
	timedOut(second(session.Campaign(within(t, time.Second), election, nil)), true)
	w.awaitPlaces(holder, 1)

	unavailable := func(err error, says string) {
		t.Helper()
		same(t, errors.Is(err, pando.Timeout) || errors.Is(err, context.DeadlineExceeded), false)
		if !strings.Contains(failed(t, err, pando.NoServer).Message, says) {
			t.Fatalf("%v does not say %q", err, says)
		}
	}
	w.ask("silence %s", front)
	unavailable(second(session.TryLock(ctx, w.root, exclusive)), "not answered in time")
	timedOut(second(session.Lock(within(t, 300*time.Millisecond), w.root, exclusive)), false)
	w.kill(1)
	w.ask("cut %s", front)
	unavailable(second(session.TryCampaign(ctx, election, nil)), front)
	for _, err := range []error{
		second(session.TryLock(within(t, 300*time.Millisecond), w.root, exclusive)),
		second(session.TryCampaign(within(t, 300*time.Millisecond), election, nil)),
	} {
		failed(t, err, pando.NoServer)
		same(t, errors.Is(err, pando.Timeout), false)
		same(t, errors.Is(err, context.DeadlineExceeded), true)
	}

	// One server answers, but it has no leader.
	alone := w.connect(pando.Options{Endpoints: w.endpoints[1:2],
		OperationTimeout: 1500 * time.Millisecond, SessionTimeout: 30 * time.Second})
	w.kill(3)
	unavailable(second(alone.TryLock(ctx, w.root+"-free", exclusive)), w.root+"-free")
}
