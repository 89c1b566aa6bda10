package scenarios

import (
	"slices"
	"testing"
	"time"

	"pando.test/cluster/ensemble"
)

func TestReplacedMember(t *testing.T) {
	onBoth(t, func(r *run) { r.replace(r.follower()) })
}

func TestReplacedLeader(t *testing.T) {
	onBoth(t, func(r *run) { r.replace(r.leader()) })
}

func TestMovedMember(t *testing.T) {
	onBoth(t, func(r *run) { r.move(r.follower()) })
}

func TestReplacedAfterMove(t *testing.T) {
	onBoth(t, func(r *run) {
		member := r.follower()
		r.move(member)
		r.replace(member)
	})
}

// A participant is added before it runs. It must not count for the majority until it has caught up.
func TestParticipantAddedEarly(t *testing.T) {
	onThree(t, (*run).start, func(r *run) {
		added, err := r.NewJoiner()
		r.must(err)
		r.inject("add server %d, which does not run, as a participant", added.ID)
		r.must(r.Add(added, true))
		// Two of four voters would be no majority. The next leader must know of the wish for a vote.
		r.killLeader(1)
		r.inject("start server %d", added.ID)
		r.must(added.Spawn())
		r.votes(added)
	})
}

func TestJoinAsVoter(t *testing.T) {
	onThree(t, (*run).start, func(r *run) {
		joined, err := r.NewJoiner()
		r.must(err)
		r.inject("server %d joins as a voter", joined.ID)
		r.must(r.Add(joined, false))
		r.must(joined.Spawn("--join-as=voter"))
		r.votes(joined)
	})
}

// replace wipes the disk of a member that does not repair itself. The member must be refused when
// it returns with its old id, and its vote must not count. Then a new server with a new id takes
// its place.
func (r *run) replace(victim *ensemble.Member) {
	r.inject("kill -9 of server %d, and its disk is wiped", victim.ID)
	r.must(victim.Kill())
	r.must(victim.Wipe())
	r.writes()
	r.inject("start server %d on the empty disk", victim.ID)
	r.must(victim.Spawn("--self-repair=off"))
	r.awaitLog(victim, "the data of (this one|server [0-9]+) is gone")
	r.writes()
	r.withoutMajorityBut(victim)
	if victim.Ready() {
		r.Errorf("server %d lost its data, and serves", victim.ID)
	}
	if victim.Running() {
		r.must(victim.Kill())
	}
	r.inject("remove server %d", victim.ID)
	r.must(r.Remove(victim.ID))
	r.writes()
	joined, err := r.Join()
	r.must(err)
	r.must(joined.AwaitReady())
	r.inject("server %d has joined", joined.ID)
	r.must(r.Promote(joined.ID))
	r.inject("server %d is promoted", joined.ID)
	r.writes()
	r.withoutAsManyAsMayFailBut(joined)
}

// withoutMajorityBut kills members until the others are a majority only together with the wiped
// one. No write may be acknowledged then.
func (r *run) withoutMajorityBut(wiped *ensemble.Member) {
	killed := r.killBut(wiped)
	r.stalls("without a majority of disks")
	for _, member := range killed {
		r.inject("start server %d", member.ID)
		r.must(member.Spawn())
	}
	r.writes()
}

// withoutAsManyAsMayFailBut kills members until only a bare majority is left, which includes
// `counts`. Writes must continue, which proves that `counts` takes part.
func (r *run) withoutAsManyAsMayFailBut(counts ...*ensemble.Member) {
	killed := r.killBut(counts...)
	r.writes()
	r.rest(1)
	for _, member := range killed {
		r.inject("start server %d", member.ID)
		r.must(member.Start())
	}
}

// move restarts a member with another peer address. The others must learn the address from it.
func (r *run) move(member *ensemble.Member) {
	r.inject("SIGTERM of server %d, at %s", member.ID, member.PeerAddress())
	r.must(member.Stop())
	r.must(member.Move())
	r.inject("start server %d, at %s", member.ID, member.PeerAddress())
	r.must(member.Start())
	r.writes()
	r.must(r.AwaitAddress(member))
	r.withoutAsManyAsMayFailBut(member)
}

// killBut kills the largest possible minority, without `spared`. It returns the killed members.
func (r *run) killBut(spared ...*ensemble.Member) []*ensemble.Member {
	killed := slices.DeleteFunc(r.Running(), func(member *ensemble.Member) bool {
		return slices.Contains(spared, member)
	})[:(len(r.Members)-1)/2]
	for _, member := range killed {
		r.inject("kill -9 of server %d: server %d makes the majority", member.ID, spared[0].ID)
		r.must(member.Kill())
	}
	return killed
}

// awaitLog waits until a server's log matches a regular expression.
func (r *run) awaitLog(member *ensemble.Member, pattern string) {
	r.Helper()
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		found, err := member.Logged(pattern)
		r.must(err)
		if found {
			return
		}
		if time.Now().After(deadline) {
			r.Fatalf("the log of server %d does not say %q", member.ID, pattern)
		}
	}
}
