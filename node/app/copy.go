package app

import (
	"fmt"
	"path/filepath"

	"github.com/madang-chat/madang/node/config"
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
