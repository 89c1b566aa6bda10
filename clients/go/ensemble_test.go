package pando_test

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// ensemble controls tests/conformance/ensemble.py, which runs three servers and injects faults.
type ensemble struct {
	command   *exec.Cmd
	in        io.WriteCloser
	out       *bufio.Reader
	endpoints []string
	down      []int
}

type answer struct {
	Error            string
	Endpoints        []string
	Endpoint         string
	ID               int
	Counts           []int
	Direct           string
	Streams, Targets int
	// PEM texts for a server with TLS.
	CA, Certificate, Key string
	OtherCA              string `json:"other_ca"`
	Usable, Unusable     []keyForm
	// The paths of PEM files that can be renewed.
	CAFile          string `json:"ca_file"`
	CertificateFile string `json:"certificate_file"`
	KeyFile         string `json:"key_file"`
	Profiles        profileTable
}

// The tests mostly wait, so this many run at once by default.
const parallelTests = 4

// The ensembles that no test uses at the moment. A test restarts the servers that the previous one
// has killed.
var idleEnsembles = make(chan *ensemble, parallelTests)

func TestMain(m *testing.M) {
	if os.Getenv(idleVariable) != "" {
		idle()
		return
	}
	if endpoint := os.Getenv(holderVariable); endpoint != "" {
		holdAndReturn(endpoint)
		return
	}
	if os.Getenv("PANDO_BIN") == "" { // for pandotest
		os.Setenv("PANDO_BIN", filepath.Join("..", "..", "build", "release", "bin"))
	}
	if err := flag.Set("test.parallel", strconv.Itoa(parallelTests)); err != nil {
		panic(err)
	}
	m.Run()
	for len(idleEnsembles) > 0 {
		(<-idleEnsembles).close()
	}
}

func newEnsemble() (*ensemble, error) {
	driver := filepath.Join("..", "..", "tests", "conformance", "ensemble.py")
	e := &ensemble{command: exec.Command("python3", driver)}
	e.command.Stderr = os.Stderr
	var err error
	if e.in, err = e.command.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := e.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	e.out = bufio.NewReader(out)
	if err := e.command.Start(); err != nil {
		return nil, err
	}
	begun, err := e.read()
	e.endpoints = begun.Endpoints
	return e, err
}

func (e *ensemble) close() {
	e.in.Close()
	_ = e.command.Wait()
}

func (e *ensemble) read() (answer, error) {
	var a answer
	line, err := e.out.ReadBytes('\n')
	if err != nil {
		return a, fmt.Errorf("the ensemble ended: %w", err)
	}
	if err := json.Unmarshal(line, &a); err != nil {
		return a, err
	}
	if a.Error != "" {
		return a, fmt.Errorf("%s", a.Error)
	}
	return a, nil
}

// world gives each test its own ensemble and node, and closes its sessions when it ends.
type world struct {
	*testing.T
	*ensemble
	root string
}

// newWorld lets the test run beside others, unless speeds are enforced.
func newWorld(t *testing.T) *world {
	if !boundsApply {
		t.Parallel()
	}
	return newSoleWorld(t)
}

// newSoleWorld is for a test that measures or changes the whole process, and so runs alone.
func newSoleWorld(t *testing.T) *world {
	w := &world{T: t}
	select {
	case w.ensemble = <-idleEnsembles:
	default:
		w.ensemble = must(newEnsemble())(t)
	}
	t.Cleanup(func() {
		select {
		case idleEnsembles <- w.ensemble:
		default:
			w.close()
		}
	})
	w.heal()
	created := must(w.connect(pando.Options{}).Create(w.Context(), &pandov1.CreateRequest{
		Path: "/test-", Sequential: true}))(t)
	w.root = created.Path
	return w
}

func (w *world) ask(format string, arguments ...any) answer {
	w.Helper()
	fmt.Fprintf(w.in, format+"\n", arguments...)
	return must(w.read())(w.T)
}

func (w *world) heal() {
	for _, server := range w.down {
		w.ask("start %d", server)
	}
	w.down = nil
}

func (w *world) kill(server int) {
	w.ask("kill %d", server)
	w.down = append(w.down, server)
}

func (w *world) leader() int { return w.ask("leader").ID }

func (w *world) follower() int { return w.leader()%3 + 1 }

func (w *world) front(server int) string { return w.ask("front %d", server).Endpoint }

// rest returns the endpoints of all servers except `server`.
func (w *world) rest(server int) []string {
	rest := slices.Clone(w.endpoints)
	return slices.Delete(rest, server-1, server)
}

// first returns all endpoints, that of `server` first.
func (w *world) first(server int) []string {
	return append([]string{w.endpoints[server-1]}, w.rest(server)...)
}

func (w *world) connect(options pando.Options) *pando.Session {
	w.Helper()
	if options.Endpoints == nil {
		options.Endpoints = w.endpoints
	}
	options.OrderedEndpoints = true
	session := must(pando.Connect(w.Context(), options))(w.T)
	w.Cleanup(session.Close)
	return session
}

func must[V any](value V, err error) func(*testing.T) V {
	return func(t *testing.T) V {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

func until(t *testing.T, events *pando.Feed[pando.Event], event pando.Event,
	timeout time.Duration) {
	t.Helper()
	ctx := within(t, timeout)
	for {
		next, err := events.Next(ctx)
		if err != nil {
			t.Fatalf("waiting for %s: %v", event, err)
		}
		if next == event {
			return
		}
	}
}

// patience limits waits for something that must happen. It is no measure of speed.
const patience = time.Minute

// slowAttempt lets a session open on its first endpoint even if that is slow.
const slowAttempt = 20 * time.Second

// eventually waits until the condition holds.
func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}

func receive[V any](t *testing.T, channel <-chan V) V {
	t.Helper()
	select {
	case value := <-channel:
		return value
	case <-time.After(patience):
		t.Fatal("waited in vain for a channel")
		panic("unreachable")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func same[V comparable](t *testing.T, got, expected V) {
	t.Helper()
	if got != expected {
		t.Fatalf("%v, and not %v", got, expected)
	}
}

// fragile returns a session, and a function that makes it lose contact until it is lost. Its
// ephemeral nodes stay, and `mend` lets new sessions connect.
func (w *world) fragile() (session *pando.Session, lose, mend func()) {
	front := w.front(1)
	session = w.connect(pando.Options{Endpoints: []string{front}, SessionTimeout: 4 * time.Second})
	w.Cleanup(func() { w.ask("abandon %s", front) })
	return session, func() {
		w.ask("sustain %s", front)
		w.ask("silence %s", front)
		until(w.T, session.Events(), pando.Lost, patience)
	}, func() { w.ask("cut %s", front) }
}

// Only `scripts/bench client-bounds`, which has the machine to itself, enforces speeds.
var boundsApply = os.Getenv("TIME_BOUNDS") != ""

// takes fails the test if body takes less time than `least` or more than `most`.
func takes(t *testing.T, least, most time.Duration, body func()) {
	t.Helper()
	if !boundsApply {
		most += patience
	}
	began := time.Now()
	body()
	if took := time.Since(began); took < least || took > most {
		t.Fatalf("took %v, not %v to %v", took, least, most)
	}
}
