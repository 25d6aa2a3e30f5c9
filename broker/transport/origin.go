package transport

import (
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"sync"
)

// originPolicy decides which web pages may use a listener. A request without an Origin header does not come from a
// page.
type originPolicy struct {
	exact map[string]bool // scheme://host[:port], lower case, without the default port
	below []subdomains
	local bool // every origin on this machine
	all   bool
}

// subdomains is a pattern such as https://*.example.com:8443, whose suffix is ".example.com:8443".
type subdomains struct{ scheme, suffix string }

// newOriginPolicy returns the policy for a list of origins, of patterns such as https://*.example.com, of "localhost"
// for this machine, and of "*" for all.
func newOriginPolicy(origins []string) originPolicy {
	p := originPolicy{exact: make(map[string]bool, len(origins))}
	for _, o := range origins {
		switch o {
		case "*":
			p.all = true
		case "localhost":
			p.local = true
		default:
			if key, err := originKey(o); err == nil {
				p.exact[key] = true
			} else if key, err := originKey(strings.Replace(o, "://*.", "://", 1)); err == nil {
				scheme, host, _ := strings.Cut(key, "://")
				p.below = append(p.below, subdomains{scheme: scheme, suffix: "." + host})
			}
		}
	}
	return p
}

// allow checks the Origin header of a request to host.
func (p originPolicy) allow(origin, host string) bool {
	if origin == "" || p.all {
		return true
	}
	key, err := originKey(origin)
	if err != nil {
		return false
	}
	if p.exact[key] {
		return true
	}
	scheme, originHost, _ := strings.Cut(key, "://")
	if originHost == stripDefaultPort(scheme, strings.ToLower(host)) {
		return true
	}
	return p.isSubdomain(scheme, originHost) || (p.local && isLocalHost(originHost))
}

// isSubdomain reports whether a pattern allows a host, which may have a port.
func (p originPolicy) isSubdomain(scheme, host string) bool {
	for _, parent := range p.below {
		if parent.scheme == scheme && len(host) > len(parent.suffix) && strings.HasSuffix(host, parent.suffix) {
			return true
		}
	}
	return false
}

// Limits for the log lines and the memory of refused origins.
const (
	maxReportedOrigins = 100
	maxReportedOrigin  = 255 // bytes
)

// refusedOrigins reports each refused origin once.
type refusedOrigins struct {
	mu   sync.Mutex
	seen map[string]bool
}

// report logs that pages of an origin are refused, unless it did so before.
func (r *refusedOrigins) report(log *slog.Logger, origin, key string) {
	origin = origin[:min(len(origin), maxReportedOrigin)]
	r.mu.Lock()
	known := r.seen[origin] || len(r.seen) == maxReportedOrigins
	if !known {
		if r.seen == nil {
			r.seen = map[string]bool{}
		}
		r.seen[strings.Clone(origin)] = true
	}
	r.mu.Unlock()
	if !known {
		log.Warn("web pages of this origin are refused", "origin", origin, "remedy", originRemedy(origin, key))
	}
}

// originRemedy returns what an operator can do so that pages of a refused origin may connect.
func originRemedy(origin, key string) string {
	if origin == "null" { // of pages opened as a file, and of sandboxed frames
		return "open the page over http and not as a file, or set " + key + " to *"
	}
	return "add it to " + key
}

// WebOrigin returns the origin of the pages that a node serves beside a WebSocket URL, or "" if the URL has none.
func WebOrigin(webSocketURL string) string {
	u, err := url.Parse(webSocketURL)
	if err != nil {
		return ""
	}
	scheme := strings.Replace(u.Scheme, "ws", "http", 1)
	if scheme != "http" && scheme != "https" {
		return ""
	}
	key, _ := originKey(scheme + "://" + u.Host) // "" with an error
	return key
}

// originKey returns the normalized form of an origin.
func originKey(origin string) (string, error) {
	if strings.Contains(origin, "*") {
		return "", fmt.Errorf("an origin has no wildcard")
	}
	u, err := url.Parse(origin)
	if err != nil {
		return "", err
	}
	if u.Scheme == "" || u.Host == "" || u.User != nil || strings.TrimSuffix(u.Path, "/") != "" || u.RawQuery != "" ||
		u.Fragment != "" {
		return "", fmt.Errorf("must be scheme://host[:port], e.g. https://chat.example.com")
	}
	return u.Scheme + "://" + stripDefaultPort(u.Scheme, strings.ToLower(u.Host)), nil
}

func stripDefaultPort(scheme, host string) string {
	switch scheme {
	case "http", "ws":
		return strings.TrimSuffix(host, ":80")
	case "https", "wss":
		return strings.TrimSuffix(host, ":443")
	}
	return host
}

// isLocalHost returns true for localhost, its subdomains and loopback addresses, with or without a port.
func isLocalHost(hostport string) bool {
	host := hostport
	if h, _, err := net.SplitHostPort(hostport); err == nil {
		host = h
	}
	host = strings.Trim(host, "[]")
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.IsLoopback()
}
