package app

import (
	"slices"

	"github.com/madang-chat/madang/broker/transport"
)

// otherOrigins returns the advertised web origins of the other members, also of those that have stopped answering.
func (a *App) otherOrigins() (origins []string) {
	for _, m := range a.node.Members() {
		if origin := a.roster.originOf(m.ID); origin != "" {
			origins = append(origins, origin)
		}
	}
	return origins
}

// allOrigins returns the advertised web origins of all members, sorted.
func (a *App) allOrigins() []string {
	origins := append(a.otherOrigins(), transport.WebOrigin(a.webSocketURL()))
	slices.Sort(origins)
	return slices.Compact(origins)
}

// webSocketURL returns the address at which clients reach the web listener, or "" if it is not open.
func (a *App) webSocketURL() string {
	c, scheme := &a.cfg.Listeners, "ws"
	if c.Web.TLS() {
		scheme = "wss"
	}
	return a.reachedBy("web", c.Advertise.Web, scheme, "/mqtt")
}
