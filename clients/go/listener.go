package pando

import (
	"context"
	"log/slog"
	"runtime/debug"
	"sync"
)

// With more changes waiting for a listener, those of each node are merged.
const changesMax = 10_000

// listener calls a function for each change, on a goroutine of its own.
type listener struct {
	call func(Change)
	log  *asyncLog
	wake chan struct{}

	mutex   sync.Mutex
	changes []Change
	merged  int // how many changes the last merge has left
}

func (l *listener) put(changes []Change) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	waited := len(l.changes)
	l.changes = append(l.changes, changes...)
	if waited > max(changesMax, 2*l.merged) {
		l.changes = merge(l.changes)
		l.merged = len(l.changes)
	}
	signal(l.wake)
}

func (l *listener) run(ctx context.Context) {
	for {
		select {
		case <-l.wake:
		case <-ctx.Done():
			return
		}
		l.mutex.Lock()
		changes := l.changes
		l.changes, l.merged = nil, 0
		l.mutex.Unlock()
		for _, change := range changes {
			if ctx.Err() == nil {
				l.tell(change)
			}
		}
	}
}

func (l *listener) tell(change Change) {
	defer func() {
		if value := recover(); value != nil {
			l.log.write(slog.LevelError, "a listener of a cache has panicked", "path", change.Path,
				"panic", value, "stack", string(debug.Stack()))
		}
	}()
	l.call(change)
}

// merge returns the fewest changes with the same effect.
func merge(changes []Change) []Change {
	before, after, seen := map[string]*Node{}, map[string]*Node{}, map[string]bool{}
	for _, change := range changes {
		if !seen[change.Path] && change.Old != nil {
			before[change.Path] = change.Old
		}
		seen[change.Path] = true
		if after[change.Path] = change.New; change.New == nil {
			delete(after, change.Path)
		}
	}
	return differences(before, after)
}
