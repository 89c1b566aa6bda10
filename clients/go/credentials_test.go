package pando_test

import (
	"context"
	"crypto/tls"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	pando "pando.test/client"
)

func (a answer) files() func(context.Context) (*tls.Config, error) {
	return pando.TLSFromFiles(a.CAFile, a.CertificateFile, a.KeyFile)
}

// swap points a symbolic link to a new file with the text, as Kubernetes does.
func swap(t *testing.T, link, text string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "content")
	check(t, os.WriteFile(file, []byte(text), 0o600))
	check(t, os.Symlink(file, link+".new"))
	check(t, os.Rename(link+".new", link))
}

func says(t *testing.T, err error, parts ...string) {
	t.Helper()
	if err == nil || !hasAll(err.Error(), parts...) {
		t.Fatalf("%v does not say %q", err, parts)
	}
}

func TestCertificateRenewed(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server, log := w.ask("renewable"), new(journal)
	w.ask("renew %s 4", server.Endpoint)
	expiry := must(server.files()(ctx))(t).Certificates[0].Leaf.NotAfter
	session := w.connect(pando.Options{Endpoints: []string{server.Endpoint}, GetTLS: server.files(),
		SessionTimeout: 30 * time.Second, Logger: log.logger()})
	events := session.Events()
	w.ask("renew %s 3600", server.Endpoint)
	time.Sleep(time.Until(expiry) + time.Second)
	w.ask("restart %s", server.Endpoint)
	until(t, events, pando.Reconnected, patience)
	check(t, session.Sync(ctx))

	// A renewal that is half written has a new certificate beside the old key.
	oldKey := must(os.ReadFile(server.KeyFile))(t)
	w.ask("renew %s 3600", server.Endpoint)
	newKey := must(os.ReadFile(server.KeyFile))(t)
	swap(t, server.KeyFile, string(oldKey))
	w.ask("restart %s", server.Endpoint)
	log.await(t, "credentials cannot be used", server.KeyFile, "does not match")
	swap(t, server.KeyFile, string(newKey))
	until(t, events, pando.Reconnected, patience)
}

func TestPasswordRenewed(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	w.enclose("ann:old", "ann:new")
	file, outside := filepath.Join(t.TempDir(), "auth"), w.root+"-lock"
	swap(t, file, "digest:ann:old\n")
	var asked atomic.Int64
	session := w.connect(pando.Options{GetIdentities: func(ctx context.Context) ([]string, error) {
		asked.Add(1)
		return pando.IdentitiesFromFile(file)(ctx)
	}})
	other := w.connect(pando.Options{Identities: []string{"digest:ann:new"}})
	check(t, session.Sync(ctx))
	events, path, first := session.Events(), w.root+"/ann", asked.Load()
	registration := must(session.Register(ctx, path, nil))(t)
	created := must(session.GetNode(ctx, path))(t).CreateRevision
	cache := must(session.Cache(ctx, w.root))(t)
	must(other.CreateNode(ctx, outside, nil))(t) // Its open ACL lets both passwords use the lock.
	held, waiting := must(other.Lock(ctx, outside, exclusive))(t), make(chan attempt, 1)
	go func() {
		lock, err := session.Lock(ctx, outside, exclusive)
		waiting <- attempt{lock, err}
	}()
	eventually(t, "it waits", func() bool {
		return len(must(other.ChildNames(ctx, outside))(t)) == 2
	})
	time.Sleep(1500 * time.Millisecond)
	same(t, asked.Load(), first)

	swap(t, file, "digest:ann:new\n")
	w.ask("revoke %s ann:old", w.root)
	must(other.CreateNode(ctx, w.root+"/later", nil))(t)
	eventually(t, "all is back", func() bool {
		return cache.Get(w.root+"/later") != nil && !cache.Stale() && registration.Registered()
	})
	same(t, must(session.GetNode(ctx, path))(t).CreateRevision, created)
	same(t, len(waiting), 0)
	check(t, held.Release(ctx))
	w.granted(waiting)
	same(t, must(events.Next(ctx))(t), pando.Connected)
	same(t, events.Len(), 0)

	// However many calls are denied, the session asks once a second.
	w.ask("revoke %s ann:new", w.root)
	check(t, session.Sync(ctx))
	before, began := asked.Load(), time.Now()
	for ; time.Since(began) < 1500*time.Millisecond; time.Sleep(10 * time.Millisecond) {
		failed(t, session.SetData(ctx, w.root, nil), pando.PermissionDenied)
	}
	if count := asked.Load() - before; count < 1 || count > int64(time.Since(began).Seconds())+1 {
		t.Fatalf("it has asked %d times in %v", count, time.Since(began))
	}
}

