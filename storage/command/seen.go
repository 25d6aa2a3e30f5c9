package command

import (
	"slices"

	"github.com/madang-chat/madang/storage/since"
)

// Claims are the name and the picture that a token of another issuer, or a login hook, gives a user. The zero value is a login
// without them.
type Claims struct {
	Name    string `cbor:"1,keyasint,omitempty"`
	Picture string `cbor:"2,keyasint,omitempty"`
	Issued  int64  `cbor:"3,keyasint,omitempty"` // seconds since the epoch
	Expires int64  `cbor:"4,keyasint,omitempty"` // orders tokens without Issued
}

// SeenUser is a user who has logged in.
type SeenUser struct {
	Key    UserKey `cbor:"1,keyasint"`
	Claims Claims  `cbor:"2,keyasint"`
	Fold   string  `cbor:"3,keyasint,omitempty"` // Claims.Name in lower case, for searches

	// Since level 8.
	Device string `cbor:"4,keyasint,omitempty"` // whose push tokens the login keeps from expiring; "" = none
	Signer string `cbor:"5,keyasint,omitempty"` // replaces Login.Signer of these tokens, after a rotation of the key

	IsAdmin bool `cbor:"6,keyasint,omitempty"` // passes max_users; from level 9 on
}

// SeeUsers records first logins and changed claims. It skips deleted and disabled users, and claims that are older than the
// stored ones.
type SeeUsers struct {
	Users []SeenUser `cbor:"1,keyasint"`
}

func (c *SeeUsers) valid() bool {
	return !slices.ContainsFunc(c.Users, func(u SeenUser) bool {
		return !validUser(u.Key) || !validPerson(u.Key.User) || !ValidName(u.Fold)
	})
}

func (c *SeeUsers) hasNewerField(level int) bool {
	return level < since.FreePlaces && slices.ContainsFunc(c.Users, func(u SeenUser) bool { return u.IsAdmin })
}
