package command

// Take makes a boot of a node the owner of a stored session, and creates the session if necessary. Result.Epoch is the
// new epoch. Result.Present reports whether the session existed and was kept. From level 3 on, Result.Detail is the client
// id of a session that ended to make room.
type Take struct {
	Session     SessionID `cbor:"1,keyasint"`
	Node        string    `cbor:"2,keyasint"`
	Boot        uint64    `cbor:"3,keyasint"`
	Clean       bool      `cbor:"4,keyasint,omitempty"` // Clean Start: discard the stored state
	Expiry      uint32    `cbor:"5,keyasint"`           // seconds after the connection ends
	Will        *Append   `cbor:"6,keyasint,omitempty"`
	WillDelay   uint32    `cbor:"7,keyasint,omitempty"` // seconds
	MaxSessions int       `cbor:"8,keyasint,omitempty"` // per user, 0 = no limit
	Backlog     uint64    `cbor:"9,keyasint,omitempty"` // maximum entries per room to deliver after a reconnect, 0 = all

	PlainWill *PlainPublish `cbor:"10,keyasint,omitempty"` // since level 2, instead of Will

	// Since level 3. A session that may use plain topics counts for MaxSessions only while all its filters are of chat.
	MayUsePlain      bool `cbor:"11,keyasint,omitempty"`
	MaxPlainSessions int  `cbor:"12,keyasint,omitempty"` // all sessions of the user, 0 = no limit

	Login *Login `cbor:"20,keyasint,omitempty"` // since level 3
}

func (c *Take) valid() bool {
	return validSession(c.Session) && ValidName(c.Node) && (c.Will == nil || c.Will.validWill()) &&
		(c.PlainWill == nil || c.PlainWill.valid() && c.PlainWill.By == nil)
}

// Actor returns the user of the session.
func (c *Take) Actor() UserKey { return UserKey{NS: c.Session.NS, User: c.Session.User} }

// Drop removes a stored session, whichever connection owns it. It is used when the client reconnects with a session
// that ends with its connection.
type Drop struct {
	Session SessionID `cbor:"1,keyasint"`
}

func (c *Drop) valid() bool { return validSession(c.Session) }

// Subscription is one filter of a session.
type Subscription struct {
	Filter  string `cbor:"1,keyasint"`
	QoS     byte   `cbor:"2,keyasint,omitempty"`
	ID      uint32 `cbor:"3,keyasint,omitempty"` // MQTT 5 Subscription Identifier, 0 = none
	NoLocal bool   `cbor:"4,keyasint,omitempty"`
	RAP     bool   `cbor:"5,keyasint,omitempty"` // Retain As Published
	// Pos is the position at which the subscription began. Apply sets it, and keeps it when the client subscribes
	// again.
	Pos uint64 `cbor:"6,keyasint,omitempty"`
}

// RoomSeq is a position in a room's log.
type RoomSeq struct {
	Room string `cbor:"1,keyasint"`
	Seq  uint64 `cbor:"2,keyasint"`
}

// Subscribe changes the subscriptions of a stored session. It can also move the session's position in rooms, for a
// replay.
type Subscribe struct {
	Session   SessionID      `cbor:"1,keyasint"`
	Epoch     uint64         `cbor:"2,keyasint"`
	Add       []Subscription `cbor:"3,keyasint,omitempty"`
	Remove    []string       `cbor:"4,keyasint,omitempty"`
	Positions []RoomSeq      `cbor:"5,keyasint,omitempty"` // next entry to deliver, by room
}

func (c *Subscribe) valid() bool { return validSession(c.Session) }

// Unacknowledged is a publish that was not completed when its connection ended: no PUBACK was written to the socket
// (QoS 1), or no PUBREL arrived (QoS 2). If the next connection sends a matching PUBLISH with DUP, it is certainly the
// same message.
//
// On later connections this is certain only if each connection in between repeated the publish. Apply therefore removes
// from a Release the publishes that the previous connection left (Session.Previous) and this one did not repeat.
type Unacknowledged struct {
	PacketID uint16   `cbor:"1,keyasint"`
	Hash     [16]byte `cbor:"2,keyasint"`
	Room     string   `cbor:"3,keyasint"`
	Seq      uint64   `cbor:"4,keyasint"`
	TS       int64    `cbor:"5,keyasint"`
}

// Release ends the ownership of a stored session by a connection and stores the session's position.
type Release struct {
	Session SessionID `cbor:"1,keyasint"`
	Epoch   uint64    `cbor:"2,keyasint"`
	// Pos is the position up to which everything is done except Lag. It may move back. 0 keeps the stored position
	// and adds Lag to the stored lags.
	Pos uint64 `cbor:"3,keyasint"`
	// Lag has the lowest unacknowledged entry of each room that is behind. With Pos, it replaces the stored lags.
	Lag            []RoomSeq        `cbor:"4,keyasint,omitempty"`
	Unacknowledged []Unacknowledged `cbor:"5,keyasint,omitempty"`
	Expiry         *uint32          `cbor:"6,keyasint,omitempty"` // from a v5 DISCONNECT; 0 ends the session now
	KeepWill       bool             `cbor:"7,keyasint,omitempty"` // no normal DISCONNECT came: the will is to be published
}

