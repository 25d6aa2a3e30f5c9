package command

import (
	"slices"

	"github.com/madang-chat/madang/storage/since"
)

// ImportHistory adds messages of another system to a room. They have rising ids, and the log keeps the last one. So an
// import can resume, and a newer export adds only newer messages. The room is closed until the first End.
//
// Result.Seq and Result.TS are those of the room's head, and Result.LastID is the last id.
// Outdated means that the head is not Head.
type ImportHistory struct {
	Room   RoomKey `cbor:"1,keyasint"`
	By     Actor   `cbor:"2,keyasint"`
	Source string  `cbor:"3,keyasint"` // names the room in the other system

	Begin *ImportRoom `cbor:"4,keyasint,omitempty"` // creates the room, unless it has this source

	Head     uint64           `cbor:"5,keyasint,omitempty"` // the seq before Messages, on which their references depend
	LastID   uint64           `cbor:"6,keyasint,omitempty"` // the id before Messages
	Messages []HistoryMessage `cbor:"7,keyasint,omitempty"`

	Members []HistoryMember `cbor:"8,keyasint,omitempty"`
	End     bool            `cbor:"9,keyasint,omitempty"`
}

// HistoryMessage is a message of ImportHistory. Its entry and its reactions have no seq.
type HistoryMessage struct {
	ID        uint64           `cbor:"1,keyasint"`
	Entry     ImportEntry      `cbor:"2,keyasint"`
	Reactions []ImportReaction `cbor:"3,keyasint,omitempty"`
	IsPinned  bool             `cbor:"4,keyasint,omitempty"`
}

// HistoryMember is a member of an imported room, with their read mark.
type HistoryMember struct {
	User string `cbor:"1,keyasint"`
	Role Role   `cbor:"2,keyasint,omitempty"` // if the room does not know the user; "" = do not add them

	// Read is the seq up to which the user has read; nil = all imported messages. From level 8 on.
	Read *uint64 `cbor:"3,keyasint,omitempty"`

	// As in Member, if the room does not know the user. From level 9 on.
	Muted  int64 `cbor:"4,keyasint,omitempty"`
	Banned int64 `cbor:"5,keyasint,omitempty"`
}

func (c *ImportHistory) hasNewerField(level int) bool {
	isRestricted := func(m HistoryMember) bool { return m.Muted != 0 || m.Banned != 0 }
	return (level < since.ImportedBans && slices.ContainsFunc(c.Members, isRestricted)) ||
		(level < since.Communities && c.Begin.isOfCommunity())
}

// Apply checks the messages and members one by one.
func (c *ImportHistory) valid() bool {
	return validRoom(c.Room) && ValidName(c.By.User) && c.Source != ""
}
