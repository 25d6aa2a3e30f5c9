package auth

import (
	"context"
	"net/netip"
)

type addrKey struct{}

// WithAddr stores the address of the caller in ctx, for the guest hook and the limits per address.
func WithAddr(ctx context.Context, addr netip.Addr) context.Context {
	return context.WithValue(ctx, addrKey{}, addr)
}

// AddrOf returns the address that WithAddr has stored.
func AddrOf(ctx context.Context) netip.Addr {
	addr, _ := ctx.Value(addrKey{}).(netip.Addr)
	return addr
}
