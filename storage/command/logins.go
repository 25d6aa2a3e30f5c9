package command

// Login identifies one login of a user: a check of the password with all tokens that follow from it, or a token of
// another issuer. From level 3 on, commands carry it. Apply refuses the command if the login has ended, and otherwise
// stores the login with the record, which then ends with it.
type Login struct {
	ID       string `cbor:"1,keyasint,omitempty"`
	Device   string `cbor:"2,keyasint,omitempty"` // device for which the token was issued
	Client   string `cbor:"3,keyasint,omitempty"` // client id of the connection, "" = HTTP
	Token    string `cbor:"4,keyasint,omitempty"` // id of the token
	Password string `cbor:"5,keyasint,omitempty"` // fingerprint of the user's hash in the users file
	Logouts  uint64 `cbor:"6,keyasint,omitempty"` // number of the user's endings before the login
	External bool   `cbor:"7,keyasint,omitempty"` // another issuer made the token, so Issued counts instead of Logouts
	Issued   int64  `cbor:"8,keyasint,omitempty"` // seconds since the epoch

	// Since level 8. Apply ignores them; with them a node checks the login against its configuration.
	Method string `cbor:"9,keyasint,omitempty"`  // of the authentication
	Signer string `cbor:"10,keyasint,omitempty"` // fingerprint of the key in a file of auth.jwt that verified the token
	Key    string `cbor:"11,keyasint,omitempty"` // name of the service key, as "svc~name"
}

// Logout ends logins of a user, with everything that depends on them. One of All, Device, Token, Devices and Password
// selects the logins. Keep is the lifetime of a token in ms. The ending is stored that long; from level 3 on, that of
// devices stays.
type Logout struct {
	Key    UserKey `cbor:"1,keyasint"`
	All    bool    `cbor:"2,keyasint,omitempty"`
	Device string  `cbor:"3,keyasint,omitempty"`
	Token  string  `cbor:"4,keyasint,omitempty"` // id
	Keep   int64   `cbor:"5,keyasint,omitempty"`

	// Since level 3.
	Devices  bool     `cbor:"6,keyasint,omitempty"` // all logins but those of Except and Spared
	Except   []string `cbor:"7,keyasint,omitempty"` // devices
	Spared   string   `cbor:"8,keyasint,omitempty"` // id of a login
	Password string   `cbor:"9,keyasint,omitempty"` // fingerprint of a hash that has left the users file

	Logins []string `cbor:"10,keyasint,omitempty"` // since level 8, with Device: ids of its logins that name no device
}

func (c *Logout) valid() bool { return validUser(c.Key) }

// Renew stores the hash of a renewal secret, with which a device gets tokens without the password (New), or records the
// use of a stored one. Both keep the secret valid for TTL more ms. A device has one secret, which New replaces.
//
// All generations of a secret have the same hash. Result.Generation is the one that the device must use next.
// Result.Present reports that the generation was outdated, and that the command has ended the device's logins.
type Renew struct {
	Device SessionID `cbor:"1,keyasint"`
	Sum    []byte    `cbor:"2,keyasint"`
	New    bool      `cbor:"3,keyasint,omitempty"`
	TTL    int64     `cbor:"4,keyasint"`

	// Since level 3.
	Login      *Login `cbor:"5,keyasint,omitempty"` // with New
	Generation uint64 `cbor:"6,keyasint,omitempty"` // of the used secret, from 1 on; 0 = it cannot rotate
	Rotate     bool   `cbor:"7,keyasint,omitempty"`
	Keep       int64  `cbor:"8,keyasint,omitempty"` // as in Logout

	// Since level 4.
	Signer    uint16 `cbor:"9,keyasint,omitempty"`  // number of the token secret that signed the used secret; 0 = the first
	IsRetired bool   `cbor:"10,keyasint,omitempty"` // that token secret may have leaked

	// Since level 5, each generation has a proof, which a token secret cannot compute.
	Proof     []byte `cbor:"11,keyasint,omitempty"` // hash of the proof of the new or used secret; empty = it has none
	Salt      string `cbor:"12,keyasint,omitempty"` // random; with that proof it gives the proof of the next generation
	NextProof []byte `cbor:"13,keyasint,omitempty"` // hash of the proof of the next generation
}

func (c *Renew) valid() bool { return validSession(c.Device) }

// Actor returns the user of the device.
func (c *Renew) Actor() UserKey { return UserKey{NS: c.Device.NS, User: c.Device.User} }
