package ensemble

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// AllowSlowDisks starts all members with the library that DelaySyncs needs. A frozen file system
// would need no library, but its server could not be killed if the test ended before the thaw.
func (e *Ensemble) AllowSlowDisks() {
	for _, member := range e.Members {
		member.environment = []string{
			"LD_PRELOAD=" + filepath.Join(e.binaries, "libcluster_faults.so"),
			"FAULT_SYNC_FILE=" + member.delayFile(),
		}
	}
}

// DelaySyncs makes each sync of the member's log take this much longer, including one that is
// waiting. REQUIRES: AllowSlowDisks.
func (m *Member) DelaySyncs(delay time.Duration) error {
	// A sync that found the file empty would end early, so the file is replaced in one step.
	next := m.delayFile() + ".new"
	setting := fmt.Appendf(nil, "pando-disk %d", delay.Milliseconds())
	if err := os.WriteFile(next, setting, 0o644); err != nil {
		return err
	}
	return os.Rename(next, m.delayFile())
}

func (m *Member) delayFile() string {
	return filepath.Join(m.ensemble.folder, fmt.Sprintf("sync-delay-%d", m.ID))
}
