// Drives the Go package with the commands of ../../README.md.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	pando "pando.test/client"
	pandov1 "pando.test/client/gen/pando/v1"
)

// objects has the sessions, locks and caches, by the id of the command that made them.
var objects sync.Map

func object[T any](id string) *T {
	found, _ := objects.Load(id)
	typed, _ := found.(*T)
	return typed
}

func say(call, kind string, words ...string) {
	fmt.Println(call, kind, strings.ReplaceAll(strings.Join(words, " "), "\n", " "))
}

func tokenOf(leader *pandov1.ElectionLeader) []string {
	if leader == nil {
		return nil
	}
	return []string{fmt.Sprint(leader.FencingToken)}
}

func acquire(ctx context.Context, session *pando.Session, call, command, path string) (
	*pando.Lock, error) {
	if command == "lock" {
		return session.Lock(ctx, path, pando.LockOptions{Data: []byte(call)})
	}
	leadership, err := session.Campaign(ctx, path, []byte(call))
	if err != nil {
		return nil, err
	}
	return leadership.Lock, nil
}

func run(call, command, target, path, argument string) ([]string, error) {
	ctx := context.Background()
	session := object[pando.Session](target)
	number, _ := strconv.ParseInt(argument, 10, 64)
	switch command {
	case "connect":
		session, err := pando.Connect(ctx, pando.Options{Endpoints: strings.Split(target, ",")})
		objects.Store(call, session)
		return nil, err
	case "put":
		_, err := session.Put(ctx, path, []byte(call))
		return nil, err
	case "get":
		node, err := session.GetNode(ctx, path)
		if err != nil {
			return nil, err
		}
		return []string{string(node.Data)}, nil
	case "take":
		response, err := session.Txn().Then(pando.OpGet(path), pando.OpDelete(path)).Commit(ctx)
		if err != nil {
			return nil, err
		}
		return []string{string(response.Results[0].GetGet().GetData())}, nil
	case "list":
		return session.ChildNames(ctx, path)
	case "leader":
		leader, err := session.Leader(ctx, path)
		return tokenOf(leader), err
	case "lock", "campaign":
		if number > 0 {
			limited, cancel := context.WithTimeout(ctx, time.Duration(number)*time.Millisecond)
			defer cancel()
			ctx = limited
		}
		lock, err := acquire(ctx, session, call, command, path)
		if err != nil {
			return nil, err
		}
		objects.Store(call, lock)
		return []string{fmt.Sprint(lock.FencingToken())}, nil
	case "guarded":
		guard := object[pando.Lock](argument).Guard()
		_, err := session.Txn().If(guard).Then(pando.OpSet(path, []byte(call))).Commit(ctx)
		return nil, err
	case "held":
		return []string{fmt.Sprint(object[pando.Lock](target).Held())}, nil
	case "release":
		return nil, object[pando.Lock](target).Release(ctx)
	case "cache":
		cache, err := session.Cache(ctx, path)
		objects.Store(call, cache)
		return nil, err
	case "snapshot":
		cache := object[pando.TreeCache](target)
		stale, snapshot := cache.Stale(), cache.Snapshot()
		words := []string{fmt.Sprint(stale), fmt.Sprint(snapshot.Revision())}
		for node := range snapshot.All() {
			words = append(words, node.Path+"="+string(node.Data))
		}
		return words, nil
	case "watch":
		watch, err := session.Watch(ctx, &pandov1.WatchRequest{
			Targets: []*pandov1.WatchTarget{pando.WatchSubtree(path)}, StartRevision: number})
		for err == nil {
			var event *pandov1.WatchEvent
			if event, err = watch.Next(ctx); err == nil {
				say(call, "event", fmt.Sprint(event.Revision), event.Path+"="+string(event.Data))
			}
		}
		return nil, err
	case "observe":
		for leader, err := range session.Observe(ctx, path) {
			if err != nil {
				return nil, err
			}
			say(call, "event", tokenOf(leader)...)
		}
		return nil, nil
	}
	return nil, fmt.Errorf("there is no command %s", command)
}

func answer(words []string) {
	results, err := run(words[0], words[1], words[2], words[3], words[4])
	if err == nil {
		say(words[0], "ok", results...)
	} else if failure, ok := errors.AsType[*pando.Error](err); ok {
		say(words[0], "error", string(failure.Reason), fmt.Sprint(failure.MaybeApplied()), err.Error())
	} else {
		say(words[0], "error", "EXCEPTION", "true", err.Error())
	}
}

func main() {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		go answer(append(strings.Fields(lines.Text()), "", ""))
	}
}
