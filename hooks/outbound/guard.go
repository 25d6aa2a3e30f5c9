package outbound

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"syscall"
)

// The DNS records of a receiver may point to any address. The guard therefore checks
// each address when it is dialled, after the name was resolved.

// ErrAddress is returned for an address that may not be dialled.
var ErrAddress = errors.New("requests to this address are not allowed")

// forbidden are networks that are never dialled: cloud metadata services, link-local, multicast and reserved addresses.
var forbidden = prefixes("0.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "240.0.0.0/4", "fe80::/10", "ff00::/8", "fd00:ec2::/32", "::/128")

// inside are private networks, and networks that can lead into one (NAT64, 6to4). They are dialled only with
// allow_private.
var inside = prefixes("127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "192.0.0.0/24", "198.18.0.0/15",
	"::1/128", "fc00::/7", "64:ff9b::/96", "64:ff9b:1::/48", "2002::/16")

func prefixes(all ...string) (out []netip.Prefix) {
	for _, s := range all {
		out = append(out, netip.MustParsePrefix(s))
	}
	return out
}

func within(a netip.Addr, nets []netip.Prefix) bool {
	for _, p := range nets {
		if p.Contains(a) {
			return true
		}
	}
	return false
}

// guard decides which addresses may be dialled.
type guard struct {
	private bool // private networks are allowed
	plain   bool // without TLS: only private networks are allowed
}

func (g guard) check(a netip.Addr) error {
	a = a.Unmap().WithZone("")
	in := within(a, inside)
	switch {
	case within(a, forbidden):
		return fmt.Errorf("%w: %s", ErrAddress, a)
	case in && !g.private:
		return fmt.Errorf("%w: %s is in a private network; set allow_private to allow it", ErrAddress, a)
	case !in && g.plain:
		return fmt.Errorf("%w: %s is not in a private network, so the url must use https", ErrAddress, a)
	}
	return nil
}

// control is the Control function of a net.Dialer, which gets the resolved address.
func (g guard) control(_, address string, _ syscall.RawConn) error {
	ap, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("%w: %s", ErrAddress, address)
	}
	return g.check(ap.Addr())
}

// wrap returns a dial that checks each address first, also that of a proxy. It refuses names, since it cannot know
// what dial resolves them to.
func (g guard) wrap(dial Dial) Dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := g.control(network, address, nil); err != nil {
			return nil, err
		}
		return dial(ctx, network, address)
	}
}

// CheckURL returns an error if a receiver's URL is not allowed. private is the setting allow_private.
func CheckURL(raw string, private bool) error {
	u, err := url.Parse(raw)
	switch {
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("the url is not https://host/path") // err would show the password in the URL
	case u.Scheme == "http" && !private:
		return errors.New("the url must be https; http is for private networks, with allow_private")
	}
	return nil
}
