package pando

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"time"
)

// lookUp returns the addresses of an endpoint as IP:PORT, within `limit`.
func (o *Options) lookUp(ctx context.Context, name string, limit time.Duration) ([]string, error) {
	if _, err := netip.ParseAddrPort(name); err == nil {
		return []string{name}, nil
	}
	resolver := o.Resolver
	if resolver == nil {
		resolver = resolveWithSystem
	}
	addresses, err := callWithin(ctx, limit, func(ctx context.Context) ([]string, error) {
		return resolver(ctx, name)
	})
	if err == nil && len(addresses) == 0 {
		err = errors.New("it has no address")
	}
	return addresses, err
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
