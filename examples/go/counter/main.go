// A counter that many change at once, and no addition is lost.
//
//	counter add N: adds N, and prints the new value
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

const path = "/counter"

func add(ctx context.Context, session *pando.Session, amount int) int {
	_, err := session.CreateNode(ctx, path, []byte("0"), pando.IfNotExists())
	connect.Check(err)
	for {
		node, err := session.GetNode(ctx, path)
		connect.Check(err)
		value, err := strconv.Atoi(string(node.Data))
		connect.Check(err)
		err = session.SetDataIfVersion(ctx, path, []byte(strconv.Itoa(value+amount)), node.Version)
		if !errors.Is(err, pando.BadVersion) { // otherwise another was faster
			connect.Check(err)
			return value + amount
		}
	}
}

func main() {
	amount, err := strconv.Atoi(os.Args[2])
	connect.Check(err)
	session := connect.ToEnsemble()
	defer session.Close()
	fmt.Println(add(context.Background(), session, amount))
}
