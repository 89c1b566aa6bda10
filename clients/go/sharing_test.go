package pando_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

func watchOf(target *pandov1.WatchTarget) *pandov1.WatchRequest {
	return &pandov1.WatchRequest{Targets: []*pandov1.WatchTarget{target}}
}

func failsWith(t *testing.T, err error, reason pando.Reason) *pando.Error {
	t.Helper()
	var failed *pando.Error
	if !errors.As(err, &failed) || failed.Reason != reason {
		t.Fatalf("%v, and not %s", err, reason)
	}
	return failed
}

func TestRoot(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	plain, front, top := w.connect(pando.Options{}), w.front(1), w.root+"/grün"
	must(plain.Create(ctx, &pandov1.CreateRequest{Path: top}))(t)
	session := w.connect(pando.Options{Endpoints: []string{front, front + top}})
	watch := must(session.Watch(ctx, watchOf(pando.WatchSubtree("/"))))(t)
	same(t, must(session.Create(ctx, &pandov1.CreateRequest{Path: "/a"}))(t).Path, "/a")
	must(plain.Get(ctx, &pandov1.GetRequest{Header: pando.Linearizable(), Path: top + "/a"}))(t)
	same(t, must(watch.Next(ctx))(t).Path, "/a")
	w.ask("cut %s", front)
	job := must(session.Create(ctx, &pandov1.CreateRequest{Path: "/job-", Sequential: true}))(t).Path
	same(t, strings.HasPrefix(job, "/job-0"), true)
	same(t, must(watch.Next(ctx))(t).Path, job)
	done := must(session.Txn().Then(pando.OpDelete(job), pando.OpCreate("/b", nil)).Commit(ctx))(t)
	same(t, done.Results[1].GetCreate().Path, "/b")
	must(plain.Get(ctx, &pandov1.GetRequest{Header: pando.Linearizable(), Path: top + "/b"}))(t)
	same(t, len(must(session.Cache(ctx, "/"))(t).Children("/")), 2)
	_, err := session.Get(ctx, &pandov1.GetRequest{Path: "/missing"})
	same(t, failsWith(t, err, pando.NoNode).Path(), "/missing")
	lock := must(session.Lock(ctx, "/lock", exclusive))(t)
	same(t, strings.HasPrefix(lock.OwnershipPath(), "/lock/"), true)
	same(t, must(session.Txn().If(lock.Guard()).Commit(ctx))(t).ComparedTrue, true)
	_, err = plain.TryLock(ctx, top+"/lock", exclusive)
	failsWith(t, err, pando.Timeout)
	check(t, lock.Release(ctx))
}

func TestRootRefused(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	connect := func(list string) error {
		_, err := pando.Connect(ctx, pando.Options{Endpoints: []string{list}})
		return err
	}
	for list, says := range map[string]string{
		"a:1/x,b:2/y":                      "different roots",
		"a:1/x,b:2":                        "different roots",
		"a:1/x/":                           "not a valid path",
		"a:1/x/../y":                       "not a valid path",
		"a:1/" + strings.Repeat("x", 4096): "not a valid path",
		"a/x":                              "HOST:PORT",
	} {
		if err := connect(list); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%.30s: %v does not say %q", list, err, says)
		}
	}
	session := w.connect(pando.Options{Endpoints: []string{w.endpoints[0] + w.root}})
	must(session.Create(ctx, &pandov1.CreateRequest{Path: "/a"}))(t)
	same(t, len(w.names(w.connect(pando.Options{Endpoints: []string{w.endpoints[0] + "/"}}))), 1)
}

func TestSessionName(t *testing.T) {
	session := newWorld(t).connect(pando.Options{Name: "Zürich 1"})
	var shown *pandov1.GetSessionResponse
	check(t, session.Call(t.Context(), func(ctx context.Context, on grpc.ClientConnInterface,
		header *pandov1.RequestHeader) (err error) {
		shown, err = pandov1.NewInspectionServiceClient(on).GetSession(ctx,
			&pandov1.GetSessionRequest{Header: header, SessionId: session.ID()})
		return err
	}))
	same(t, shown.Session.Name, "Zürich 1")
}

func TestShutOut(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front, closed, full := w.front(1), w.root+"/closed", w.root+"/full"
	session := w.connect(pando.Options{Endpoints: []string{front}})
	registration := must(session.Register(ctx, closed+"/member", nil))(t)
	lock := must(session.Lock(ctx, closed+"/lock", exclusive))(t)
	cache := must(session.Cache(ctx, closed))(t)
	watch := must(session.Watch(ctx, watchOf(pando.WatchNode(closed))))(t)
	w.ask("enclose %s", closed)
	_, err := watch.Next(ctx)
	failsWith(t, err, pando.PermissionDenied)
	receive(t, lock.Lost())
	eventually(t, "the cache and the registration are refused", func() bool {
		return errors.Is(cache.Err(), pando.PermissionDenied) &&
			errors.Is(registration.Err(), pando.PermissionDenied)
	})
	same(t, cache.Stale() && !registration.Registered(), true)
	failsWith(t, second(session.Cache(ctx, closed)), pando.PermissionDenied)
	failsWith(t, second(session.Register(ctx, closed+"/late", nil)), pando.PermissionDenied)
	failsWith(t, second(pull(t, session.Observe(ctx, closed))()), pando.PermissionDenied)
	failsWith(t, second(pull(t, session.Leaderships(ctx, closed, nil))()), pando.PermissionDenied)
	w.ask("ration %s", full)
	check(t, session.Sync(ctx))
	must(session.Watch(ctx, watchOf(pando.WatchNode(full))))(t)
	_, err = session.Cache(ctx, full)
	failsWith(t, err, pando.QuotaExceeded)
	w.ask("calm %s", front)
	must(session.Get(ctx, &pandov1.GetRequest{Path: w.root}))(t)
	same(t, ended(cache.Done()) || ended(registration.Done()), false)
	check(t, registration.Close(ctx))
}
