package calls

import (
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage/command"
)

// IsHiddenFrom reports whether a user hides something from the caller. Users hide nothing from themselves.
func (c *Calls) IsHiddenFrom(id auth.Identity, user string, what command.Privacy) (bool, error) {
	if id.User == user {
		return false, nil
	}
	u, err := c.cfg.Store.User(id.Namespace, user)
	if err != nil {
		return true, c.StoreError(err)
	}
	return u.Hides(what), nil
}

// Hidden returns the presence that others get of a user who hides it.
func (p UserPresence) Hidden() UserPresence {
	hidden := NewUserPresence(0, 0)
	hidden.Display, hidden.KeysVer = p.Display, p.KeysVer
	return hidden
}