func TestCredentialsRefused(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server, log := w.ask("renewable"), new(journal)
	connect := func(options pando.Options) error {
		options.Endpoints, options.ConnectTimeout = []string{server.Endpoint}, 2*time.Second
		return second(pando.Connect(ctx, options))
	}
	folder := t.TempDir()
	missing, empty, wrong := folder+"/missing", folder+"/empty", folder+"/wrong"
	swap(t, empty, "")
	swap(t, wrong, "# a comment\nsecret\n")
	for _, file := range []string{missing, empty, wrong, folder} {
		for _, options := range []pando.Options{
			{GetTLS: pando.TLSFromFiles(file, server.CertificateFile, server.KeyFile)},
			{GetTLS: pando.TLSFromFiles(server.CAFile, file, server.KeyFile)},
			{GetTLS: pando.TLSFromFiles(server.CAFile, server.CertificateFile, file)},
			{GetIdentities: pando.IdentitiesFromFile(file)},
		} {
			err := failed(t, connect(options), pando.InvalidArgument)
			says(t, err, file)
			same(t, strings.Contains(err.Error(), "secret"), false)
		}
	}
	says(t, connect(pando.Options{TLS: &tls.Config{}, GetTLS: server.files()}), "TLS and GetTLS")

	// An expired certificate ends the session, and its successor comes with the renewed one.
	session := w.connect(pando.Options{Endpoints: []string{server.Endpoint}, GetTLS: server.files(),
		SessionTimeout: 4 * time.Second, Reopen: true, Logger: log.logger()})
	registration := must(session.Register(ctx, "/ann", nil))(t)
	w.ask("renew %s -1", server.Endpoint)
	expired := must(server.files()(ctx))(t)
	cause := "the client certificate has expired at " +
		expired.Certificates[0].Leaf.NotAfter.UTC().Format(time.RFC3339)
	says(t, connect(pando.Options{GetTLS: server.files()}), cause)
	says(t, connect(pando.Options{TLS: expired}), cause)
	w.ask("restart %s", server.Endpoint)
	log.await(t, "the session is LOST", cause)
	w.ask("renew %s 3600", server.Endpoint)
	eventually(t, "it is back", registration.Registered)
}

func TestCallbacksThatFailOrBlock(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	connect := func(options pando.Options) error {
		options.Endpoints, options.ConnectTimeout = w.endpoints, 500*time.Millisecond
		return failed(t, second(pando.Connect(ctx, options)), pando.NoServer)
	}
	sealed := func(context.Context) ([]string, error) { return nil, errors.New("it is sealed") }
	hangs := func(context.Context) ([]string, error) {
		<-ctx.Done()
		return nil, nil
	}
	none := func(context.Context) (*tls.Config, error) { return nil, nil }
	says(t, connect(pando.Options{GetIdentities: sealed}), "identities: it is sealed")
	says(t, connect(pando.Options{GetIdentities: hangs}), "waiting for GetTLS or GetIdentities")
	says(t, connect(pando.Options{GetIdentities: hangs, AttemptTimeout: 50 * time.Millisecond}),
		"cannot get the identities: no answer within")
	says(t, connect(pando.Options{GetTLS: none}), "GetTLS returned nil")

	// A slow callback is given more time, and one that hangs after a denial delays no heartbeat.
	var blocks atomic.Bool
	log := new(journal)
	session := w.connect(pando.Options{SessionTimeout: 3 * time.Second, Logger: log.logger(),
		AttemptTimeout: 200 * time.Millisecond,
		GetIdentities: func(ctx context.Context) ([]string, error) {
			if time.Sleep(500 * time.Millisecond); blocks.Load() {
				return hangs(ctx)
			}
			return nil, nil
		}})
	lock := must(session.Lock(ctx, w.root+"-lock", exclusive))(t)
	blocks.Store(true)
	w.enclose()
	failed(t, session.SetData(ctx, w.root, nil), pando.PermissionDenied)
	log.await(t, "cannot get the identities: no answer within 3s")
	same(t, lock.Held(), true)
}

func TestASessionOutlastsIdentitiesThatAreRefused(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	front, file := w.front(1), filepath.Join(t.TempDir(), "auth")
	swap(t, file, "digest:ann:1")
	session := w.connect(pando.Options{
		Endpoints: []string{front}, GetIdentities: pando.IdentitiesFromFile(file)})
	events := session.Events()
	swap(t, file, "dige:")
	w.ask("cut %s", front)
	until(t, events, pando.Suspended, patience)
	w.ask("calm %s", front)
	same(t, events.Len(), 0)
	swap(t, file, "digest:ann:2")
	same(t, must(events.Next(ctx))(t), pando.Reconnected)
}

func TestASessionKeepsItsConnectionIfNewIdentitiesAreRefused(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	w.enclose("ann:new")
	file, log := filepath.Join(t.TempDir(), "auth"), new(journal)
	swap(t, file, "digest:ann:old")
	session := w.connect(pando.Options{
		GetIdentities: pando.IdentitiesFromFile(file), Logger: log.logger()})
	lock, events := must(session.Lock(ctx, w.root+"-lock", exclusive))(t), session.Events()
	swap(t, file, "nonsense:ann")
	eventually(t, "it has tried the identities", func() bool {
		failed(t, session.SetData(ctx, w.root, nil), pando.PermissionDenied)
		return log.count("keeps the old ones") > 0
	})
	swap(t, file, "digest:ann:new")
	eventually(t, "it has access", func() bool { return session.SetData(ctx, w.root, nil) == nil })
	same(t, lock.Held(), true)
	same(t, must(events.Next(ctx))(t), pando.Connected)
	same(t, events.Len(), 0)
}

