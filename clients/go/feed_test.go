package pando

import (
	"runtime"
	"testing"
)

func TestSessionForgetsUnusedFeeds(t *testing.T) {
	var s events
	used := s.feed()
	for range 100 {
		s.feed()
	}
	runtime.GC()
	s.feed()
	s.emit(Suspended)
	if len(s.feeds) > 10 { // the last ones may still be on the stack
		t.Fatalf("the session keeps %d feeds", len(s.feeds))
	}
	if used.Len() != 2 {
		t.Fatalf("the feed in use has %d events, and not 2", used.Len())
	}
}
