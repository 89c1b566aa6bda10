// Sharing information between servers: what one puts, all others get.
//
//	sharing put KEY VALUE | sharing get KEY
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
	"pando.test/examples/internal/connect"
)

const root = "/sharing"

func main() {
	ctx := context.Background()
	session := connect.ToEnsemble()
	defer session.Close()
	var err error
	if os.Args[1] == "put" {
		_, err = session.Put(ctx, root+"/"+os.Args[2], []byte(os.Args[3]))
	} else {
		// Linearizable: what any server was told before, wherever this one is connected.
		var node *pandov1.GetResponse
		node, err = session.Get(ctx, &pandov1.GetRequest{
			Path: root + "/" + os.Args[2], Header: pando.Linearizable()})
		fmt.Println(string(node.GetData()))
	}
	if err != nil {
		log.Print(err)
	}
}
