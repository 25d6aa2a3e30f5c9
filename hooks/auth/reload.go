package auth

import (
	"fmt"

	"github.com/madang-chat/madang/hooks/access"
)

// files is everything that a reload replaces, exchanged as a whole.
type files struct {
	users    *userTable      // nil without auth.users_file
	costs    []*passwordHash // one for each cost in use; they match no password
	keys     keyring
	signers  map[string][]string // fingerprints of the keys
	services []serviceKey

	from     Reloadable
	admins   map[string]bool // by "ns/user"
	auditors map[string]bool
}

// Reload reads the users file and the key files again, clears the cache of verified passwords, and starts a fetch of
// the key set. On an error nothing changes. Open connections keep their identity until Recheck is called.
func (c *Chain) Reload() error { return c.ReloadWith(c.files.Load().from) }

// ReloadWith is Reload with new values.
func (c *Chain) ReloadWith(r Reloadable) error {
	c.reload.Lock()
	defer c.reload.Unlock()
	loaded, err := c.load(r)
	if err != nil {
		return err
	}
	if c.jwks != nil {
		if err := c.jwks.connect(); err != nil {
			return err
		}
	}
	c.files.Store(loaded)
	c.proven.clear()
	if c.jwks != nil {
		c.jwks.refreshSoon()
	}
	return nil
}

func (c *Chain) load(r Reloadable) (*files, error) {
	jwt := c.cfg.JWT
	jwt.HMACPreviousSecretFile = r.HMACPreviousSecretFile
	keys, err := loadKeys(jwt)
	if err != nil {
		return nil, err
	}
	loaded := &files{keys: keys, from: r}
	if loaded.admins, err = loginSet("auth.admins", r.Admins, c.cfg.DefaultNamespace); err != nil {
		return nil, err
	}
	if loaded.auditors, err = loginSet("auth.auditors", r.Auditors, c.cfg.DefaultNamespace); err != nil {
		return nil, err
	}
	if loaded.signers, err = keys.fingerprints(); err != nil {
		return nil, fmt.Errorf("auth.jwt.public_key_file: %w", err)
	}
	for _, w := range jwt.Warnings() {
		c.log.Warn("configuration warning", "warning", w)
	}
	if c.cfg.UsersFile != "" {
		if loaded.users, err = loadUsers(c.cfg.UsersFile, c.cfg.DefaultNamespace, c.log); err != nil {
			return nil, fmt.Errorf("auth.users_file: %w", err)
		}
		if c.cfg.Accounts != nil {
			loaded.users.dummies = append(loaded.users.dummies, c.nobody)
		}
		loaded.costs = loaded.users.dummyHashes()
	}
	if c.cfg.ServiceKeysFile != "" {
		if loaded.services, err = loadServiceKeys(c.cfg.ServiceKeysFile); err != nil {
			return nil, fmt.Errorf("auth.service_keys_file: %w", err)
		}
		for _, k := range loaded.services {
			if servicePrefix+k.name == access.SupportUser && c.cfg.Desks.Has(k.namespace) {
				return nil, fmt.Errorf("auth.service_keys_file: %w: the support desk of %s acts as %s; rename the key", ErrBadName, k.namespace, access.SupportUser)
			}
		}
	}
	return loaded, nil
}
