package storage

import (
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Anybody can add a user to a group, or begin a direct room. Such a room shows the user's presence only after the user
// has accepted it, by writing in it or by joining it.

// needsNoConsent reports whether the backend or a support desk decides who is in the room.
func (st *settings) needsNoConsent() bool { return st.IsManaged || st.Owner == command.SupportUser }

// hasAccepted reports whether a user has accepted a room. A membership that was imported, or has begun below cluster
// level 8, has no record of that. It counts once the member has read or written something, so only then is mark called.
func (st *settings) hasAccepted(user string, m command.Member, mark func() Mark) bool {
	switch {
	case m.Role == "" || st.needsNoConsent():
		return true
	case m.Consent != command.ConsentUnknown:
		return m.Consent == command.ConsentGiven
	case st.Kind == command.Public || st.Owner == user:
		return true
	}
	at := mark()
	return at.Read > m.Since || len(at.own) > 0
}

func (t *tx) hasAccepted(d *draft, user string, m command.Member) bool {
	return d.settings.hasAccepted(user, m, func() Mark { return t.mark(d, user).Mark })
}

// consentOf returns the consent of a new member whom the user by has added.
func (t *tx) consentOf(d *draft, by, user string) command.Consent {
	switch {
	case !t.has(since.PresenceConsent) || d.settings.needsNoConsent():
		return command.ConsentUnknown
	case by == user:
		return command.ConsentGiven
	}
	return command.ConsentPending
}

// accept records that a user writes in a room, or joins it although they are a member.
func (t *tx) accept(d *draft, user string) {
	m := t.member(d, user)
	if t.hasAccepted(d, user, m) {
		return
	}
	m.Consent = t.consentOf(d, user, user)
	if m.Consent == command.ConsentGiven {
		t.setMember(d, user, m)
	}
	t.noteAccepted(d, user)
}

func (t *tx) noteAccepted(d *draft, user string) {
	t.changed.Accepted = append(t.changed.Accepted, MemberChange{Room: d.key, User: strings.Clone(user)})
}

// HasAccepted reports whether a room may show the presence of a user. It is true for a user who is not a member,
// because only their own subscription can make them present.
func (s *Store) HasAccepted(r *Room, user string) (bool, error) {
	if r.needsNoConsent() {
		return true, nil
	}
	m, err := s.Member(r.Key, user)
	if err != nil {
		return false, err
	}
	accepted := r.hasAccepted(user, m, func() (mark Mark) {
		mark, err = s.Mark(r.Key, user)
		return mark
	})
	return accepted, err
}
