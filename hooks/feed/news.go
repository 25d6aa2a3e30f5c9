package feed

import (
	"github.com/madang-chat/madang/storage"
)

// IsMessage reports whether an item is a new message. An item that repeats a dead letter is not.
func IsMessage(it *storage.FeedItem) bool {
	return it.Seq != 0 && it.Only == "" && (&storage.Entry{Type: it.Type}).Message()
}

// IsNews reports whether a message is news for a user, and returns their choices for the room. The user must be an active
// member who is not banned, has not read the message or its mention, and has not blocked its sender. A member's mark is
// never before the history that is hidden from them.
func IsNews(s *storage.Store, k storage.RoomKey, user string, e *storage.Entry) (choices storage.Choices, ok bool) {
	if e.IsSilent() {
		return choices, false
	}
	if m, err := s.Member(k, user); err != nil || m.Role == "" || m.Banned > s.Now() {
		return choices, false
	}
	mark, err := s.Mark(k, user)
	if err != nil || mark.Read >= e.Seq && !mark.IsMentionedBy(e.Seq, s.Now()) {
		return choices, false
	}
	if u, err := s.User(k.NS, user); err != nil || u != nil && u.InactiveReason() != "" {
		return choices, false
	}
	isBlocked, err := s.Blocked(k.NS, user, e.User)
	return mark.Choices(), err == nil && !isBlocked
}
