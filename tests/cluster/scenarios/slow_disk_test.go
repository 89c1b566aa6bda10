package scenarios

import (
	"testing"
	"time"

	pandov1 "pando.test/cluster/gen/pando/v1"
)

const (
	healthy  = pandov1.MemberHealth_MEMBER_HEALTH_HEALTHY
	slowDisk = pandov1.MemberHealth_MEMBER_HEALTH_SLOW_DISK
)

// The leader must hand over, although the followers can commit without its disk.
func TestSlowDiskOfLeader(t *testing.T) {
	onThree(t, func(r *run) {
		r.AllowSlowDisks()
		r.SetFlag("stall-timeout", "1m") // the hand-over must not wait for it
		r.start()
	}, func(r *run) {
		leader := r.leader()
		r.inject("each sync of server %d, the leader, takes 4 s", leader.ID)
		r.must(leader.DelaySyncs(4 * time.Second))
		r.must(r.AwaitAnotherLeader(leader))
		r.inject("server %d has taken over", r.leader().ID)
		r.writes()
		r.rest(3)
		if r.leader() == leader {
			r.Errorf("server %d leads again, with its slow disk", leader.ID)
		}
		r.inject("the disk of server %d is fast again", leader.ID)
		r.must(leader.DelaySyncs(0))
		r.votes(leader)
	})
}

// The follower answers heartbeats but stores nothing. Nobody may count it as a spare voter.
func TestHungDiskOfFollower(t *testing.T) {
	onThree(t, func(r *run) {
		r.AllowSlowDisks()
		r.SetFlag("stall-timeout", "3s")
		r.SetFlag("zookeeper-words", "mntr")
		r.start()
	}, func(r *run) {
		follower := r.follower()
		r.must(r.AwaitSyncedFollowers(2))
		r.inject("the disk of server %d hangs", follower.ID)
		r.must(follower.DelaySyncs(time.Hour))
		r.must(r.AwaitSyncedFollowers(1))
		r.say("the leader counts one synced follower")
		r.must(r.AwaitHealth(follower, slowDisk))
		r.must(follower.AwaitUnready())
		r.staysUnready(1, follower)
		r.writes()
		r.inject("the disk of server %d works again", follower.ID)
		r.must(follower.DelaySyncs(0))
		r.must(r.AwaitSyncedFollowers(2))
		r.votes(follower)
	})
}
