package command

// Clear hides the entries of a room up to Seq from one member, and marks them as read. A Seq above the head means the
// head. Result.Seq is the newest entry that the member has cleared.
type Clear struct {
	Room RoomKey `cbor:"1,keyasint"`
	By   Actor   `cbor:"2,keyasint"`
	Seq  uint64  `cbor:"3,keyasint"`
}

func (c *Clear) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the member who clears the history.
func (c *Clear) Actor() UserKey { return UserKey{NS: c.Room.NS, User: c.By.User} }
