package ensemble

import (
	"fmt"
	"path/filepath"
)

// Stranger starts a server of another ensemble with the member's id and peer address. REQUIRES: the
// member does not run until the other server is stopped.
func (m *Member) Stranger() (*Member, error) {
	name := fmt.Sprintf("stranger-%d", m.ID)
	stranger := &Member{
		ID:       m.ID,
		DataDir:  filepath.Join(m.ensemble.folder, name),
		Log:      filepath.Join(m.ensemble.folder, name+".log"),
		ensemble: m.ensemble,
		binary:   m.binary,
	}
	var err error
	// Another client address, because the clients do not check which ensemble answers.
	if stranger.client, err = m.ensemble.Network.NewFront(m.ID); err != nil {
		return nil, err
	}
	// It founds its ensemble at another address. If the members called it while its directory is
	// empty, it would take itself for the member, and repair itself.
	if stranger.peer, err = m.ensemble.Network.NewFront(m.ID); err != nil {
		return nil, err
	}
	if err := stranger.Start(); err != nil {
		return nil, err
	}
	if err := stranger.Stop(); err != nil {
		return nil, err
	}
	stranger.peer.Close()
	stranger.peer = m.peer
	return stranger, stranger.Start()
}
