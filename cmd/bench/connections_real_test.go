//go:build real && linux

package bench

import (
	"net/netip"
	"testing"
)

// TestFrom checks that the local addresses are used in turn.
func TestFrom(t *testing.T) {
	f := new(fake)
	f.start(t)
	at := f.target(4)
	at.From = []netip.Addr{netip.MustParseAddr("127.0.0.2"), netip.MustParseAddr("127.0.0.3")}
	if r := check(t, &Idle{Target: at, Connections: 3, Clean: true}); r.Connections != 3 {
		t.Errorf("%d connections", r.Connections)
	}
}
