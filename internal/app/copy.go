package app

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"

	"github.com/madang-chat/madang/internal/config"
)

// copyMark returns the file that marks the data of `madang restore --copy`. The store knows that too, but a node reads
// its keys and can send an alert before the store opens.
func copyMark(c *config.Config) string { return filepath.Join(c.Node.DataDir, logDir, "copy") }

// EffectiveConfig returns c, or the part of it that applies if the node's data are a copy.
func EffectiveConfig(c *config.Config) *config.Config {
	if exists(copyMark(c)) {
		return c.ForCopy()
	}
	return c
}

// checkCopy keeps a copy without its mark from acting as the original.
func (a *App) checkCopy() error {
	identity, err := a.store.ClusterIdentity()
	switch {
	case err != nil:
		return err
	case a.cfg.IsCopy:
		a.log.Warn("this node is a copy: it runs alone, writes no backup, and sends no push, mail, webhook or alert")
	case identity.IsCopy:
		if err := a.reloadAlerts(a.cfg.ForCopy()); err != nil { // this failure must not alarm production
			return err
		}
		return fmt.Errorf("the data are a copy, but %s is missing; create that file, or restore again", copyMark(a.cfg))
	}
	return nil
}

// copyWebBind is the address of a copy whose web listener cannot have its configured one.
const copyWebBind = "127.0.0.1:9080"

// ProbeCopyPorts finds the listeners that a copy cannot bind, because production has their port or their address.
// The returned function takes them out of a configuration, also at a reload. An address from --set always stays.
func ProbeCopyPorts(ctx context.Context, c *config.Config, log *slog.Logger) func(*config.Config) *config.Config {
	probe := func(bind string) error {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", bind)
		if err != nil {
			return err
		}
		return l.Close()
	}
	binds := map[string]string{}
	for _, name := range c.Opened() {
		key := "listeners." + name + ".bind"
		err := probe(config.Lookup(key).Value(c))
		switch {
		case err == nil, c.Source(key).Layer == config.Flag:
		case name == "web":
			binds[name] = copyWebBind
			if probe(copyWebBind) != nil {
				binds[name] = "127.0.0.1:0"
			}
			log.Warn("the copy cannot bind its web listener, and serves on loopback without TLS", "key", key, "err", err)
		default:
			binds[name] = ""
			log.Warn("the copy cannot bind a listener, and runs without it", "key", key, "err", err)
		}
	}
	return func(c *config.Config) *config.Config { return c.WithCopyListeners(binds) }
}
