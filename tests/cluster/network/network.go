// Package network connects servers through TCP proxies (Front), and can cut any direction between
// two of them. A LAN connects them through the kernel instead, for faults that act on packets.
//
// As with a real network failure under TCP, a cut loses nothing: data and the ends of connections
// are delayed, and arrive when the cut is healed, unless the connection was closed before.
package network

import (
	"net"
	"sync"
	"time"
)

// Outside stands for all processes that are not members, such as clients. It is never cut off.
const Outside = 0

type direction struct{ from, to int }

// Network knows the processes of the members and the cuts between them. Safe for concurrent use.
type Network struct {
	mutex   sync.Mutex
	changed *sync.Cond
	cut     map[direction]bool
	members map[int]int       // ids of the running members, by pid
	open    map[net.Conn]bool // connections between members
	delay   time.Duration     // of each direction between members
}

func New() *Network {
	n := &Network{
		cut: map[direction]bool{}, members: map[int]int{}, open: map[net.Conn]bool{}}
	n.changed = sync.NewCond(&n.mutex)
	return n
}

// Cut stops all data from `from` to `to`, on connections of either side.
func (n *Network) Cut(from, to int) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.cut[direction{from, to}] = true
}

// Heal ends all cuts.
func (n *Network) Heal() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	clear(n.cut)
	n.changed.Broadcast()
}

// SetRoundTrip sets the round-trip time of new connections between members.
func (n *Network) SetRoundTrip(roundTrip time.Duration) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.delay = roundTrip / 2
}

func (n *Network) delayOf(way direction) time.Duration {
	if way.from == Outside || way.to == Outside {
		return 0
	}
	n.mutex.Lock()
	defer n.mutex.Unlock()
	return n.delay
}

// Break breaks all connections between members.
func (n *Network) Break() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for connection := range n.open {
		connection.Close()
	}
}

// keep registers a connection between members for Break, until the returned function is called.
func (n *Network) keep(connection net.Conn) func() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.open[connection] = true
	return func() {
		n.mutex.Lock()
		defer n.mutex.Unlock()
		delete(n.open, connection)
	}
}

// SetProcess sets the pid of a member, or 0 if it does not run.
func (n *Network) SetProcess(member, pid int) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for known, id := range n.members {
		if id == member {
			delete(n.members, known)
		}
	}
	if pid != 0 {
		n.members[pid] = member
	}
}

// await waits until the direction is not cut.
func (n *Network) await(way direction) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	for n.cut[way] {
		n.changed.Wait()
	}
}

func (n *Network) processes() map[int]int {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	processes := make(map[int]int, len(n.members))
	for pid, id := range n.members {
		processes[pid] = id
	}
	return processes
}
