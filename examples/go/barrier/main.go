// A barrier: nobody goes on until enough have come.
//
//	barrier NAME COUNT: joins, passes once COUNT have joined, and stays until its input ends
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

const root = "/barrier"

func main() {
	count, err := strconv.Atoi(os.Args[2])
	connect.Check(err)
	ctx := context.Background()
	session := connect.ToEnsemble()
	defer session.Close()
	members, err := session.Discover(ctx, root)
	connect.Check(err)
	// Counts change by change, so that it also passes if the first have left again by now.
	joined, full := 0, make(chan struct{}, 1)
	members.Follow(func(change pando.Change) {
		joined += map[pando.ChangeKind]int{pando.Created: 1, pando.Deleted: -1}[change.Kind]
		if joined >= count && len(full) == 0 {
			full <- struct{}{}
		}
	})
	_, err = session.Register(ctx, root+"/"+os.Args[1], nil)
	connect.Check(err)
	fmt.Println("waiting")
	<-full
	fmt.Println("passed")
	_, _ = io.Copy(io.Discard, os.Stdin)
}
