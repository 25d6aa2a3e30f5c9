package command

// AddKeyPackages stores one-time keys of a device that has published its keys.
type AddKeyPackages struct {
	Device     SessionID `cbor:"1,keyasint"`
	Packages   []string  `cbor:"2,keyasint,omitempty"` // JSON, which only apps understand
	LastResort string    `cbor:"3,keyasint,omitempty"` // "" keeps the stored one
	Replaces   bool      `cbor:"4,keyasint,omitempty"` // first delete the stored packages and the last resort
	Login      *Login    `cbor:"5,keyasint,omitempty"`

	// Since level 5.
	ExpiresAt int64 `cbor:"6,keyasint,omitempty"` // log time (ms) at which Packages and LastResort end; 0 = never
}

func (c *AddKeyPackages) valid() bool { return ValidName(c.Device.NS) && validPerson(c.Device.User) }

// Actor returns the user of the device.
func (c *AddKeyPackages) Actor() UserKey { return UserKey{NS: c.Device.NS, User: c.Device.User} }

// ClaimKeyPackage removes the oldest key package of a device. Result.Unused is the number of packages before.
// So the proposer finds the package in its own copy of the list, and no result stores a user's data.
// If an upload has come after that copy, nothing is removed, and Result.Upload differs from Upload.
type ClaimKeyPackage struct {
	Device SessionID `cbor:"1,keyasint"`
	Upload uint64    `cbor:"2,keyasint"`
}

func (c *ClaimKeyPackage) valid() bool { return ValidName(c.Device.NS) && validPerson(c.Device.User) }
