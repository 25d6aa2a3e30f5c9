package unread

import (
	"math"

	"github.com/madang-chat/madang/storage"
)

// earlierReminder is the reminder in a member's mark. The zero value means that the mark has none.
type earlierReminder struct {
	message    uint64
	holdsUntil int64 // Messages before this log time cause no further reminder.
}

// givesWayTo reports whether a message may cause a further reminder. An older message never does, so a new leader that
// plans the same messages again adds no event.
func (e earlierReminder) givesWayTo(message *storage.Entry) bool {
	return message.Seq > e.message && message.TS >= e.holdsUntil
}

// readEarlier returns a user's reminder of the message seq. It ends when the user can no longer see that message, since
// they may then have nothing to read. It outlasts a collapse, or each update of a status would cause a mail.
// messages keeps the entries for the other members of the room.
func (r *Reminders) readEarlier(
	k storage.RoomKey, user string, seq uint64, messages map[uint64]*storage.Entry,
) (earlierReminder, error) {
	earlier := earlierReminder{message: seq}
	e, isKnown := messages[seq]
	if !isKnown && seq != 0 {
		found, err := r.Store.View(k).Record().Get(seq)
		if err != nil {
			return earlier, err
		}
		if found != nil && found.Erased == 0 && !r.Store.View(k).HidesChangesOf(seq) {
			e = found
		}
		messages[seq] = e
	}
	if e == nil {
		return earlier, nil
	}
	isBlocked, err := r.Store.Blocked(k.NS, user, e.User)
	switch {
	case isBlocked:
	case r.Repeat > 0:
		earlier.holdsUntil = e.TS + r.Repeat.Milliseconds()
	default:
		earlier.holdsUntil = math.MaxInt64
	}
	return earlier, err
}
