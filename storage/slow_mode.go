package storage

import (
	"encoding/binary"
	"fmt"
	"strconv"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

const lastMessageVersion = 1

// lastMessageTime returns the log time of a user's last message in a room with slow mode, 0 = none.
func (t *tx) lastMessageTime(k RoomKey, user string) int64 {
	at, err := decodeLastMessage(t.get(lastMessageKey(k, user)))
	if err != nil {
		t.fail(fmt.Errorf("%w: last message of %q in room %q", err, user, k.Room))
	}
	return at
}

func decodeLastMessage(b []byte) (at int64, err error) {
	if b == nil {
		return 0, nil
	}
	r := readRecord(b, lastMessageVersion)
	v := r.Fixed(kv.NumberBytes)
	if !r.End() {
		return 0, r.Fault(ErrEntry)
	}
	return int64(binary.BigEndian.Uint64(v)), nil
}

// MayBeTooEarly reports whether slow mode may refuse a message. Unlike CheckSender, it does not wait for Apply.
func (s *Store) MayBeTooEarly(r *Room, c *command.Append) bool {
	mayTakeTurn := countsAsMessage(c.Type) || (c.Type == TypeEdit && r.IsPublicManaged())
	if r.Slow == 0 || !mayTakeTurn {
		return false
	}
	b, readErr := s.read(lastMessageKey(r.Key, r.turnOf(c.From)))
	last, err := decodeLastMessage(b)
	return readErr == nil && err == nil && last != 0 && s.Now() < last+r.Slow*1000
}

// takesTurn reports whether an entry counts for slow mode. In a public managed room an edit does, since it shows a
// crowd new text. The edit that ends a stream belongs to its message.
func (t *tx) takesTurn(d *draft, c *command.Append) bool {
	if c.Type == TypeEdit && d.settings.IsPublicManaged() {
		return t.get(streamKey(d.key, c.Target)) == nil
	}
	return countsAsMessage(c.Type)
}

// checkSlowMode refuses a message that comes too early in slow mode. Operators, owners and admins are exempt.
func (t *tx) checkSlowMode(d *draft, c *command.Append, role Role) command.Result {
	if d.settings.Slow == 0 || c.From.Admin || rankOf(role) >= rankOperator || !t.takesTurn(d, c) {
		return command.Result{}
	}
	return t.takeTurn(d, c.From)
}

// allGuests stands for all guests of a room together, because each new token gives a guest a new name.
const allGuests = "guest~"

// turnOf returns the name under which slow mode counts a writer.
func (st *settings) turnOf(from command.Actor) string {
	if from.Guest && st.IsPublicManaged() {
		return allGuests
	}
	return from.User
}

// takeTurn records that a writer has written in slow mode, or refuses a writer who must still wait.
func (t *tx) takeTurn(d *draft, from command.Actor) command.Result {
	if d.settings.Slow == 0 {
		return command.Result{}
	}
	writer, each := d.settings.turnOf(from), ""
	if writer == allGuests {
		each = " for all guests together; log in"
	}
	last := t.lastMessageTime(d.key, writer) // It can be in the future after a correction of log time.
	if last != 0 && last <= t.now && t.now < last+d.settings.Slow*1000 {
		return command.Result{
			Outcome: command.SlowMode, TS: last + d.settings.Slow*1000 - t.now,
			Detail: fmt.Sprintf("the room is in slow mode: one message every %d seconds%s", d.settings.Slow, each),
		}
	}
	t.set(lastMessageKey(d.key, writer), kv.AppendNumber([]byte{lastMessageVersion}, uint64(max(t.now, 1))))
	return command.Result{}
}

func (t *tx) deleteLastMessageTimes(k RoomKey) {
	p := key(prefixLastMessage, k.NS, k.Room)
	t.delRange(p, kv.End(p))
}

func (t *tx) setSlowMode(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	if c.Seconds < 0 || c.Seconds > maxSeconds {
		return nil, command.Result{Outcome: command.Conflict, Detail: "seconds must not be negative or too large"}
	}
	if d.settings.Slow == c.Seconds {
		return nil, command.Result{}
	}
	d.changeSettings().Slow = c.Seconds
	if c.Seconds == 0 {
		t.deleteLastMessageTimes(d.key)
	}
	return &actResult{extra: strconv.AppendInt([]byte(`,"seconds":`), c.Seconds, 10), seconds: c.Seconds}, command.Result{}
}
