// Servers joining and leaving: each is in the list for as long as it lives.
//
//	membership NAME ADDRESS: joins, says who comes and goes, and leaves when its input ends
package main

import (
	"context"
	"fmt"
	"io"
	"os"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

const root = "/members"

func main() {
	ctx := context.Background()
	session := connect.ToEnsemble()
	defer session.Close()
	// It goes when this process ends or is killed, and comes back by itself after an outage.
	_, err := session.Register(ctx, root+"/"+os.Args[1], []byte(os.Args[2]))
	connect.Check(err)
	members, err := session.Discover(ctx, root)
	connect.Check(err)
	members.Follow(func(change pando.Change) {
		if change.Kind == pando.Deleted {
			fmt.Println(change.Name(), "left")
		} else {
			fmt.Printf("%s at %s\n", change.Name(), change.New.Data)
		}
	})
	_, _ = io.Copy(io.Discard, os.Stdin)
}
