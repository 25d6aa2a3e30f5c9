package config

import (
	"slices"
	"strings"
)

const (
	// AnyLoopbackPort is a bind address for which the system chooses a free port.
	AnyLoopbackPort = "127.0.0.1:0"
	copyWebPort     = ":9080"
)

// ignoredByCopy has the beginnings of the keys that keep their defaults in a copy.
var ignoredByCopy = []string{
	"node.role", "cluster.", "backup.", "files.dir", "files.s3.", "push.", "mail.", "alerts.", "hooks.before_send.",
}

// ForCopy returns the configuration without the settings by which a copy could reach its original or their users, or
// these users could reach the copy. The copy is a single node on loopback, and keeps its files in its data directory.
// The sources of logins stay, and so does the key for backups.
func (c *Config) ForCopy() *Config {
	if c.IsCopy {
		return c
	}
	own := *c
	own.IsCopy = true
	own.Webhooks, own.Push.Providers = nil, nil
	for _, k := range table {
		if isIgnoredByCopy(k.Name) || (namesOriginal(k.Name) && c.Source(k.Name).Layer != Flag) {
			_ = k.set(&own, k.Default) // a default is valid
		}
	}
	own.ACME.Bind, own.Alerts.BackupAge, own.Backup.KeyFile = "", 0, c.Backup.KeyFile
	own.moveToLoopback()
	return &own
}

func isIgnoredByCopy(key string) bool {
	return slices.ContainsFunc(ignoredByCopy, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// namesOriginal reports whether a key tells clients or scripts where the original is.
func namesOriginal(key string) bool {
	return strings.HasSuffix(key, ".advertise") || key == "auth.oidc.redirect_url" || key == "node.pid_file"
}

// moveToLoopback replaces each listener by a plain one on a port that the original does not use, even if the original
// is stopped. Only a flag keeps an address, because the file and the environment may be those of production.
func (c *Config) moveToLoopback() {
	web := "127.0.0.1" + copyWebPort
	if slices.ContainsFunc(c.all(), func(n named) bool { return strings.HasSuffix(n.l.Bind, copyWebPort) }) {
		web = AnyLoopbackPort
	}
	binds := map[string]string{"mqtt": AnyLoopbackPort, "mqtts": "", "web": web, "ops": AnyLoopbackPort}
	for _, n := range c.all() {
		if n.l.Bind != "" && c.Source("listeners."+n.name+".bind").Layer != Flag {
			*n.l = Listener{Bind: binds[n.name]}
		}
	}
	if !c.Listeners.Ops.TLS() {
		c.Listeners.Ops.ClientCAFile = ""
	}
}
