package command

// MaxRemindedRooms limits the rooms of one Remind, over all its users.
const MaxRemindedRooms = 500

// Remind appends one event for each user to the feed of a webhook, and records its rooms in the user's marks. It
// leaves out the rooms that the marks have already, so a repeat changes nothing.
type Remind struct {
	NS    string     `cbor:"1,keyasint"`
	Hook  string     `cbor:"2,keyasint"`
	Users []Reminder `cbor:"3,keyasint"`
	// IsUndo removes the rooms from the marks instead, because their event has nothing left to show.
	IsUndo bool `cbor:"4,keyasint,omitempty"`
}

// Reminder has the rooms in which a user has left messages unread. Its JSON is the data of an item of the feed.
type Reminder struct {
	User  string         `cbor:"1,keyasint" json:"-"`
	Rooms []RemindedRoom `cbor:"2,keyasint" json:"rooms"`
}

// RemindedRoom is a room with the newest message that is due for a reminder.
type RemindedRoom struct {
	Room    string `cbor:"1,keyasint" json:"room"`
	Message uint64 `cbor:"2,keyasint" json:"message"`
	// Entry notifies the user: it is the message, the end of its stream, or an edit that has added a mention.
	Entry uint64 `cbor:"3,keyasint" json:"entry"`
}

func (c *Remind) valid() bool {
	for _, u := range c.Users {
		for _, r := range u.Rooms {
			if !ValidName(u.User) || !ValidName(r.Room) {
				return false
			}
		}
	}
	return ValidName(c.NS) && ValidName(c.Hook)
}
