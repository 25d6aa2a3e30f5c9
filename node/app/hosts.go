package app

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/madang-chat/madang/node/config"
)

// hosts are the host names that a listener accepts when it trusts every client that reaches it. This stops DNS
// rebinding: a web page can point its own name at this machine, but it cannot send one of these names.
type hosts struct {
	any   bool     // origin "*": every page is allowed
	own   []string // hosts of the bind address and of the configured origins; *.example.com stands for all subdomains
	local bool     // also names and addresses of private networks: the port is open to a network on purpose
}

// privateDomains are suffixes that public DNS never resolves.
var privateDomains = []string{".local", ".internal", ".home.arpa"}

// hostsOf returns the accepted host names of a listener.
func hostsOf(c *config.Config, bind string) hosts {
	h := hosts{local: c.Auth.TrustNetwork}
	own := []string{bind}
	if name, err := os.Hostname(); err == nil && h.local {
		own = append(own, name)
	}
	for _, o := range c.Listeners.Web.Origins {
		_, host, found := strings.Cut(o, "://")
		switch {
		case o == "*":
			h.any = true
		case found:
			own = append(own, host)
		}
	}
	for _, name := range own {
		if name = hostOnly(name); name != "" {
			h.own = append(h.own, name)
		}
	}
	return h
}

// allow checks the Host header. A request without one does not come from a browser and is allowed.
func (h *hosts) allow(header string) bool {
	if h.any || header == "" {
		return true
	}
	name := hostOnly(header)
	isOwn := func(own string) bool {
		return name == own || (strings.HasPrefix(own, "*.") && strings.HasSuffix(name, own[1:]))
	}
	if name == "localhost" || strings.HasSuffix(name, ".localhost") || slices.ContainsFunc(h.own, isOwn) {
		return true
	}
	if addr, err := netip.ParseAddr(name); err == nil {
		return h.local || addr.Unmap().IsLoopback()
	}
	return h.local && name != "" && (!strings.Contains(name, ".") ||
		slices.ContainsFunc(privateDomains, func(d string) bool { return strings.HasSuffix(name, d) }))
}

// hostOnly returns the host in lower case, without port, brackets and trailing dot.
func hostOnly(hostport string) string {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	return strings.TrimSuffix(strings.ToLower(host), ".")
}
