package scenarios

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"testing"
	"time"

	"pando.test/cluster/ensemble"
)

var runsVersion = regexp.MustCompile(`the ensemble runs version (\d+) `)

func TestMixedVersions(t *testing.T) { onBoth(t, (*run).upgrade) }

// upgrade restarts one server after another with the next version. The state machine must switch to
// the next version once the upgrade is declared final, and not before. After that, the old binary
// must end with an error that names the versions.
func (r *run) upgrade() {
	members := r.Running()
	old := r.machineVersion(members[0])
	raised := fmt.Sprintf("the ensemble runs version %d ", old+1)
	for _, member := range members {
		r.inject("SIGTERM of server %d, and start of the next version", member.ID)
		r.must(member.Stop())
		member.Upgrade()
		r.must(member.Start())
		r.writes()
		r.rest(0.5)
		r.notRaised(members, raised)
	}
	r.must(r.FinalizeUpgrade())
	for _, member := range members {
		r.awaitLog(member, raised)
	}
	r.writes()

	victim := r.follower()
	r.inject("kill -9 of server %d, and start of the old version", victim.ID)
	r.must(victim.Kill())
	victim.Downgrade()
	r.must(victim.Spawn())
	status, err := victim.Ended(20 * time.Second)
	r.must(err)
	if status == 0 {
		r.Errorf("server %d of the old version ended with exit status 0", victim.ID)
	}
	r.awaitLog(victim, fmt.Sprintf("version %d.*supports.* up to %d", old+1, old))
	r.writes()
	victim.Upgrade()
	r.must(victim.Start())
	r.writes()
}

// machineVersion returns the version of the state machine that a new ensemble has chosen.
func (r *run) machineVersion(member *ensemble.Member) int {
	r.awaitLog(member, runsVersion.String())
	log, err := os.ReadFile(member.Log)
	r.must(err)
	version, err := strconv.Atoi(string(runsVersion.FindSubmatch(log)[1]))
	r.must(err)
	return version
}

func (r *run) notRaised(members []*ensemble.Member, raised string) {
	r.Helper()
	for _, member := range members {
		found, err := member.Logged(raised)
		r.must(err)
		if found {
			r.Errorf("server %d: %s, and the upgrade is not final", member.ID, raised)
		}
	}
}
