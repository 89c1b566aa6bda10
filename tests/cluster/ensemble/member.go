package ensemble

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"pando.test/cluster/network"
	"pando.test/cluster/pandod"
)

const (
	readyTimeout = 60 * time.Second
	// A server must end this soon after SIGTERM.
	stopTimeout = 10 * time.Second
)

// PeerPort is the peer port of every member on a LAN.
const PeerPort = 7401

// Member is one server of an ensemble. Its data directory and its two addresses stay the same when
// its process is restarted.
type Member struct {
	ID      int
	DataDir string
	Log     string

	ensemble        *Ensemble
	client, peer    *network.Front
	origin          string             // --initial-cluster or --join with its value, or empty
	flags           map[string]string  // additional flags, by name
	environment     []string           // additional variables
	binary          string             // file name
	disk            string             // mount point of its own disk, or empty
	host            *network.Namespace // nil on loopback
	process         *pandod.Process
	http, zookeeper string // where the process listens
}

// ClientAddress returns its address for clients.
func (m *Member) ClientAddress() string { return m.client.Address() }

// PeerAddress returns its address for other members.
func (m *Member) PeerAddress() string {
	if m.host != nil {
		return m.onLAN(PeerPort)
	}
	return m.peer.Address()
}

func (m *Member) onLAN(port int) string { return fmt.Sprintf("%s:%d", network.IP(m.ID), port) }

// listenAddresses returns addresses for its client, peer, HTTP and ZooKeeper ports.
func (m *Member) listenAddresses() ([]string, error) {
	if m.host != nil {
		return []string{m.onLAN(7400), m.onLAN(PeerPort), m.onLAN(7402), m.onLAN(7403)}, nil
	}
	return m.ensemble.ports.Free(4)
}

// SetFlag sets a flag, whose name is given without dashes, from its next start on.
func (m *Member) SetFlag(name, value string) { m.flags[name] = value }

// Running reports whether its process exists. The process may be paused.
func (m *Member) Running() bool { return m.process != nil && m.process.Running() }

// Spawn starts the process without waiting until it is ready.
func (m *Member) Spawn(more ...string) error {
	listen, err := m.listenAddresses()
	if err != nil {
		return err
	}
	client, peer := listen[0], listen[1]
	m.http, m.zookeeper = listen[2], listen[3]
	values := map[string]string{
		"id": strconv.Itoa(m.ID), "data-dir": m.DataDir,
		"listen-client": client, "advertise-client": m.ClientAddress(),
		"listen-peer": peer, "advertise-peer": m.PeerAddress(),
		"listen-http": m.http, "listen-zookeeper": m.zookeeper,
	}
	if m.host != nil { // The tests administer it from another network namespace.
		values["admin-identity"] = "world:anyone"
	}
	maps.Copy(values, m.flags)
	var flags []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		flags = append(flags, "--"+name+"="+values[name])
	}
	if m.origin != "" {
		flags = append(flags, m.origin)
	}
	err = m.host.Do(func() (err error) {
		m.process, err = pandod.Start(filepath.Join(m.ensemble.binaries, m.binary), m.Log,
			m.environment, append(flags, more...)...)
		return err
	})
	if err != nil {
		return err
	}
	m.ensemble.Network.SetProcess(m.ID, m.process.PID())
	m.client.SetTarget(client)
	m.peer.SetTarget(peer)
	return nil
}

// Start starts the process and waits until it is ready.
func (m *Member) Start(more ...string) error {
	if err := m.Spawn(more...); err != nil {
		return err
	}
	return m.AwaitReady()
}

// Ready reports whether it is ready to serve clients.
func (m *Member) Ready() bool {
	status, _ := m.Readiness()
	return status == http.StatusOK
}

// Readiness returns the status and the text of /readyz. The status is 0 if there is no answer.
func (m *Member) Readiness() (int, string) {
	if !m.Running() {
		return 0, "it does not run"
	}
	client := http.Client{Timeout: time.Second, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
			return m.host.Dial(address)
		},
	}}
	response, err := client.Get("http://" + m.http + "/readyz")
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}

func (m *Member) AwaitReady() error {
	return await(readyTimeout, fmt.Sprintf("server %d is ready", m.ID), func() (bool, error) {
		if !m.process.Running() {
			return false, fmt.Errorf("server %d ended; see %s", m.ID, m.Log)
		}
		return m.Ready(), nil
	})
}

// Kill sends SIGKILL, and waits for the end of the process.
func (m *Member) Kill() error {
	m.down()
	return m.process.Kill()
}

// Stop sends SIGTERM. It fails unless the process ends in time, with exit status 0.
func (m *Member) Stop() error {
	if err := m.process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	status, err := m.process.Wait(stopTimeout)
	m.down()
	if err == nil && status != 0 {
		err = fmt.Errorf("server %d: exit status %d after SIGTERM; see %s", m.ID, status, m.Log)
	}
	return err
}

// Ended waits until the process ends by itself, and returns its exit status.
func (m *Member) Ended(timeout time.Duration) (int, error) {
	status, err := m.process.Wait(timeout)
	if err == nil {
		m.down()
	}
	return status, err
}

func (m *Member) down() {
	m.client.SetTarget("")
	m.peer.SetTarget("")
	m.ensemble.Network.SetProcess(m.ID, 0)
}

// Upgrade makes the next start use the next version of pandod. Downgrade reverts that.
func (m *Member) Upgrade()   { m.binary = "pandod_next" }
func (m *Member) Downgrade() { m.binary = "pandod" }

// Pause sends SIGSTOP. The connections of the process stay open.
func (m *Member) Pause() error { return m.process.Signal(syscall.SIGSTOP) }

// Resume sends SIGCONT.
func (m *Member) Resume() error { return m.process.Signal(syscall.SIGCONT) }

// Wipe deletes its data. REQUIRES: it does not run.
func (m *Member) Wipe() error {
	// An empty server follows only an ensemble that a server at one of its listed addresses
	// vouches for. After moves and replacements, none of them may be left.
	isListed := func(other *Member) bool {
		return other != m && strings.Contains(m.origin+",", other.PeerAddress()+",")
	}
	if !slices.ContainsFunc(m.ensemble.Members, isListed) {
		m.origin = m.ensemble.joinFlag()
	}
	return os.RemoveAll(m.DataDir)
}

// Move gives it another peer address, from its next start on. That start is without
// --initial-cluster or --join, which would contain the old address.
func (m *Member) Move() error {
	peer, err := m.ensemble.Network.NewFront(m.ID)
	if err != nil {
		return err
	}
	m.peer.Close()
	m.peer, m.origin = peer, ""
	return nil
}

// Logged reports whether its log matches a regular expression.
func (m *Member) Logged(pattern string) (bool, error) {
	expression, err := regexp.Compile(pattern)
	if err != nil {
		return false, err
	}
	log, err := os.ReadFile(m.Log)
	return expression.Match(log), err
}
