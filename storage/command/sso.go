package command

import (
	"fmt"
	"strconv"
	"strings"
)

// SSOLoginID returns the Login.ID of a login by single sign-on. It contains the login's number in its account.
func SSOLoginID(number uint64, random string) string { return fmt.Sprintf("sso.%d.%s", number, random) }

// SSOLoginNumber returns the number in an SSOLoginID, and 0 for the id of another login.
func SSOLoginNumber(id string) uint64 {
	rest, isSSO := strings.CutPrefix(id, "sso.")
	if !isSSO {
		return 0
	}
	digits, _, _ := strings.Cut(rest, ".")
	number, _ := strconv.ParseUint(digits, 10, 64)
	return number
}

// ProviderToken is a refresh token of the OpenID provider. The zero value means that the provider gave none.
type ProviderToken struct {
	Value string `cbor:"1,keyasint,omitempty"`
	TTL   int64  `cbor:"2,keyasint,omitempty"` // ms until it expires if it is not used; 0 = unknown

	// UserInfo names the claims of rules that the userinfo endpoint has sent for the user. Since level 8.
	UserInfo []string `cbor:"3,keyasint,omitempty"`
}

// SSOLogin records a login by single sign-on, and creates the account at the first one. It refuses an account that has
// a password or another subject, and a nonce that it has seen. Result.LoginNumber numbers the login.
//
// With Link, it binds an existing account to the person, removes its password and revokes its other logins.
type SSOLogin struct {
	Key     UserKey       `cbor:"1,keyasint"`
	Issuer  string        `cbor:"2,keyasint"`
	Subject string        `cbor:"3,keyasint"`
	Nonce   string        `cbor:"4,keyasint"`
	Admin   bool          `cbor:"5,keyasint,omitempty"`
	Token   ProviderToken `cbor:"6,keyasint"` // an empty one keeps the stored token

	// Since level 8.
	Link     []byte `cbor:"7,keyasint,omitempty"` // hash of the account's password link, which the login uses up
	Unlinked string `cbor:"8,keyasint,omitempty"` // with Link: the user id that the person has without a link
}

func (c *SSOLogin) valid() bool {
	return validUser(c.Key) && validPerson(c.Key.User) && (c.Link == nil || validPerson(c.Unlinked))
}

// Actor returns the user who logs in.
func (c *SSOLogin) Actor() UserKey { return c.Key }

// SSORefresh stores what the provider has answered about an account. It has no effect if the account's grant has
// changed since Version.
type SSORefresh struct {
	Key     UserKey       `cbor:"1,keyasint"`
	Version uint64        `cbor:"2,keyasint"`
	Token   ProviderToken `cbor:"3,keyasint"`
	Admin   *bool         `cbor:"4,keyasint,omitempty"` // nil = the provider has not confirmed the user
}

func (c *SSORefresh) valid() bool { return validUser(c.Key) }

// SSOPatience is how long the provider may fail to confirm a user before their logins are suspended, in ms.
const SSOPatience = 24 * 60 * 60 * 1000

// SSOFailure records that the provider has neither confirmed nor refused a user. The first failure since a confirmation
// starts SSOPatience, and a failure after that time suspends the account's logins until the next confirmation.
// It has no effect if the grant has changed since Version.
type SSOFailure struct {
	Key     UserKey `cbor:"1,keyasint"`
	Version uint64  `cbor:"2,keyasint"`
}

func (c *SSOFailure) valid() bool { return validUser(c.Key) }

// SSOEnd deletes the grant of an account, so that its logins by single sign-on expire, with their refresh tokens and
// push tokens. It has no effect if the grant has changed since Version.
//
// It is no logout, after which clients delete their unsent messages: a provider refuses a token that has merely expired
// with the same error as the token of a removed user.
type SSOEnd struct {
	Key     UserKey `cbor:"1,keyasint"`
	Version uint64  `cbor:"2,keyasint"`

	// IsRefused says that the provider has refused the user. The tokens of auth.jwt and all push tokens then expire too.
	IsRefused bool `cbor:"3,keyasint,omitempty"`
}

func (c *SSOEnd) valid() bool { return validUser(c.Key) }
