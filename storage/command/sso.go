package command

// SSOLoginPrefix begins the Login.ID of each login by single sign-on.
const SSOLoginPrefix = "sso."

// ProviderToken is a refresh token of the OpenID provider. The zero value means that the provider gave none.
type ProviderToken struct {
	Value string `cbor:"1,keyasint,omitempty"`
	TTL   int64  `cbor:"2,keyasint,omitempty"` // ms until it expires if it is not used; 0 = unknown
}

// SSOLogin records a login by single sign-on, and creates the account at the first one. It refuses an account that has
// a password or another subject, and a nonce that it has seen. Result.Logins counts the account's logins.
type SSOLogin struct {
	Key     UserKey       `cbor:"1,keyasint"`
	Issuer  string        `cbor:"2,keyasint"`
	Subject string        `cbor:"3,keyasint"`
	Nonce   string        `cbor:"4,keyasint"`
	Admin   bool          `cbor:"5,keyasint,omitempty"`
	Token   ProviderToken `cbor:"6,keyasint"` // an empty one keeps the stored token
}

func (c *SSOLogin) valid() bool { return validUser(c.Key) && validPerson(c.Key.User) }

// Actor returns the user who logs in.
func (c *SSOLogin) Actor() UserKey { return c.Key }

// SSORefresh stores what the provider has answered about an account. It has no effect if the account's grant has changed
// since Version.
type SSORefresh struct {
	Key     UserKey       `cbor:"1,keyasint"`
	Version uint64        `cbor:"2,keyasint"`
	Token   ProviderToken `cbor:"3,keyasint"`
	Admin   *bool         `cbor:"4,keyasint,omitempty"` // nil = unchanged
}

func (c *SSORefresh) valid() bool { return validUser(c.Key) }

// SSOEnd deletes the grant of an account, so that its logins by single sign-on and their push tokens expire. It has no
// effect if the grant has changed since Version.
type SSOEnd struct {
	Key     UserKey `cbor:"1,keyasint"`
	Version uint64  `cbor:"2,keyasint"`
	Revoke  bool    `cbor:"3,keyasint,omitempty"` // also revoke all other logins of the user
}

func (c *SSOEnd) valid() bool { return validUser(c.Key) }