func TestARegistrationReplacesANodeWhoseACLNamesTheOldPassword(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	w.enclose("ann:old", "ann:new")
	file, path := filepath.Join(t.TempDir(), "auth"), w.root+"/ann"
	swap(t, file, "digest:ann:old")
	session := w.connect(pando.Options{GetIdentities: pando.IdentitiesFromFile(file)})
	check(t, session.Sync(ctx))
	registration := must(session.Register(ctx, path, nil, "auth::cdrwa"))(t)
	swap(t, file, "digest:ann:new")
	w.ask("revoke %s ann:old", w.root)
	other := w.connect(pando.Options{Identities: []string{"digest:ann:new"}})
	eventually(t, "the new password may read the node", func() bool {
		return second(other.GetNode(ctx, path)) == nil && registration.Registered()
	})
	check(t, registration.SetData(ctx, []byte("new")))
}

func TestARegistrationKeepsItsNodeDuringASlowRenewal(t *testing.T) {
	w, ctx := newWorld(t), within(t, 2*patience)
	w.enclose("ann:old", "ann:new")
	var changed atomic.Bool
	var watches atomic.Int64
	path, answer := w.root+"/ann", make(chan struct{})
	session := w.connect(pando.Options{SessionTimeout: patience,
		StreamInterceptors: countWatches(&watches),
		GetIdentities: func(context.Context) ([]string, error) {
			if !changed.Load() {
				return []string{"digest:ann:old"}, nil
			}
			<-answer
			return []string{"digest:ann:new"}, nil
		}})
	check(t, session.Sync(ctx))
	registration := must(session.Register(ctx, path, nil))(t)
	created, first := must(session.GetNode(ctx, path))(t).CreateRevision, watches.Load()
	changed.Store(true)
	w.ask("revoke %s ann:old", w.root)
	eventually(t, "it was denied three times", func() bool { return watches.Load() >= first+3 })
	close(answer)
	eventually(t, "it is back", registration.Registered)
	same(t, must(session.GetNode(ctx, path))(t).CreateRevision, created)

	// The node goes if a renewal does not help.
	w.ask("grant %s bob:secret", w.root)
	other := w.connect(pando.Options{Identities: []string{"digest:bob:secret"}})
	w.ask("revoke %s ann:new", w.root)
	eventually(t, "the node is gone", func() bool {
		return errors.Is(second(other.GetNode(ctx, path)), pando.NoNode)
	})
}

func TestAWaitGoesOnAfterAFailoverWithANewPassword(t *testing.T) {
	w, ctx := newWorld(t), within(t, patience)
	server, file := w.follower(), filepath.Join(t.TempDir(), "auth")
	swap(t, file, "digest:ann:old")
	holder := w.connect(pando.Options{Endpoints: w.rest(server)})
	session := w.connect(pando.Options{Endpoints: w.first(server),
		AttemptTimeout: slowAttempt, GetIdentities: pando.IdentitiesFromFile(file)})
	held := must(holder.Lock(ctx, w.root, exclusive))(t)
	waiting, events := w.enqueue(ctx, session, exclusive), session.Events()
	swap(t, file, "digest:ann:new")
	w.kill(server) // The place stays in the queue, with an ACL that names the old password.
	until(t, events, pando.Reconnected, patience)
	check(t, held.Release(ctx))
	check(t, w.granted(waiting).Release(ctx))
	w.awaitPlaces(holder, 0)
}

func TestIdentitiesFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "auth")
	read := func(text string) ([]string, error) {
		swap(t, file, text)
		return pando.IdentitiesFromFile(file)(t.Context())
	}
	for _, text := range []string{
		"digest:a:b #c\nx:ä\n",
		"\ufeff# ours\r\n\r\n\t digest:a:b #c \r\n  # theirs\r\nx:ä",
		"digest:a:b #c\r\ufeffx:ä\u00a0\r",
	} {
		if got := must(read(text))(t); !slices.Equal(got, []string{"digest:a:b #c", "x:ä"}) {
			t.Errorf("%q is read as %q", text, got)
		}
	}
	for text, problem := range map[string]string{
		"# nothing\n":                     "no credential",
		"x:y\r\n\r\n\"digest:a:secret\"":  "line 3",
		"digest:a:secret\xff":             "must be UTF-8",
		"\xff\xfex\x00:\x00y\x00":         "must be UTF-8",
		"x\x00:\x00y\x00":                 "must be UTF-8",
		"\x00x\x00:\x00y":                 "must be UTF-8",
		"x:y\ndigest:a:secret\a":          "line 2",
		strings.Repeat("#", 64<<10) + " ": "more than 65536 bytes",
	} {
		_, err := read(text)
		says(t, err, file, problem)
		same(t, strings.Contains(err.Error(), "secret"), false)
	}
	swap(t, file, "\xff\xfe-\x00")
	says(t, second(pando.TLSFromFiles(file, "", "")(t.Context())), file, "must be UTF-8")
}
