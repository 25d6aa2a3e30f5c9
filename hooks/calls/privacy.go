package calls

import (
	"slices"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/storage/command"
)

// privacySetting is the private setting with which a user hides read marks or presence from other users.
const privacySetting = "madang.privacy"

// privacyIn returns what a change of settings makes the user hide. It is nil if the change does not concern that.
func (c *Calls) privacyIn(set []command.Attribute) (*command.Privacy, error) {
	i := slices.IndexFunc(set, func(a command.Attribute) bool { return a.Name == privacySetting })
	switch {
	case i < 0, set[i].Value == nil && c.cfg.Level() < 3:
		return nil, nil
	case set[i].Value == nil:
		return new(command.Privacy), nil
	}
	var in struct {
		HideReceipts bool `json:"hide_receipts"`
		HidePresence bool `json:"hide_presence"`
	}
	if err := strictJSON(set[i].Value, &in); err != nil {
		return nil, problem.New(problem.BadPayload,
			`settings: %s must be an object such as {"hide_receipts":true,"hide_presence":false}; %s.`, privacySetting, JSONFault(err))
	}
	var p command.Privacy
	if in.HideReceipts {
		p |= command.HideReceipts
	}
	if in.HidePresence {
		p |= command.HidePresence
	}
	return &p, nil
}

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
