package network

import (
	"errors"
	"fmt"
)

// LAN is a bridge with a host for each member. The bridge and each host have a network namespace
// of their own, without a route to anything else. Members reach each other without a proxy, so the
// faults act on their own TCP connections. It requires root. Not safe for concurrent use.
type LAN struct {
	bridge *Namespace
	hosts  map[int]*Namespace // by member
}

func NewLAN() (*LAN, error) {
	bridge, err := newNamespace()
	if err != nil {
		return nil, err
	}
	return &LAN{bridge: bridge, hosts: map[int]*Namespace{}},
		bridge.run("", "ip", "link", "add", "name", "br0", "up", "type", "bridge")
}

// IP returns the address of a member's host, from a range that is reserved for examples.
func IP(member int) string { return fmt.Sprintf("192.0.2.%d", member) }

// AddHost connects a new host for a member to the bridge.
func (l *LAN) AddHost(member int) (*Namespace, error) {
	host, err := newNamespace()
	if err != nil {
		return nil, err
	}
	l.hosts[member] = host
	cable := fmt.Sprintf("link add name port%d up master br0 type veth peer name eth0 netns %s\n",
		member, host.path())
	if err := l.bridge.run(cable, "ip", "-batch", "-"); err != nil {
		return nil, err
	}
	setUp := fmt.Sprintf("address add %s/24 dev eth0\nlink set eth0 up\nlink set lo up\n", IP(member))
	return host, host.run(setUp, "ip", "-batch", "-")
}

// Narrow limits the link of every host to this many kbit/s in each direction.
func (l *LAN) Narrow(kilobits int) error {
	limit := func(device string) string {
		return fmt.Sprintf("qdisc replace dev %s root tbf rate %dkbit burst 16kb latency 50ms\n",
			device, kilobits)
	}
	var failed error
	for member, host := range l.hosts {
		failed = errors.Join(failed, host.run(limit("eth0"), "tc", "-batch", "-"),
			l.bridge.run(limit(fmt.Sprintf("port%d", member)), "tc", "-batch", "-"))
	}
	return failed
}

// Forget makes the firewalls of all hosts forget the open connections: they drop their packets
// without a reset. New connections work, because their first packets get them a mark.
func (l *LAN) Forget() error {
	var failed error
	for member := range l.hosts {
		failed = errors.Join(failed, l.filter(member,
			"tcp flags & syn == syn ct mark set 1; ct mark 1 accept; meta l4proto tcp drop"))
	}
	return failed
}

// Block makes the firewall of member `to` drop what member `from` sends to one of its ports.
// Connections that `to` opens to `from` still work.
func (l *LAN) Block(from, to, port int) error {
	return l.filter(to, fmt.Sprintf("ip saddr %s tcp dport %d drop", IP(from), port))
}

// filter applies rules to the packets that arrive from the bridge. If they were dropped on their
// way out, the sender's kernel would notice.
func (l *LAN) filter(member int, rules string) error {
	return l.hosts[member].run(fmt.Sprintf(`table ip firewall {
		chain input { type filter hook input priority 0; iif lo accept; %s; }
	}`, rules), "nft", "-f", "-")
}

// OpenFirewalls ends Forget and Block.
func (l *LAN) OpenFirewalls() error {
	var failed error
	for _, host := range l.hosts {
		failed = errors.Join(failed, host.run("", "nft", "flush", "ruleset"))
	}
	return failed
}

// Close releases the namespaces.
func (l *LAN) Close() {
	l.bridge.file.Close()
	for _, host := range l.hosts {
		host.file.Close()
	}
}
