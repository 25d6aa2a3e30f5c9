package storage

import (
	"bytes"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Before level 8, guests read a public room unless somebody closed it. From level 8 on, each public room that is not
// managed stores its guest access, and DecideGuests gives one to the older rooms.

const keyUndecided = keyMetaApplied + "u" // key of the room at which DecideGuests continues; no record = all are done

// guestOrNone returns the guest access to store for a room that is not managed.
func (t *tx) guestOrNone(kind command.RoomKind, chosen command.GuestAccess) command.GuestAccess {
	if t.has(since.ClosedRooms) && kind == command.Public && chosen == command.GuestDefault {
		return command.GuestNone
	}
	return chosen
}

// HasUndecidedGuests reports whether the store needs another DecideGuests.
func (s *Store) HasUndecidedGuests() (bool, error) {
	next, err := s.read([]byte(keyUndecided))
	return next != nil, err
}

// beginGuestDecisions runs when the level reaches 8. A store without rooms needs no DecideGuests.
func (t *tx) beginGuestDecisions() { t.decideGuestsFrom([]byte{prefixRoom}, 0, command.GuestNone) }

func (t *tx) decideGuests(c *command.DecideGuests) command.Result {
	stored := t.get([]byte(keyUndecided))
	if len(stored) > 0 {
		t.decideGuestsFrom(stored[1:], migrationPage, c.Guest)
	}
	return command.Result{Present: stored == nil}
}

// decideGuestsFrom visits at most limit rooms, and records where to continue. Its command has a batch of its own, so
// Pebble has all earlier changes.
func (t *tx) decideGuestsFrom(from []byte, limit int, guest command.GuestAccess) {
	var next []byte
	err := kv.ScanRange(t.s.db, from, []byte{prefixRoom + 1}, func(k, v []byte) (bool, error) {
		if limit == 0 {
			next = bytes.Clone(k)
			return false, nil
		}
		limit--
		var st settings
		if err := decodeRecord(v, &st); err != nil {
			return false, err
		}
		if st.Deleted || st.IsManaged || st.Kind != command.Public || st.Guest != command.GuestDefault {
			return true, nil
		}
		room, err := roomOfKey(k)
		if err != nil {
			return false, err
		}
		d := t.room(room)
		d.changeSettings().Guest = guest
		if guest != command.GuestRead { // Readers have seen the room with read so far.
			d.accessChanged, d.described = true, true
			t.stampRoom(d)
		}
		return true, nil
	})
	switch {
	case err != nil:
		t.fail(err)
	case next == nil:
		t.del([]byte(keyUndecided))
	default:
		t.set([]byte(keyUndecided), append([]byte{recordVersion}, next...))
		t.changed.Migration = true
	}
}
