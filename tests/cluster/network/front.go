package network

import (
	"io"
	"net"
	"sync"
	"time"
)

// Front is a TCP proxy that gives a member a fixed address, while its process gets new ports with
// each start. Safe for concurrent use.
type Front struct {
	network  *Network
	member   int
	listener net.Listener

	mutex  sync.Mutex
	target string     // if empty, connections are reset
	host   *Namespace // where the target is
}

// NewFront starts a proxy for a member, on a free port of loopback.
func (n *Network) NewFront(member int) (*Front, error) {
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	front := &Front{network: n, member: member, listener: listener}
	go front.serve()
	return front, nil
}

func (f *Front) Address() string { return f.listener.Addr().String() }

// SetTarget sets the address to which new connections are forwarded. If empty, they are reset.
func (f *Front) SetTarget(address string) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.target = address
}

// SetHost sets the namespace in which the target is dialled.
func (f *Front) SetHost(host *Namespace) {
	f.mutex.Lock()
	defer f.mutex.Unlock()
	f.host = host
}

// Close stops accepting connections. Open ones continue until one of their ends closes.
func (f *Front) Close() { f.listener.Close() }

func (f *Front) serve() {
	for {
		connection, err := f.listener.Accept()
		if err != nil {
			return
		}
		go f.connect(connection.(*net.TCPConn))
	}
}

func (f *Front) connect(dialer *net.TCPConn) {
	from := f.network.dialerOf(dialer)
	f.network.await(direction{from, f.member})
	time.Sleep(2 * f.network.delayOf(direction{from, f.member})) // TCP's handshake
	f.mutex.Lock()
	target, host := f.target, f.host
	f.mutex.Unlock()
	if target == "" {
		reset(dialer)
		return
	}
	dialled, err := host.Dial(target)
	if err != nil {
		reset(dialer)
		return
	}
	member := dialled.(*net.TCPConn)
	if from != Outside {
		defer f.network.keep(member)()
	}
	go f.network.pump(dialer, member, direction{from, f.member})
	f.network.pump(member, dialer, direction{f.member, from})
}

// pump forwards one direction of a connection until it ends, and then closes or resets the other
// side.
func (n *Network) pump(from, to *net.TCPConn, way direction) {
	source := io.Reader(from)
	if delay := n.delayOf(way); delay > 0 {
		late := delayed(from, delay)
		defer late.Close()
		source = late
	}
	buffer := make([]byte, 64<<10)
	for {
		count, err := source.Read(buffer)
		n.await(way)
		if _, failed := to.Write(buffer[:count]); failed != nil {
			reset(from)
			to.Close()
			return
		}
		if err == io.EOF {
			_ = to.CloseWrite()
			return
		}
		if err != nil {
			from.Close()
			reset(to)
			return
		}
	}
}

// reset closes a connection with RST, as the kernel does for a process that has died.
func reset(connection *net.TCPConn) {
	_ = connection.SetLinger(0)
	connection.Close()
}
