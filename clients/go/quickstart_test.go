package pando_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	pando "pando.test/client"
	"pando.test/client/pandotest"
)

// The same code as in README.md, which the test checks.
func quickstart(ctx context.Context, endpoints []string) error {
	session, err := pando.Connect(ctx, pando.Options{Endpoints: endpoints})
	if err != nil {
		return err
	}
	defer session.Close()
	events, err := session.WatchChan(ctx, pando.WatchSubtree("/color"))
	if err != nil {
		return err
	}
	// An ephemeral node is deleted when its session ends.
	_, err = session.CreateNode(ctx, "/color", []byte("green"), pando.Ephemeral())
	if errors.Is(err, pando.NodeExists) {
		err = session.SetData(ctx, "/color", []byte("green"))
	}
	if err != nil {
		return err
	}
	event := <-events
	fmt.Println(event.Path, string(event.Data), event.Err)
	return event.Err
}

func objects(ctx context.Context, session *pando.Session) error {
	// A lock. It waits until ctx ends; lock.Context() ends when the lock is lost.
	lock, err := session.Lock(ctx, "/locks/report", pando.LockOptions{})
	if err != nil {
		return err
	}
	defer lock.Release(ctx)
	// A transaction that fails with CompareFailed unless the lock is still held.
	_, err = session.Txn().If(lock.Guard()).Then(pando.OpCreate("/report", nil)).CommitOrFail(ctx)
	if err != nil {
		return err
	}
	// An election. Others call session.Leader, or range over session.Observe.
	leadership, err := session.Campaign(ctx, "/scheduler", []byte("10.0.0.7"))
	if err != nil {
		return err
	}
	defer leadership.Resign(ctx)
	// An ephemeral node that comes back after an outage. Others call session.Discover(ctx, "/web").
	registration, err := session.Register(ctx, "/web/ann", []byte("10.0.0.7:80"))
	if err != nil {
		return err
	}
	defer registration.Close(ctx)
	// A local copy of a subtree.
	cache, err := session.Cache(ctx, "/web")
	if err != nil {
		return err
	}
	defer cache.Close()
	cache.Listen(func(change pando.Change) { fmt.Println(change.Kind, change.Path) })
	fmt.Println(string(cache.Get("/web/ann").Data))
	return nil
}

func dialWeb(session *pando.Session) (*grpc.ClientConn, error) {
	return grpc.NewClient("pando:///services/web",
		grpc.WithResolvers(session.NameResolver()),
		grpc.WithDefaultServiceConfig(`{"loadBalancingConfig": [{"round_robin": {}}]}`),
		grpc.WithTransportCredentials(insecure.NewCredentials()))
}

func TestTheLeaderComesBack(t *testing.T) {
	server := pandotest.NewServer(t)
	session := server.Connect(pando.Options{Reopen: true})
	terms := 0
	for term, err := range session.Leaderships(t.Context(), "/scheduler", nil) {
		if err != nil {
			t.Fatal(err)
		}
		if terms++; terms == 2 {
			return
		}
		server.Expire(session) // or BreakConnections, Stop and Start
		<-term.Context().Done()
	}
	t.Fatal("it did not lead again")
}

func TestQuickstart(t *testing.T) {
	w := newSoleWorld(t)
	readme := string(must(os.ReadFile("README.md"))(t))
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(readme, -1)
	own := string(must(os.ReadFile("quickstart_test.go"))(t))
	same(t, len(blocks), 4)
	for _, block := range blocks {
		if !strings.Contains(own, block[1]) {
			t.Fatal("this is not what README.md prints")
		}
	}
	out := must(os.CreateTemp(t.TempDir(), "out"))(t)
	stdout := os.Stdout
	os.Stdout = out
	err := errors.Join(quickstart(t.Context(), w.endpoints),
		objects(t.Context(), w.connect(pando.Options{})))
	os.Stdout = stdout
	printed := string(must(os.ReadFile(out.Name()))(t))
	if err != nil || printed != "/color green <nil>\n10.0.0.7:80\n" {
		t.Fatal(printed, err)
	}
}
