package scenarios

import (
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"pando.test/cluster/client"
	"pando.test/cluster/ensemble"
	"pando.test/cluster/history"
)

func TestWipedFollower(t *testing.T) {
	onThree(t, (*run).start, func(r *run) { r.wipe(r.follower()) })
}

func TestWipedLeader(t *testing.T) {
	onThree(t, (*run).start, func(r *run) { r.wipe(r.leader()) })
}

func TestWipedTwoOfFive(t *testing.T) {
	underLoad(t, 5, (*run).start, func(r *run) { r.wipe(r.leader(), r.follower()) })
}

func TestRolledBack(t *testing.T) { onThree(t, (*run).start, (*run).rollBack) }

// wipe deletes the data of members at once, and starts them with their old flags.
func (r *run) wipe(victims ...*ensemble.Member) {
	for _, victim := range victims {
		r.inject("kill -9 of server %d, and its disk is wiped", victim.ID)
		r.must(victim.Kill())
		r.must(victim.Wipe())
	}
	r.returns(victims...)
}

// rollBack starts a member on an old copy of its data, which lacks entries that it has
// acknowledged.
func (r *run) rollBack() {
	victim := r.follower()
	r.inject("SIGTERM of server %d, and its data is copied", victim.ID)
	r.must(victim.Stop())
	r.must(victim.CopyData())
	r.returns(victim)
	before, err := r.Row(victim.ID)
	r.must(err)
	r.inject("kill -9 of server %d, and the copy is put back", victim.ID)
	r.must(victim.Kill())
	r.must(victim.RollBack())
	r.returns(victim)
	after, err := r.Row(victim.ID)
	r.must(err)
	if after.GetStorageId() == before.GetStorageId() {
		r.Errorf("server %d votes with the old copy of its data", victim.ID)
	}
}

// returns starts members with their old flags. They must become voters without any help.
func (r *run) returns(members ...*ensemble.Member) {
	r.Helper()
	for _, member := range members {
		r.inject("start server %d", member.ID)
		r.must(member.Spawn())
	}
	r.votes(members...)
}

// votes waits until the members are healthy voters, and proves that they count: it kills so many
// others that writes need all of them.
func (r *run) votes(members ...*ensemble.Member) {
	r.Helper()
	for _, member := range members {
		r.must(r.AwaitVoter(member))
		r.must(r.AwaitHealth(member, healthy))
		r.say("server %d is a healthy voter after %.3f s", member.ID, (r.clock.Now() - r.last).Seconds())
	}
	r.withoutAsManyAsMayFailBut(members...)
}

// staysUnready checks that the members run for this long, and answer that they are not ready.
func (r *run) staysUnready(seconds float64, members ...*ensemble.Member) {
	r.Helper()
	for began := time.Now(); time.Since(began).Seconds() < seconds; r.rest(0.05) {
		for _, member := range members {
			if status, text := member.Readiness(); status != http.StatusServiceUnavailable {
				r.Fatalf("/readyz of server %d: status %d: %s", member.ID, status, text)
			}
		}
	}
}

// Two of three servers start with empty directories, as when their volumes were not mounted. The
// third may lack acknowledged writes, so all must wait until the data is back.
func TestWipedMajority(t *testing.T) {
	onThree(t, (*run).start, func(r *run) {
		survivor := r.Members[r.random.IntN(len(r.Members))]
		victims := r.others(survivor)
		for _, victim := range victims {
			r.inject("kill -9 of server %d", victim.ID)
			r.must(victim.Kill())
		}
		for _, victim := range victims {
			r.must(victim.CopyData())
			r.must(victim.Wipe())
			r.inject("start server %d on an empty disk", victim.ID)
			r.must(victim.Spawn())
		}
		r.stalls("with a majority wiped")
		r.staysUnready(2, r.Members...)
		for _, victim := range victims {
			_, why := victim.Readiness()
			r.say("server %d waits: %s", victim.ID, why)
			err := victim.ReadLocally(history.Root)
			if failure := client.Failed(err); err == nil || failure.Decided() {
				r.Errorf("server %d has no data, and answers a read: %v", victim.ID, failure)
			}
		}
		for _, victim := range victims {
			r.inject("kill -9 of server %d, and its data is put back", victim.ID)
			r.must(victim.Kill())
			r.must(victim.RollBack())
		}
		r.returns(victims...)
	})
}

// A second process has the id of a live member and an empty directory. It must displace nobody.
func TestTwin(t *testing.T) {
	onThree(t, (*run).start, func(r *run) {
		for _, exact := range []bool{true, false} {
			r.meetTwins(exact, r.leader(), r.follower())
		}
	})
}

func (r *run) meetTwins(exact bool, members ...*ensemble.Member) {
	var twins []*ensemble.Member
	var rows []proto.Message
	for _, member := range members {
		row, err := r.Row(member.ID)
		r.must(err)
		r.inject("start a second server %d (with the same peer address: %v)", member.ID, exact)
		twin, err := member.Twin(exact)
		r.must(err)
		r.Cleanup(func() { r.must(twin.Kill()) })
		r.must(twin.AwaitUnready())
		twins, rows = append(twins, twin), append(rows, row)
	}
	r.staysUnready(4, twins...)
	for i, member := range members {
		row, err := r.Row(member.ID)
		r.must(err)
		if !proto.Equal(row, rows[i]) {
			r.Errorf("server %d was {%v}, and is now {%v}", member.ID, rows[i], row)
		}
		r.must(r.AwaitHealth(member, healthy))
		r.must(twins[i].Kill())
	}
	r.writes()
}
