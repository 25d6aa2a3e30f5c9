package app

import (
	"fmt"

	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
)

// loadPolicy reads who may use plain topics, and passes it to the broker. After an error the old rules stay.
func (a *App) loadPolicy() (err error) {
	c := &a.cfg.Auth
	p := &acl.Policy{AllowAll: a.cfg.Dev && c.ACLFile == "", Prefixes: c.PlainTopics}
	p.Guests = p.AllowAll || c.Guest == auth.GuestPlain
	if c.ACLFile != "" {
		if p.File, err = acl.Load(c.ACLFile); err != nil {
			return fmt.Errorf("auth.acl_file: %w", err)
		}
	}
	a.broker.SetPolicy(p)
	return nil
}
