package scenarios

import "testing"

// TestShort injects the most likely faults into one ensemble. `make test-long/go` runs it.
func TestShort(t *testing.T) {
	underLoad(t, 3, func(r *run) { r.must(r.Start()) }, func(r *run) {
		r.killLeader(1)
		r.killFollowers(1)
		r.pauseLeader(1, 1)
		r.isolateLeader()
		r.muteLeader()
		r.deafenFollower()
		r.rollingRestart()
		r.wipe(r.follower())
	})
}
