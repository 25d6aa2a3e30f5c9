package storage

import "github.com/madang-chat/madang/internal/text"

// A silent message is for programs, such as a handshake of encryption. It has an N, so deletion, expiry and erasure find it
// like any message. The count of unread messages treats it as removed.

// IsSilent reports whether the entry is a silent message.
func (e *Entry) IsSilent() bool { return text.Member(e.JSON, "silent") != nil }

// HasPreview reports whether lists can show the entry as the newest message of its room, until it expires.
func (e *Entry) HasPreview() bool { return e.Message() && e.Erased == 0 && !e.IsSilent() }

// countSilent is countMessage for a silent message.
func (t *tx) countSilent(d *draft, e *Entry) {
	if t.markGone(d, e); e.Expiry > 0 {
		t.addExpiring(d, e)
	}
	for _, user := range t.directUsers(d.key.Room) {
		m := t.mark(d, user)
		if choices := m.Choices(); choices.HiddenBefore == e.N { // the room stays hidden
			choices.HiddenBefore++
			m.setExtra(choices, m.mentions())
		}
	}
}
