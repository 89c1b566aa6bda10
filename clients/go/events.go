package pando

import (
	"slices"
	"sync"
	"weak"
)

// events distributes the events of a Session to its feeds.
type events struct {
	mutex sync.Mutex
	last  Event
	ended bool
	err   error
	feeds []weak.Pointer[Feed[Event]] // weak: callers need not close them
}

// feed returns a feed that begins with the last event.
func (e *events) feed() *Feed[Event] {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	feed := newFeed[Event]()
	feed.put(e.last)
	if e.ended {
		feed.finish(e.err)
		return feed
	}
	unused := func(feed weak.Pointer[Feed[Event]]) bool { return feed.Value() == nil }
	e.feeds = append(slices.DeleteFunc(e.feeds, unused), weak.Make(feed))
	return feed
}

func (e *events) emit(event Event) {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.last, e.ended = event, false
	for _, feed := range e.feeds {
		if feed := feed.Value(); feed != nil {
			feed.put(event)
		}
	}
}

// finish ends the feeds, and those that are made before the next event.
func (e *events) finish(err error) {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	if e.ended {
		return
	}
	for _, feed := range e.feeds {
		if feed := feed.Value(); feed != nil {
			feed.finish(err)
		}
	}
	e.ended, e.err, e.feeds = true, err, nil
}
