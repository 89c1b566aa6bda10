package scenarios

import (
	"os"
	"path/filepath"
	"testing"

	"pando.test/cluster/ensemble"
)

func (r *run) startOnLoopDisks() {
	r.must(r.MountLoopDisks())
	// A power cut is no damage. A repair from the other servers would hide a missing sync.
	r.SetFlag("self-repair", "off")
	r.start()
}

// The other scenarios of this file prove nothing unless a power cut loses data.
func TestPowerCutLosesWhatIsNotSynced(t *testing.T) {
	r := prepare(t, 1)
	r.startOnLoopDisks()
	member := r.Members[0]
	path := filepath.Join(filepath.Dir(member.DataDir), "witness")
	file, err := os.Create(path)
	r.must(err)
	_, err = file.WriteString("synced")
	r.must(err)
	r.must(file.Sync())
	_, err = file.WriteString(", and not synced")
	r.must(err)
	r.must(file.Close())
	r.must(ensemble.CutPower(member))
	left, err := os.ReadFile(path)
	r.must(err)
	if string(left) != "synced" {
		r.Errorf("after the power cut, the file contains %q", left)
	}
}

func TestPowerCutOfOne(t *testing.T) {
	onThree(t, (*run).startOnLoopDisks, func(r *run) {
		for _, choose := range []func() *ensemble.Member{r.leader, r.follower, r.leader} {
			victim := choose()
			r.inject("cut the power of server %d", victim.ID)
			r.must(ensemble.CutPower(victim))
			r.writes()
			r.inject("start server %d", victim.ID)
			r.must(victim.Start())
			r.rest(0.5 + r.random.Float64())
		}
	})
}

func TestPowerCutOfAll(t *testing.T) {
	onThree(t, (*run).startOnLoopDisks, func(r *run) {
		for range 4 {
			r.inject("cut the power of all")
			r.must(ensemble.CutPower(r.Members...))
			r.inject("start all")
			r.start()
			r.writes()
			r.rest(0.5 + r.random.Float64())
		}
	})
}
