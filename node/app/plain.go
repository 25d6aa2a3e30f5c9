package app

import (
	"fmt"
	"sync"

	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
)

// loadPolicy reads who may use plain topics, and passes it to the broker. After an error the old rules stay.
func (a *App) loadPolicy() error {
	p, warnings, err := ReadPolicy(a.cfg)
	if err != nil {
		return err
	}
	for _, w := range warnings {
		a.log.Warn("auth.acl_file has a line without the intended effect", "line", w)
	}
	a.policy.Store(p)
	a.broker.SetPolicy(p)
	return nil
}

// ReadPolicy reads who may use plain topics. The warnings name the lines of the ACL file that have no effect.
func ReadPolicy(cfg *config.Config) (p *acl.Policy, warnings []string, err error) {
	c := &cfg.Auth
	p = &acl.Policy{AllowAll: cfg.Dev && c.ACLFile == "", Prefixes: c.PlainTopics}
	p.Guests = p.AllowAll || c.Guest == auth.GuestPlain
	if c.ACLFile == "" {
		return p, nil, nil
	}
	if p.File, err = acl.Load(c.ACLFile); err != nil {
		return nil, nil, fmt.Errorf("auth.acl_file: %w", err)
	}
	users := sync.OnceValue(func() *auth.UsersFile {
		f, _ := auth.LoadUsersFile(c.UsersFile) // the logins report a file that cannot be read
		return f
	})
	return p, p.Warnings(func(name string) bool { return users() != nil && users().Has(name) }), nil
}
