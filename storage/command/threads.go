package command

// ReadThread moves a member's read mark in a thread forward. Result.Seq is the stored mark, 0 = none.
type ReadThread struct {
	Room   RoomKey `cbor:"1,keyasint"`
	User   string  `cbor:"2,keyasint"`
	Thread uint64  `cbor:"3,keyasint"` // seq of the first message
	Seq    uint64  `cbor:"4,keyasint"`
}

func (c *ReadThread) valid() bool { return isRoom(c.Room) && ValidName(c.User) }

// Actor returns the member.
func (c *ReadThread) Actor() UserKey { return UserKey{NS: c.Room.NS, User: c.User} }

// ImportThreadMark is a member's read mark in a thread. With Thread 0 it applies to all threads of the room.
type ImportThreadMark struct {
	User   string `cbor:"1,keyasint"`
	Thread uint64 `cbor:"2,keyasint,omitempty"`
	Seq    uint64 `cbor:"3,keyasint"`
}
