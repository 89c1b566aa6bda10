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
	v1 "pando.test/client/gen/pando/v1"
	"pando.test/examples/internal/connect"
)

const path = "/counter"

func add(ctx context.Context, session *pando.Session, amount int) int {
	_, err := session.Create(ctx, &v1.CreateRequest{Path: path, Data: []byte("0"), IfNotExists: true})
	connect.Check(err)
	for {
		node, err := session.Get(ctx, &v1.GetRequest{Path: path})
		connect.Check(err)
		value, err := strconv.Atoi(string(node.Data))
		connect.Check(err)
		_, err = session.Set(ctx, &v1.SetRequest{Path: path,
			Data: []byte(strconv.Itoa(value + amount)), ExpectedVersion: &node.Stat.Version})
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
