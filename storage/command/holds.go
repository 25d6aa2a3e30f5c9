package command

// Hold puts a room on hold, or lifts the hold. Only admins may do so. Result.Index is the command's place in the log.
type Hold struct {
	Room   RoomKey `cbor:"1,keyasint"`
	By     Actor   `cbor:"2,keyasint"`
	On     bool    `cbor:"3,keyasint,omitempty"`
	Reason string  `cbor:"4,keyasint,omitempty"` // for the audit log
}

func (c *Hold) valid() bool { return isRoom(c.Room) && ValidName(c.By.User) }

// Actor returns the admin.
func (c *Hold) Actor() UserKey { return c.By.in(c.Room) }

// ResumeDeletion continues the deletion of a user that has skipped a room. It does nothing while the hold lasts.
type ResumeDeletion struct {
	Key  UserKey `cbor:"1,keyasint"`
	Room string  `cbor:"2,keyasint"`
}

func (c *ResumeDeletion) valid() bool { return validUser(c.Key) && ValidName(c.Room) }
