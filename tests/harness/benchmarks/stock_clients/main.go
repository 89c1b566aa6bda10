// The load of `scripts/bench clients` in Go, with Pando's client or etcd's.
//
//	stock_clients pando|etcd ENDPOINTS CONNECTIONS NODES DATA_BYTES
//
// It makes the nodes, and then answers each line "set|get OUTSTANDING WARMUP_MS DURATION_MS" of its
// input with a report in JSON. Load.java does the same.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	etcd "go.etcd.io/etcd/client/v3"

	pando "pando.test/client"
	v1 "pando.test/client/gen/pando/v1"
)

// client has the calls create, set and get of one connection.
type client map[string]func(path string) error

var ctx = context.Background()

func connectToPando(endpoint string, data []byte) client {
	session := must(pando.Connect(ctx, pando.Options{Endpoints: []string{endpoint}}))
	return client{
		"create": func(path string) error {
			return only(session.Create(ctx, &v1.CreateRequest{Path: path, Data: data}))
		},
		"set": func(path string) error {
			return only(session.Set(ctx, &v1.SetRequest{Path: path, Data: data}))
		},
		"get": func(path string) error { return only(session.Get(ctx, &v1.GetRequest{Path: path})) },
	}
}

func connectToEtcd(endpoint string, data []byte) client {
	kv, value := must(etcd.New(etcd.Config{Endpoints: []string{endpoint}})), string(data)
	put := func(path string) error { return only(kv.Put(ctx, path, value)) }
	// Serializable: from the server's own state, like Pando's and ZooKeeper's default.
	get := func(path string) error { return only(kv.Get(ctx, path, etcd.WithSerializable())) }
	return client{"create": put, "set": put, "get": get}
}

func create(clients []client, paths []string) {
	var callers sync.WaitGroup
	for i, path := range paths {
		callers.Go(func() { check(clients[i%len(clients)]["create"](path)) })
		if i%500 == 0 {
			callers.Wait()
		}
	}
	callers.Wait()
}

// measure runs `outstanding` goroutines on each connection, each making one call after another.
func measure(clients []client, paths []string, operation string, outstanding int,
	warmup, duration time.Duration) map[string]float64 {
	begin := time.Now().Add(warmup)
	end := begin.Add(duration)
	latencies := make([][]time.Duration, len(clients)*outstanding)
	var callers sync.WaitGroup
	for i := range latencies {
		call := clients[i%len(clients)][operation]
		callers.Go(func() {
			for sent := time.Now(); sent.Before(end); {
				check(call(paths[rand.IntN(len(paths))]))
				answered := time.Now()
				if answered.After(begin) && answered.Before(end) {
					latencies[i] = append(latencies[i], answered.Sub(sent))
				}
				sent = answered
			}
		})
	}
	time.Sleep(time.Until(begin))
	before := processorTime()
	time.Sleep(time.Until(end))
	spent := processorTime() - before
	callers.Wait()
	all := slices.Concat(latencies...)
	if len(all) == 0 {
		log.Fatalf("no %s was answered within %v", operation, duration)
	}
	slices.Sort(all)
	return map[string]float64{
		"operations_per_second":       float64(len(all)) / duration.Seconds(),
		"operation_p50_ms":            all[len(all)/2].Seconds() * 1e3,
		"operation_p99_ms":            all[len(all)*99/100].Seconds() * 1e3,
		"client_cpu_us_per_operation": spent.Seconds() * 1e6 / float64(len(all)),
	}
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func main() {
	connect := map[string]func(string, []byte) client{
		"pando": connectToPando, "etcd": connectToEtcd}[os.Args[1]]
	endpoints := strings.Split(os.Args[2], ",")
	clients := make([]client, must(strconv.Atoi(os.Args[3])))
	paths := make([]string, must(strconv.Atoi(os.Args[4])))
	data := make([]byte, must(strconv.Atoi(os.Args[5])))
	for i := range clients {
		clients[i] = connect(endpoints[i%len(endpoints)], data)
	}
	for i := range paths {
		paths[i] = fmt.Sprint("/go-", i)
	}
	create(clients, paths)
	for {
		var operation string
		var outstanding, warmupMs, durationMs int
		if _, err := fmt.Scanln(&operation, &outstanding, &warmupMs, &durationMs); err != nil {
			return
		}
		check(json.NewEncoder(os.Stdout).Encode(measure(clients, paths, operation, outstanding,
			time.Duration(warmupMs)*time.Millisecond, time.Duration(durationMs)*time.Millisecond)))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[V any](value V, err error) V {
	check(err)
	return value
}

func only[V any](_ V, err error) error { return err }
