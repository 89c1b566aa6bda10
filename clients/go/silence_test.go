package pando

import (
	"testing"
	"time"
)

func TestALimitOnSilenceGrowsToEightTimesItsSize(t *testing.T) {
	var limit silenceLimit
	for _, seconds := range []time.Duration{1, 2, 4, 8, 8} {
		if got := limit.of(time.Second); got != seconds*time.Second {
			t.Fatalf("the limit is %v, and not %d s", got, seconds)
		}
		limit.double()
	}
	if limit.reset(); limit.of(time.Second) != time.Second {
		t.Fatal("the limit has not been reset")
	}
}
