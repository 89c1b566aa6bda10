package pando_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// lock calls LockService.Lock. `wait` may be nil.
func lock(ctx context.Context, session *pando.Session, name string, wait *int64) (
	place *pandov1.LockResponse, err error) {
	err = session.Call(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) (err error) {
		place, err = pandov1.NewLockServiceClient(on).Lock(ctx,
			&pandov1.LockRequest{Header: header, Name: name, WaitTimeoutMs: wait})
		return err
	})
	return place, err
}

func unlock(ctx context.Context, session *pando.Session, place *pandov1.LockResponse) error {
	return session.Call(ctx, func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) error {
		_, err := pandov1.NewLockServiceClient(on).Unlock(ctx,
			&pandov1.UnlockRequest{Header: header, OwnershipPath: place.OwnershipPath})
		return err
	})
}

func TestLockLeavesQueueOnTimeout(t *testing.T) {
	w := newWorld(t)
	holder, hasty, next := w.connect(pando.Options{}), w.connect(pando.Options{}),
		w.connect(pando.Options{})
	place := must(lock(t.Context(), holder, w.root, nil))(t)
	for _, wait := range []int64{0, 300} {
		takes(t, 0, 2*time.Second, func() {
			_, err := lock(within(t, 5*time.Second), hasty, w.root, &wait)
			failed(t, err, pando.Timeout)
		})
	}
	if err := unlock(t.Context(), holder, place); err != nil {
		t.Fatal(err)
	}
	must(lock(within(t, 5*time.Second), next, w.root, nil))(t)
}

// sendInvalidRequests checks that each of several invalid requests gets its own error.
func sendInvalidRequests(t *testing.T, session *pando.Session, node string) {
	for _, size := range []int{4<<20 - 2048, 4 << 20, 6 << 20, 35 << 20} {
		_, err := session.Set(t.Context(),
			&pandov1.SetRequest{Path: node, Data: make([]byte, size)})
		failed(t, err, pando.TooLarge)
	}
	const path = "/caf\xe9"
	_, err := session.Get(t.Context(), &pandov1.GetRequest{Path: path})
	failed(t, err, pando.InvalidArgument)
	_, _, err = session.Walk(t.Context(), &pandov1.WalkRequest{Path: path})
	failed(t, err, pando.InvalidArgument)
	_, err = session.Watch(t.Context(), &pandov1.WatchRequest{
		Targets: []*pandov1.WatchTarget{pando.WatchNode(path)}})
	failed(t, err, pando.InvalidArgument)
}

// This is a budget, and runs without the race detector, which makes copying the large values
// several times slower.
func TestInvalidRequestsFailQuickly(t *testing.T) {
	w := newWorld(t)
	session := w.connect(pando.Options{})
	takes(t, 0, 2*time.Second, func() { sendInvalidRequests(t, session, w.root) })
}

// These requests must not end the session.
func TestInvalidRequestsFailAlone(t *testing.T) {
	w := newWorld(t)
	session := w.connect(pando.Options{})
	node := w.create(session, "mine", ephemeral)
	sendInvalidRequests(t, session, node)
	if !w.exists(session, node) {
		t.Fatal("the session has ended")
	}
}
