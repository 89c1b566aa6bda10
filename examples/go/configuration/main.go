// System management: a configuration that services follow.
//
//	configuration set KEY=VALUE… (all at once, or none)
//	configuration follow: as it stands, then every change after that, and nothing is between the two
package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	pando "pando.test/client"
	v1 "pando.test/client/gen/pando/v1"
	"pando.test/examples/internal/connect"
)

const root = "/configuration"

func change(ctx context.Context, session *pando.Session, settings []string) {
	txn := session.Txn()
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		path := root + "/" + key
		txn.Then(pando.Op(&v1.CreateRequest{Path: path, CreateParents: true, IfNotExists: true}),
			pando.OpSet(path, []byte(value)))
	}
	_, err := txn.Commit(ctx)
	connect.Check(err)
}

func follow(ctx context.Context, session *pando.Session) {
	cache, err := session.Cache(ctx, root)
	connect.Check(err)
	cache.Follow(func(change pando.Change) {
		if change.New != nil && change.New.Data != nil {
			fmt.Printf("%s = %s\n", strings.TrimPrefix(change.Path, root+"/"), change.New.Data)
		}
	})
	<-cache.Done()
	connect.Check(cache.Err())
}

func main() {
	session := connect.ToEnsemble()
	defer session.Close()
	if os.Args[1] == "follow" {
		follow(context.Background(), session)
	} else {
		change(context.Background(), session, os.Args[2:])
	}
}
