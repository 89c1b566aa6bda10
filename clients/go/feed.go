package pando

import (
	"context"
	"io"
	"sync"
)

// Feed is an unbounded queue of items that goroutines wait for.
type Feed[T any] struct {
	mutex sync.Mutex
	items []T
	end   error         // returned after the last item
	more  chan struct{} // closed and replaced when anything changes
}

func newFeed[T any]() *Feed[T] { return &Feed[T]{more: make(chan struct{})} }

// Next returns the next item, and waits for it if necessary. After the last item it returns io.EOF,
// or the error that ended the feed.
func (f *Feed[T]) Next(ctx context.Context) (T, error) {
	var none T
	for {
		f.mutex.Lock()
		if len(f.items) > 0 {
			item := f.items[0]
			f.items[0], f.items = none, f.items[1:]
			f.mutex.Unlock()
			return item, nil
		}
		f.mutex.Unlock()
		if err := f.wait(ctx); err != nil {
			return none, err
		}
	}
}

// wait returns nil once the feed has had an item, or the error that Next would return.
func (f *Feed[T]) wait(ctx context.Context) error {
	for {
		f.mutex.Lock()
		count, end, more := len(f.items), f.end, f.more
		f.mutex.Unlock()
		if count > 0 {
			return nil
		}
		if end != nil {
			return end
		}
		select {
		case <-more:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (f *Feed[T]) drain() []T {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	items := f.items
	f.items = nil
	return items
}

// Len returns the number of items that Next returns without waiting.
func (f *Feed[T]) Len() int {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	return len(f.items)
}

func (f *Feed[T]) put(items ...T) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.end == nil && len(items) > 0 {
		f.items = append(f.items, items...)
		f.notify()
	}
}

// finish ends the feed after the items that it has, with err, or with io.EOF if err is nil.
func (f *Feed[T]) finish(err error) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	if f.end == nil {
		if f.end = err; err == nil {
			f.end = io.EOF
		}
		f.notify()
	}
}

func (f *Feed[T]) notify() {
	close(f.more)
	f.more = make(chan struct{})
}
