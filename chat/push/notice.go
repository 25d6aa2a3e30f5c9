package push

import (
	"github.com/madang-chat/madang/storage"
)

// This file lets reminders use the rules and the texts of push. It needs no provider and no token, and ignores push.ttl
// and quiet hours.

// Notice is an unread message that notifies a user.
type Notice struct {
	Message *storage.Entry
	By      uint64 // seq of the message, of the end of its stream, or of the edit that has added a mention of the user

	parsed *message
}

// WriterName returns the display name of the message's writer, or "".
func (n *Notice) WriterName() string { return n.parsed.writer.Name }

// FindNotice returns the newest message that notifies a user by one of the last 32 entries of from..to, or nil. It
// leaves out the entries after the log time until.
func (s *Sender) FindNotice(room *storage.Room, user string, from, to uint64, until int64) *Notice {
	by, m := s.findNotifying(room, user, from, to, func(by *storage.Entry) bool {
		return by.TS > until && !s.isAhead(by.TS)
	})
	if by == nil {
		return nil
	}
	return &Notice{Message: m.entry, By: by.Seq, parsed: m.message}
}

// Preview returns the text of a notice for a user, without its writer.
func (s *Sender) Preview(ns, user string, n *Notice) string {
	var choices Choices
	if n.parsed.text == "" { // only the other texts have languages
		choices, _ = s.cfg.Service.ChoicesOf(ns, user) // a broken store is logged elsewhere
	}
	return shortened(n.parsed.preview(choices.Lang))
}

// Candidate is an entry that may notify members. FindNotice decides for each of them.
type Candidate struct {
	Seq    uint64
	Writer string
}

// Candidates returns the entries of from..to that may notify the members at all, and those that address single users.
// Those of the whole room are under command.Everybody. Each list is in the order of the log.
func (s *Sender) Candidates(
	k storage.RoomKey, from, to uint64,
) (all []Candidate, byUser map[string][]Candidate, _ error) {
	store := s.cfg.Store
	byUser = map[string][]Candidate{}
	for by, err := range store.View(k).Unedited().Forward(from, to) {
		if err != nil {
			return nil, nil, err
		}
		c, e := Candidate{by.Seq, by.User}, by
		var users []string
		if stream := by.EndedStream(); stream != 0 {
			e = store.View(k).Message(stream)
		}
		switch {
		case e == nil || by.Erased > 0 || by.OpensStream() || by.IsSilent():
		case e.Message():
			if m := s.currentMessage(k, e); m != nil && m.notifies {
				all, users = append(all, c), s.addressees(k, pushedMessage{e, m})
			}
		case by.Type == storage.TypeEdit:
			if _, users, err = store.AddedMentions(k, by); err != nil {
				return nil, nil, err
			}
		}
		for _, user := range users {
			byUser[user] = append(byUser[user], c)
		}
	}
	return all, byUser, nil
}
