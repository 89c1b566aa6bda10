// Package ensemble runs the servers of one ensemble on loopback, connected by a Network, or on a
// LAN.
package ensemble

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"pando.test/cluster/client"
	pandov1 "pando.test/cluster/gen/pando/v1"
	"pando.test/cluster/network"
	"pando.test/cluster/pandod"
)

// small makes events happen within seconds that are rare with the default sizes: new segments of
// the log, snapshots, and followers that are behind the start of the log.
var small = map[string]string{
	"wal-segment-bytes": "1MiB", "snapshot-wal-bytes": "2MiB", "disk-reserve": "16MiB",
}

// clusterID is the --cluster-id of all members.
const clusterID = "5f3a9c01d27be845"

// Ensemble is an ensemble of servers. Only Endpoints is safe for concurrent use.
type Ensemble struct {
	Network *network.Network
	LAN     *network.LAN // nil without UseLAN
	Members []*Member    // without those that were removed

	folder, binaries string
	pool             *client.Pool
	ports            *pandod.Ports
	lastID           int // the highest so far; a removed member keeps its data directory
	founded          bool

	mutex     sync.Mutex
	endpoints []client.Endpoint
}

// New prepares an ensemble whose data is in `folder`, without starting any server.
func New(folder, binaries string, servers int) (*Ensemble, error) {
	e := &Ensemble{
		Network: network.New(), folder: folder, binaries: binaries,
		pool: client.NewPool(), ports: pandod.NewPorts()}
	for id := 1; id <= servers; id++ {
		member, err := e.newMember(id)
		if err != nil {
			return nil, err
		}
		e.Members = append(e.Members, member)
	}
	e.setInitialCluster()
	e.publish()
	return e, nil
}

func (e *Ensemble) setInitialCluster() {
	var list []string
	for _, member := range e.Members {
		list = append(list, fmt.Sprintf("%d=%s", member.ID, member.PeerAddress()))
	}
	for _, member := range e.Members {
		member.origin = "--initial-cluster=" + strings.Join(list, ",")
	}
}

// UseLAN gives each member a host of its own on a LAN. The cuts of Network then have no effect. It
// requires root. Call it before the members are started for the first time.
func (e *Ensemble) UseLAN() (err error) {
	if e.LAN, err = network.NewLAN(); err != nil {
		return err
	}
	for _, member := range e.Members {
		if member.host, err = e.LAN.AddHost(member.ID); err != nil {
			return err
		}
		member.client.SetHost(member.host)
	}
	e.setInitialCluster()
	return nil
}

// SetFlag sets a flag of all members, from their next start on.
func (e *Ensemble) SetFlag(name, value string) {
	for _, member := range e.Members {
		member.SetFlag(name, value)
	}
}

func (e *Ensemble) newMember(id int) (*Member, error) {
	e.lastID = max(e.lastID, id)
	member := &Member{
		ID:       id,
		DataDir:  filepath.Join(e.folder, fmt.Sprintf("data-%d", id)),
		Log:      filepath.Join(e.folder, fmt.Sprintf("pandod-%d.log", id)),
		ensemble: e,
		flags:    maps.Clone(small),
		binary:   "pandod",
	}
	member.SetFlag("cluster-id", clusterID)
	var err error
	if member.client, err = e.Network.NewFront(id); err != nil {
		return nil, err
	}
	member.peer, err = e.Network.NewFront(id)
	return member, err
}

// Start starts all members at once, and waits until all are ready. At their first start, it founds
// their ensemble as `pando bootstrap` does.
func (e *Ensemble) Start() error {
	for _, member := range e.Members {
		if err := member.Spawn(); err != nil {
			return err
		}
	}
	if !e.founded {
		e.founded = true
		err := e.change("found the ensemble",
			func(ctx context.Context, service pandov1.ClusterServiceClient) error {
				_, err := service.Bootstrap(ctx, &pandov1.BootstrapRequest{})
				return err
			})
		if err != nil {
			return err
		}
	}
	return e.AwaitReady()
}

// AwaitReady waits until all running members are ready.
func (e *Ensemble) AwaitReady() error {
	for _, member := range e.Running() {
		if err := member.AwaitReady(); err != nil {
			return err
		}
	}
	return nil
}

// Running returns the running members, ordered by id.
func (e *Ensemble) Running() []*Member {
	var running []*Member
	for _, member := range e.Members {
		if member.Running() {
			running = append(running, member)
		}
	}
	return running
}

// Member returns the member with this id, or nil.
func (e *Ensemble) Member(id int) *Member {
	for _, member := range e.Members {
		if member.ID == id {
			return member
		}
	}
	return nil
}

// Endpoints returns the client addresses of all members, including those that do not run.
func (e *Ensemble) Endpoints() []client.Endpoint {
	e.mutex.Lock()
	defer e.mutex.Unlock()
	return e.endpoints
}

func (e *Ensemble) publish() {
	var endpoints []client.Endpoint
	for _, member := range e.Members {
		endpoints = append(endpoints, client.Endpoint{Server: member.ID, Address: member.ClientAddress()})
	}
	e.mutex.Lock()
	defer e.mutex.Unlock()
	e.endpoints = endpoints
}

// Close kills all servers.
func (e *Ensemble) Close() error {
	var failed error
	e.Network.Heal()
	for _, member := range e.Running() {
		failed = errors.Join(failed, member.Kill())
	}
	for _, member := range e.Members {
		failed = errors.Join(failed, member.unmountDisk())
		member.client.Close()
		member.peer.Close()
	}
	if e.LAN != nil {
		e.LAN.Close()
	}
	e.pool.Close()
	e.ports.Close()
	return failed
}

// await calls `so` until it returns true or an error. After `timeout`, it fails with a description
// of what it waited for.
func await(timeout time.Duration, what string, so func() (bool, error)) error {
	for deadline := time.Now().Add(timeout); ; time.Sleep(5 * time.Millisecond) {
		done, err := so()
		if done || err != nil {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("not within %v: %s", timeout, what)
		}
	}
}
