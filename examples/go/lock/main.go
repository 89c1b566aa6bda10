// A distributed lock: one at a time, first come first served, free again when its holder dies.
//
//	lock NAME: takes it, says its fencing token, and gives it back when its input ends
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

func main() {
	ctx := context.Background()
	session := connect.ToEnsemble()
	defer session.Close()
	lock, err := session.Lock(ctx, "/locks/"+os.Args[1], pando.LockOptions{})
	connect.Check(err)
	// The token is higher than every earlier holder's: what the lock guards outside Pando refuses a
	// lower one than it has seen.
	fmt.Println("token", lock.FencingToken())
	go func() {
		<-lock.Lost()
		log.Fatal("the lock is lost: ", context.Cause(lock.Context()))
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
	connect.Check(lock.Release(ctx))
}
