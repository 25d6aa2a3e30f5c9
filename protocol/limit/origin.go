package limit

import "net/netip"

// OriginOf returns the address that limits count for a client. For IPv6 that is its /64, since one host can have all of it.
func OriginOf(addr netip.Addr) netip.Addr {
	if addr = addr.Unmap().WithZone(""); addr.Is6() {
		p, _ := addr.Prefix(64) // 64 is always in range
		return p.Addr()
	}
	return addr
}
