package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// outboxItem is the effect of a command on the records of another user. Its FollowUp applies the item and removes it.
type outboxItem struct {
	Room RoomKey `cbor:"1,keyasint"`
	User string  `cbor:"2,keyasint"`
	Role Role    `cbor:"3,keyasint,omitempty"` // "" = not a member any more
	Seq  uint64  `cbor:"4,keyasint"`
	At   int64   `cbor:"5,keyasint,omitempty"`
	// Only Role has changed: subscriptions to the user's rooms continue at their position.
	Quiet bool `cbor:"6,keyasint,omitempty"`

	Note *notification `cbor:"7,keyasint,omitempty"` // notification for the user's inbox
	Do   followUpKind  `cbor:"8,keyasint,omitempty"`
	// Other is the other user of an item about contacts or blocks. Room then has only the namespace.
	Other string `cbor:"9,keyasint,omitempty"`
	Name  string `cbor:"10,keyasint,omitempty"`

	IsManaged bool `cbor:"105,keyasint,omitempty"` // with Role; since level 5
}

// followUpKind is what a FollowUp does besides sending the notification.
type followUpKind byte

const (
	followMember  followUpKind = iota // updates the user's list of rooms
	followNote                        // nothing else
	followAsk                         // Other has added the user as a contact
	followYes                         // Other had added the user before the user added Other
	followNo                          // Other has removed the user
	followBlock                       // the user has blocked Other
	followUnblock                     // the user has unblocked Other
	followGone                        // Other was deleted
)

func outboxKey(id uint64) []byte { return kv.AppendNumber(key(prefixOutbox), id) }

// queueMembership adds the new state of a membership to the outbox, with a notification for the user (nil = none). It
// returns the number of the item.
func (t *tx) queueMembership(r RoomKey, user string, m command.Member, n *notification) uint64 {
	return t.queueFollowUp(&outboxItem{Room: r, User: user, Role: m.Role, Seq: m.First(), At: m.At, Note: n})
}

func (t *tx) queueFollowUp(it *outboxItem) uint64 {
	if it.Role != "" {
		it.IsManaged = t.room(it.Room).settings.IsManaged
	}
	t.meta.Outbox++
	t.set(outboxKey(t.meta.Outbox), encodeRecord(it))
	t.changed.Outbox = true
	return t.meta.Outbox
}

func (t *tx) followUp(c *command.FollowUp) command.Result {
	if c.ID <= t.meta.FollowedUp {
		return command.Result{Duplicate: true}
	}
	if c.ID != t.meta.FollowedUp+1 || c.ID > t.meta.Outbox {
		return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("the next outbox item is %d", t.meta.FollowedUp+1)}
	}
	k := outboxKey(c.ID)
	var it outboxItem
	if !t.getRecord(k, &it) {
		t.fail(fmt.Errorf("%w: outbox item %d is missing", ErrEntry, c.ID))
		return command.Result{}
	}
	switch it.Do {
	case followMember:
		t.followMember(&it)
	case followNote:
	case followInvitation, followInvitationEnd, followRefusal:
		t.applyInvitationItem(&it)
	case followGone:
		t.removeDeletedContact(&it)
	default:
		t.followContact(&it)
	}
	if it.Note != nil {
		t.notify(it.Room.NS, it.User, it.Note)
		t.recountLateMention(&it)
	}
	t.del(k)
	t.meta.FollowedUp = c.ID
	t.changed.FollowedUp = true
	return command.Result{Seq: it.Seq}
}

// followMember copies a membership to the user's list of rooms.
func (t *tx) followMember(it *outboxItem) {
	uk := userRoomKey(it.Room.NS, it.User, it.Room.Room)
	t.changed.list(it.Room, it.User)
	if it.Role == "" {
		t.del(uk)
		return
	}
	t.set(uk, encodeRecord(command.Member{Role: it.Role, Since: it.Seq, At: it.At, IsManaged: it.IsManaged}))
	if !it.Quiet { // report it again: subscribers to all rooms of the user could not find this one in the list before
		t.changed.Members = append(t.changed.Members, MemberChange{Room: it.Room, User: it.User, Role: it.Role, Since: it.Seq})
	}
}

// OutboxItem is an item that waits for its FollowUp.
type OutboxItem struct {
	ID   uint64
	Room RoomKey
	User string
}

// Outbox returns at most limit waiting items, in the order in which their FollowUps must be proposed.
func (s *Store) Outbox(limit int) ([]OutboxItem, error) {
	if limit <= 0 {
		return nil, nil
	}
	var out []OutboxItem
	// Start at the oldest waiting item. Otherwise each read would step over the tombstones of all earlier items.
	start := outboxKey(s.current().FollowedUp + 1)
	err := s.scan(key(prefixOutbox), start, decodeEach(func(k []byte, it *outboxItem) bool {
		out = append(out, OutboxItem{ID: kv.LastNumber(k), Room: it.Room, User: it.User})
		return len(out) < limit
	}))
	return out, err
}

// LastOutbox returns the number of the newest item of the outbox.
func (s *Store) LastOutbox() uint64 { return s.current().Outbox }

// Delivered reports whether the FollowUp of an outbox item has been applied. It never reads the disk.
func (s *Store) Delivered(item uint64) (bool, error) { return item <= s.current().FollowedUp, nil }
