// Failure detection: who went without a word has failed.
//
//	failure_detection live NAME: until its input ends | failure_detection watch
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

const root = "/alive"

func live(ctx context.Context, session *pando.Session, path string) {
	server, err := session.Register(ctx, path, nil)
	connect.Check(err)
	_, _ = io.Copy(io.Discard, os.Stdin)
	connect.Check(server.SetData(ctx, []byte("bye")))
}

func tell(ctx context.Context, session *pando.Session) {
	servers, err := session.Discover(ctx, root)
	connect.Check(err)
	fmt.Println("watching")
	servers.Follow(func(change pando.Change) {
		switch {
		case change.Kind == pando.Created:
			fmt.Println(change.Name(), "lives")
		case change.Kind == pando.Deleted && string(change.Old.Data) == "bye":
			fmt.Println(change.Name(), "has left")
		case change.Kind == pando.Deleted:
			fmt.Println(change.Name(), "has failed")
		}
	})
	<-servers.Done()
	connect.Check(servers.Err())
}

func main() {
	session := connect.ToEnsemble()
	defer session.Close()
	if os.Args[1] == "live" {
		live(context.Background(), session, root+"/"+os.Args[2])
	} else {
		tell(context.Background(), session)
	}
}
