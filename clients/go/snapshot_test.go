package pando

import (
	"maps"
	"math/rand/v2"
	"testing"

	pandov1 "pando.test/client/gen/pando/v1"
)

// replay fails unless each change fits the state before it.
func replay(t *testing.T, nodes map[string]*Node, changes []Change) {
	for _, change := range changes {
		if nodes[change.Path] != change.Old {
			t.Fatalf("%+v does not follow %+v", change, nodes[change.Path])
		}
		if nodes[change.Path] = change.New; change.Kind == Deleted {
			delete(nodes, change.Path)
		}
	}
}

func TestSlowListenerGetsMergedChangesWithTheSameEffect(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	tree, seen, slow := newSnapshot(0), map[string]*Node{}, listener{wake: make(chan struct{}, 1)}
	for revision := int64(1); revision <= 5*changesMax; revision++ {
		event := &pandov1.WatchEvent{Revision: revision, Path: "/" + string('a'+random.Int32N(20)),
			Kind: pandov1.EventKind_EVENT_KIND_CREATED, Stat: &pandov1.Stat{CreateRevision: revision}}
		if old := tree.Get(event.Path); old != nil && random.IntN(4) == 0 {
			event.Kind = pandov1.EventKind_EVENT_KIND_DELETED
		} else if old != nil {
			event.Kind = pandov1.EventKind_EVENT_KIND_DATA_CHANGED
			event.Stat = &pandov1.Stat{CreateRevision: old.CreateRevision, Version: old.Version + 1}
		}
		if slow.put(tree.apply(event, nil)); len(slow.changes) > changesMax+1 {
			t.Fatalf("%d changes wait", len(slow.changes))
		}
		if revision%(2*changesMax+changesMax/2) == 0 {
			replay(t, seen, slow.changes)
			slow.changes = nil
			if !maps.Equal(seen, tree.nodes) || len(tree.Children("/")) != len(seen) {
				t.Fatalf("the listener knows %v, and not %v", seen, tree.nodes)
			}
		}
	}
}