func (c *Release) valid() bool { return validSession(c.Session) }

// LagOf is the position of a session in a room in which it is behind the common position of its node.
type LagOf struct {
	Session SessionID `cbor:"1,keyasint"`
	Epoch   uint64    `cbor:"2,keyasint"`
	Room    string    `cbor:"3,keyasint"`
	Seq     uint64    `cbor:"4,keyasint,omitempty"` // 0 = no longer behind
}

// SavePositions records that the sessions of a boot have received everything up to Pos, except for their lags. It
// applies to sessions whose epoch is at most Epoch. Lags are applied first; Pos 0 changes only lags. Pos and Epoch
// never move back: if one is lower than before, the command changes only lags.
//
// Epoch is the newest Take that the node had processed when it made the command. Without it, a session taken over a
// moment earlier would skip everything that it missed while it was offline.
type SavePositions struct {
	Node  string  `cbor:"1,keyasint"`
	Boot  uint64  `cbor:"2,keyasint"`
	Pos   uint64  `cbor:"3,keyasint"`
	Lags  []LagOf `cbor:"4,keyasint,omitempty"`
	Epoch uint64  `cbor:"5,keyasint,omitempty"`
}

func (c *SavePositions) valid() bool {
	for i := range c.Lags {
		if !validSession(c.Lags[i].Session) {
			return false
		}
	}
	return ValidName(c.Node)
}

// Expire removes a session that has been disconnected for its expiry interval. Apply checks this against log time.
type Expire struct {
	Session SessionID `cbor:"1,keyasint"`
	Epoch   uint64    `cbor:"2,keyasint"`
}

func (c *Expire) valid() bool { return validSession(c.Session) }

// FireWill publishes the stored will of a session whose connection ended without a normal DISCONNECT. It does so once,
// after the will delay has passed in log time.
type FireWill struct {
	Session SessionID `cbor:"1,keyasint"`
	Epoch   uint64    `cbor:"2,keyasint"`
	Discard bool      `cbor:"3,keyasint,omitempty"` // since level 8: the leader's configuration rejects the will's login
}

func (c *FireWill) valid() bool { return validSession(c.Session) }

// NodeUp is the first command of every boot. It marks the sessions of older boots of the node as disconnected. A node
// that was declared lost proposes it again, and keeps the sessions that no other node took over.
type NodeUp struct {
	Node string `cbor:"1,keyasint"`
	Boot uint64 `cbor:"2,keyasint"`
}

func (c *NodeUp) valid() bool { return ValidName(c.Node) }

// NodeLost marks a node that does not respond as lost. Its sessions count as disconnected until its next NodeUp.
type NodeLost struct {
	Node string `cbor:"1,keyasint"`
	Boot uint64 `cbor:"2,keyasint"`
}

func (c *NodeLost) valid() bool { return ValidName(c.Node) }

// ActiveAt is the time of a user's last activity, as a node saw it.
type ActiveAt struct {
	NS   string `cbor:"1,keyasint"`
	User string `cbor:"2,keyasint"`
	At   int64  `cbor:"3,keyasint"` // ms
}

// Active updates the times of last activity of users. A time never moves back, and never exceeds log time.
type Active struct {
	Users []ActiveAt `cbor:"1,keyasint"`
}

func (c *Active) valid() bool {
	for i := range c.Users {
		if !ValidName(c.Users[i].NS) || !ValidName(c.Users[i].User) {
			return false
		}
	}
	return true
}

// SetPush sets the push token of one provider for a device; an empty token removes it.
type SetPush struct {
	Session  SessionID `cbor:"1,keyasint"` // need not be stored
	Provider string    `cbor:"2,keyasint"`
	Token    string    `cbor:"3,keyasint,omitempty"`
	Login    *Login    `cbor:"4,keyasint,omitempty"` // since level 3
}

func (c *SetPush) valid() bool { return validSession(c.Session) }

// DropPush removes a push token that its service has declared dead. A token that was set again since At stays.
type DropPush struct {
	Key      UserKey `cbor:"1,keyasint"`
	Provider string  `cbor:"2,keyasint"`
	Token    string  `cbor:"3,keyasint"`
	At       int64   `cbor:"4,keyasint"` // of the stored token
}

func (c *DropPush) valid() bool { return ValidName(c.Key.NS) && ValidName(c.Key.User) }

// PutDeviceKeys publishes the keys of a device; nil removes them.
type PutDeviceKeys struct {
	Device SessionID `cbor:"1,keyasint"` // its session need not be stored
	Keys   []byte    `cbor:"2,keyasint,omitempty"`
	Login  *Login    `cbor:"3,keyasint,omitempty"` // since level 3
}

func (c *PutDeviceKeys) valid() bool { return ValidName(c.Device.NS) && validPerson(c.Device.User) }

// Actor returns the user of the device.
func (c *PutDeviceKeys) Actor() UserKey { return UserKey{NS: c.Device.NS, User: c.Device.User} }

// EndDevice ends the stored session of a device and deletes its push tokens, its renewal secret and its keys.
// Result.Present reports whether there was any of these. Its tokens end by a Logout.
type EndDevice struct {
	Session SessionID `cbor:"1,keyasint"`
}

func (c *EndDevice) valid() bool { return validSession(c.Session) }
