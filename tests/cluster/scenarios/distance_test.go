package scenarios

import (
	"slices"
	"testing"
	"time"
)

// If the servers retry a split vote before the answers can arrive, a failover takes many terms.
func TestKillDistantLeader(t *testing.T) {
	const roundTrip, kills, medianTermsMax = 100 * time.Millisecond, 7, 2
	onThree(t, func(r *run) {
		r.Network.SetRoundTrip(roundTrip)
		r.start()
	}, func(r *run) {
		var terms []int64
		for range kills {
			leader := r.leader()
			before := r.term(leader)
			r.inject("kill -9 of server %d, the leader", leader.ID)
			r.must(leader.Kill())
			r.writes()
			terms = append(terms, r.term(r.leader())-before)
			r.must(leader.Start())
			r.rest(0.5)
		}
		slices.Sort(terms)
		r.say("the failovers took %v terms", terms)
		if median := terms[kills/2]; median > medianTermsMax {
			r.Errorf("the median failover took %d terms, more than %d", median, medianTermsMax)
		}
	})
}
