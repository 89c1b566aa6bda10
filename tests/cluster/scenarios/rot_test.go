package scenarios

import (
	"testing"

	"pando.test/cluster/ensemble"
)

// startKeepingLogs starts servers that take no snapshot during the run, and so keep their logs.
func (r *run) startKeepingLogs() {
	r.SetFlag("snapshot-wal-bytes", "1GiB")
	r.start()
}

func TestRotInTree(t *testing.T) {
	onThree(t, (*run).start, func(r *run) {
		victim := r.followerWithTable()
		r.must(victim.Stop())
		r.flip(r.table(victim))
		r.isDamaged(victim)
		r.returns(victim)
		r.isIntact(victim)
	})
}

// The damaged batch has acknowledged entries that the tree on the disk lacks.
func TestRotInNeededLog(t *testing.T) {
	onThree(t, func(r *run) {
		r.SetFlag("store-interval", "1m")
		r.startKeepingLogs()
	}, func(r *run) {
		victim := r.leader()
		r.inject("kill -9 of server %d, the leader", victim.ID)
		r.must(victim.Kill())
		batches := r.batches(victim)
		r.flip(batches[len(batches)-10])
		r.isDamaged(victim)
		r.returns(victim)
		r.isIntact(victim)
	})
}

// A majority has damage, so there is no repair from other servers. But their trees do not need the
// damaged segment any more.
func TestRotInAppliedLogOfMajority(t *testing.T) {
	onThree(t, (*run).startKeepingLogs, func(r *run) {
		r.must(r.load.Bulk(64, 64<<10)) // several segments
		r.rest(1)
		victims := r.others(r.follower())
		for _, victim := range victims {
			r.inject("SIGTERM of server %d", victim.ID)
			r.must(victim.Stop())
		}
		for _, victim := range victims {
			r.flip(r.batches(victim)[10])
		}
		r.returns(victims...)
	})
}

// Nothing reads the table of a running server except the scrub.
func TestRotWhileRunning(t *testing.T) {
	onThree(t, func(r *run) {
		r.SetFlag("scrub-interval", "1s")
		r.start()
	}, func(r *run) {
		victim := r.followerWithTable()
		table := r.table(victim)
		r.flip(table)
		r.must(table.AwaitGone())
		r.say("the damaged table is gone")
		r.votes(victim)
		r.isIntact(victim)
	})
}

// followerWithTable restarts a follower, which makes LevelDB write a table.
func (r *run) followerWithTable() *ensemble.Member {
	follower := r.follower()
	r.inject("SIGTERM of server %d, and start", follower.ID)
	r.must(follower.Stop())
	r.must(follower.Start())
	return follower
}

func (r *run) table(member *ensemble.Member) ensemble.Spot {
	r.Helper()
	table, err := member.TreeTable()
	r.must(err)
	return table
}

func (r *run) batches(member *ensemble.Member) []ensemble.Spot {
	r.Helper()
	batches, err := member.LogBatches()
	r.must(err)
	if len(batches) <= 10 {
		r.Fatalf("the log of server %d has only %d batches", member.ID, len(batches))
	}
	return batches
}

func (r *run) flip(spot ensemble.Spot) {
	r.Helper()
	r.inject("flip a bit in %v", spot)
	r.must(spot.Flip())
}

func (r *run) isDamaged(member *ensemble.Member) {
	r.Helper()
	if member.Check() == nil {
		r.Fatalf("pandod --check finds no damage in the data of server %d", member.ID)
	}
}

// isIntact stops a member to check its data directory, and starts it again.
func (r *run) isIntact(member *ensemble.Member) {
	r.Helper()
	r.inject("SIGTERM of server %d, check of its data, and start", member.ID)
	r.must(member.Stop())
	r.must(member.Check())
	r.must(member.Start())
}
