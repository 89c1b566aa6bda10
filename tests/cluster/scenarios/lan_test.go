package scenarios

import (
	"testing"
	"time"

	"pando.test/cluster/ensemble"
	pandov1 "pando.test/cluster/gen/pando/v1"
)

func (r *run) startOnLAN() {
	r.must(r.UseLAN())
	r.start()
}

// The servers must replace connections whose packets vanish. The firewalls never let them through
// again.
func TestForgottenConnections(t *testing.T) {
	const tcpGivesUp = 5 * time.Second
	onThree(t, (*run).startOnLAN, func(r *run) {
		r.must(r.LAN.Forget())
		r.inject("the firewalls have forgotten all open connections")
		if r.writes() >= tcpGivesUp {
			r.Errorf("the servers have waited for TCP's timeout of %v", tcpGivesUp)
		}
		for _, member := range r.Members {
			r.must(r.AwaitHealth(member, healthy))
		}
		r.say("all servers are healthy")
	})
}

// The follower hears the leader, but none of its clients can write. It must not claim to be ready.
func TestFollowerCannotDialLeader(t *testing.T) {
	onThree(t, (*run).startOnLAN, func(r *run) {
		leader, follower := r.leader(), r.follower()
		r.inject("a firewall keeps server %d from dialling server %d, the leader", follower.ID, leader.ID)
		r.must(r.LAN.Block(follower.ID, leader.ID, ensemble.PeerPort))
		r.must(follower.AwaitUnready())
		r.say("server %d is not ready", follower.ID)
		r.must(r.AwaitHealth(follower, pandov1.MemberHealth_MEMBER_HEALTH_UNREACHABLE))
		r.staysUnready(3, follower)
		r.writes()
		r.inject("open the firewall")
		r.must(r.LAN.OpenFirewalls())
		r.votes(follower)
	})
}

func TestNarrowLinks(t *testing.T) { writeOverNarrowLinks(t, 8000, 1<<20) }

func TestLargestValues(t *testing.T) { writeOverNarrowLinks(t, 50_000, 16<<20) }

// Each value occupies the link for longer than an election timeout, and must not delay heartbeats.
func writeOverNarrowLinks(t *testing.T, kilobits, bytes int) {
	start := func(r *run) {
		r.SetFlag("max-value-bytes", "16MiB")
		r.startOnLAN()
	}
	onThree(t, start, func(r *run) {
		leader, follower := r.leader(), r.follower()
		before := r.term(leader)
		r.inject("limit all links to %d kbit/s", kilobits)
		r.must(r.LAN.Narrow(kilobits))
		for _, member := range []*ensemble.Member{leader, follower, leader} {
			r.inject("write %d bytes through server %d", bytes, member.ID)
			r.must(r.load.Large(member.ClientAddress(), bytes))
			r.say("it is acknowledged")
		}
		r.inject("that was all")
		r.writes()
		for _, member := range r.Members {
			if now := r.term(member); now != before {
				r.Errorf("server %d went from term %d to %d", member.ID, before, now)
			}
		}
	})
}
