// Monitoring servers: each reports its load, and a monitor has the newest of all.
//
//	monitoring report NAME: reports each line of its input | monitoring watch LIMIT
package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strconv"

	pando "pando.test/client"
	"pando.test/examples/internal/connect"
)

const root = "/monitoring"

func report(ctx context.Context, session *pando.Session, path string) {
	server, err := session.Register(ctx, path, []byte("0"))
	for lines := bufio.NewScanner(os.Stdin); err == nil && lines.Scan(); {
		err = server.SetData(ctx, lines.Bytes())
	}
	connect.Check(err)
}

func tell(ctx context.Context, session *pando.Session, limit int) {
	servers, err := session.Discover(ctx, root)
	connect.Check(err)
	fmt.Println("watching")
	loads, sum := map[string]int{}, 0
	servers.Follow(func(change pando.Change) {
		name := change.Name()
		sum -= loads[name]
		if delete(loads, name); change.Kind == pando.Deleted {
			fmt.Println(name, "reports no more")
			return
		}
		loads[name], _ = strconv.Atoi(string(change.New.Data))
		sum += loads[name]
		alarm := map[bool]string{true: " ALARM"}[loads[name] > limit]
		fmt.Printf("%s %d, all %d%s\n", name, loads[name], sum, alarm)
	})
	<-servers.Done()
	connect.Check(servers.Err())
}

func main() {
	session := connect.ToEnsemble()
	defer session.Close()
	if limit, err := strconv.Atoi(os.Args[2]); os.Args[1] == "watch" && err == nil {
		tell(context.Background(), session, limit)
	} else {
		report(context.Background(), session, root+"/"+os.Args[2])
	}
}
