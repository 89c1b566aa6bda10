package pando

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
)

// lookUp returns the addresses of an endpoint as IP:PORT, within the AttemptTimeout.
func (o *Options) lookUp(ctx context.Context, name string) ([]string, error) {
	if _, err := netip.ParseAddrPort(name); err == nil {
		return []string{name}, nil
	}
	resolver := o.Resolver
	if resolver == nil {
		resolver = resolveWithSystem
	}
	ctx, cancel := context.WithTimeout(ctx, o.AttemptTimeout)
	defer cancel()
	var addresses []string
	done := make(chan error, 1)
	go func() { // a program's resolver may ignore its context
		var err error
		addresses, err = resolver(ctx, name)
		done <- err
	}()
	select {
	case err := <-done:
		if err == nil && len(addresses) == 0 {
			err = errors.New("it has no address")
		}
		return addresses, err
	case <-ctx.Done():
		return nil, fmt.Errorf("no answer within %v", o.AttemptTimeout)
	}
}

// resolveWithSystem has the defaults of gRPC: the host localhost, and the port 443.
func resolveWithSystem(ctx context.Context, name string) ([]string, error) {
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		host, port = strings.Trim(name, "[]"), "443"
	}
	addresses, err := net.DefaultResolver.LookupHost(ctx, cmp.Or(host, "localhost"))
	for i, ip := range addresses {
		addresses[i] = net.JoinHostPort(ip, port)
	}
	return addresses, err
}
