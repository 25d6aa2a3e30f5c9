package config

import (
	"slices"
	"strings"
)

// ignoredByCopy has the beginnings of the keys that keep their defaults in a copy.
var ignoredByCopy = []string{
	"node.role", "cluster.", "backup.", "files.dir", "files.s3.", "push.", "mail.", "alerts.", "hooks.before_send.",
}

// ForCopy returns the configuration without the settings by which a copy could reach its original or their users. The
// copy is a single node, and keeps its files in its data directory. The sources of logins stay.
func (c *Config) ForCopy() *Config {
	own := *c
	own.IsCopy = true
	own.Webhooks, own.Push.Providers = nil, nil
	for _, k := range table {
		if isIgnoredByCopy(k.Name) {
			_ = k.set(&own, k.Default) // a default is valid
		}
	}
	own.ACME.Bind = ""
	return &own
}

func isIgnoredByCopy(key string) bool {
	return slices.ContainsFunc(ignoredByCopy, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// WithCopyListeners returns the configuration with plain listeners on other addresses, by name; "" closes a listener.
// A configuration that needs this belongs to another node. So the copy also drops that node's advertised addresses
// and its pid file, unless a flag has set them.
func (c *Config) WithCopyListeners(binds map[string]string) *Config {
	if len(binds) == 0 {
		return c
	}
	own := *c
	for _, n := range own.all() {
		if bind, isReplaced := binds[n.name]; isReplaced {
			*n.l = Listener{Bind: bind}
		}
	}
	for _, k := range table {
		namesOriginal := strings.HasSuffix(k.Name, ".advertise") || k.Name == "node.pid_file"
		if namesOriginal && c.Source(k.Name).Layer != Flag {
			_ = k.set(&own, k.Default) // A default is valid.
		}
	}
	return &own
}
