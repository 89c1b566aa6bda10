package ensemble

import (
	"fmt"
	"maps"
)

// Twin starts a second process with the member's id and an empty directory, while the member runs.
// It listens at other addresses. If it is an `exact` twin, it has the member's other flags and so
// advertises the member's peer address. Otherwise it advertises its own, and asks to join.
func (m *Member) Twin(exact bool) (*Member, error) {
	// Its files and proxies go by a number of its own.
	twin, err := m.ensemble.newMember(m.ensemble.lastID + 1)
	if err != nil {
		return nil, err
	}
	twin.flags = maps.Clone(m.flags)
	twin.SetFlag("id", fmt.Sprint(m.ID))
	twin.origin = m.ensemble.joinFlag()
	if exact {
		twin.SetFlag("advertise-peer", m.PeerAddress())
		twin.origin = m.origin
	}
	return twin, twin.Spawn()
}
