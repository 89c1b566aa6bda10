// A queue: items are taken in the order in which they were put, each by one taker.
//
//	queue put ITEM… | queue take: waits for the oldest item, removes it and prints it
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	pando "pando.test/client"
	v1 "pando.test/client/gen/pando/v1"
	"pando.test/examples/internal/connect"
)

const root = "/queue"

func take(ctx context.Context, session *pando.Session) []byte {
	watch, err := session.Watch(ctx, &v1.WatchRequest{
		Targets: []*v1.WatchTarget{pando.WatchChildren(root)}})
	connect.Check(err)
	defer watch.Close()
	_, err = session.Create(ctx, &v1.CreateRequest{Path: root, IfNotExists: true})
	connect.Check(err)
list:
	for {
		for item, err := range session.Children(ctx, &v1.ListRequest{Path: root, WithData: true}) {
			if errors.Is(err, pando.Compacted) { // The list is too old to go on.
				continue list
			}
			connect.Check(err)
			path := root + "/" + item.Name
			taken, err := session.Txn().If(pando.IfExists(path)).Then(pando.OpDelete(path)).Commit(ctx)
			connect.Check(err)
			if taken.ComparedTrue { // otherwise another was faster
				return item.Data
			}
		}
		_, err = watch.Next(ctx)
		connect.Check(err)
	}
}

func main() {
	ctx := context.Background()
	session := connect.ToEnsemble()
	defer session.Close()
	if os.Args[1] == "take" {
		fmt.Printf("%s\n", take(ctx, session))
		return
	}
	for _, item := range os.Args[2:] {
		_, err := session.Create(ctx, &v1.CreateRequest{
			Path: root + "/item-", Data: []byte(item), Sequential: true, CreateParents: true})
		connect.Check(err)
	}
}
