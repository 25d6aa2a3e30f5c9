//go:build linux

package bench

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Target contains the address of the broker and the login data.
type Target struct {
	Name string // URL for the report

	// Host and Port are the address for plain TCP. If Dial is set, it is used instead and opens a TLS or WebSocket
	// stream.
	Host string
	Port uint16
	Dial func(context.Context) (net.Conn, error)

	// From contains local addresses for plain TCP, which are used in turn. A pair of addresses has only about 28,000
	// ports.
	From []netip.Addr

	Version   byte // 3, 4 (3.1.1) or 5
	User      string
	Password  string
	KeepAlive uint16 // seconds, 0 = none
	Prefix    string // prefix of client ids
	First     int    // number of the first client

	PIDs []int // process ids of the broker, for its CPU time and memory

	addr   netip.AddrPort
	dialed int
	giveUp time.Duration // after this time without any message, missing messages count as lost; 0 = usualGiveUp
}

const usualGiveUp = 3 * time.Second

// resolve looks up the host once. It prefers an address of the same family as From, else an IPv4 address. Names such
// as localhost often have both, and a broker that listens on only one mostly uses IPv4.
func (t *Target) resolve(ctx context.Context) error {
	if t.giveUp == 0 {
		t.giveUp = usualGiveUp
	}
	if t.Dial != nil {
		return nil
	}
	ips, err := net.DefaultResolver.LookupNetIP(ctx, "ip", t.Host)
	if err != nil {
		return fmt.Errorf("find the broker: %w", err)
	}
	want4 := len(t.From) == 0 || t.From[0].Is4()
	i := max(slices.IndexFunc(ips, func(a netip.Addr) bool { return a.Unmap().Is4() == want4 }), 0)
	t.addr = netip.AddrPortFrom(ips[i].Unmap(), t.Port)
	for _, a := range t.From {
		if a.Is4() != t.addr.Addr().Is4() {
			return optionf("--ifaddr %s cannot reach %s: one is IPv4, the other IPv6", a, t.addr.Addr())
		}
	}
	return nil
}

func (t *Target) from() (netip.Addr, bool) {
	if len(t.From) == 0 {
		return netip.Addr{}, false
	}
	t.dialed++
	return t.From[t.dialed%len(t.From)], true
}

// login returns the content of the CONNECT of client i. In the user name and password, %i is replaced by the client's
// number and %c by its client id.
func (t *Target) login(i int, clean bool) login {
	l := login{
		version: t.Version, id: t.expand("%c", i), user: t.expand(t.User, i), password: t.expand(t.Password, i),
		keepAlive: t.KeepAlive, clean: clean,
	}
	if !clean {
		l.expiry = sessionExpiry
	}
	return l
}

// expand replaces %i and %c by the number and client id of client i.
func (t *Target) expand(s string, i int) string {
	number := strconv.Itoa(t.First + i)
	return strings.NewReplacer("%i", number, "%c", t.Prefix+number).Replace(s)
}

// sessionExpiry is in seconds. With MQTT 5 the broker removes the sessions of an interrupted run after this time.
const sessionExpiry = 3600

func sockaddr(a netip.Addr, port uint16) unix.Sockaddr {
	if a.Is4() {
		return &unix.SockaddrInet4{Addr: a.As4(), Port: int(port)}
	}
	return &unix.SockaddrInet6{Addr: a.As16(), Port: int(port)}
}
