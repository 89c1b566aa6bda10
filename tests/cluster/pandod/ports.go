package pandod

import (
	"fmt"
	"syscall"
)

// Ports reserves ports on loopback, so that no other test is given the port of a server that is
// down. Not safe for concurrent use.
type Ports struct {
	sockets []int
}

func NewPorts() *Ports { return &Ports{} }

// Free returns addresses on which no process listens. They stay reserved until Close.
func (p *Ports) Free(count int) ([]string, error) {
	var addresses []string
	for range count {
		port, err := p.reserve()
		if err != nil {
			return nil, fmt.Errorf("cannot reserve a port: %w", err)
		}
		addresses = append(addresses, fmt.Sprintf("127.0.0.1:%d", port))
	}
	return addresses, nil
}

// Close ends all reservations.
func (p *Ports) Close() {
	for _, socket := range p.sockets {
		syscall.Close(socket)
	}
	p.sockets = nil
}

// The socket is bound but does not listen, so that a server with SO_REUSEADDR can.
func (p *Ports) reserve() (int, error) {
	socket, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	p.sockets = append(p.sockets, socket)
	if err := syscall.Bind(socket, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		return 0, err
	}
	address, err := syscall.Getsockname(socket)
	if err != nil {
		return 0, err
	}
	err = syscall.SetsockoptInt(socket, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1)
	return address.(*syscall.SockaddrInet4).Port, err
}
