package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

// With the rule AcceptInvitations, an invited user becomes a member only by a Join. Until then the room stores an
// invitation, which gives no other right. A FollowUp copies it to the user's list of invitations.

// InboxInvitation is the type of the inbox entry for an invitation that the user must accept.
const InboxInvitation = "invitation"

// Limits of invitations that wait for an answer.
const (
	maxInvitedToRoom     = 10_000
	maxInvitationsOfUser = 1000 // not exact, since the user's list lags behind by its FollowUps
)

// Kinds of outbox items about invitations. Other is the inviting user.
const (
	followInvitation    followUpKind = iota + 130 // adds the invitation to the user's list
	followInvitationEnd                           // removes it from that list
	followRefusal                                 // the user has blocked Other: ends the invitation in the room
)

// Invitation is an invitation that waits for an answer.
type Invitation struct {
	By string `cbor:"1,keyasint"`
	At int64  `cbor:"2,keyasint"` // log time, ms

	Name string `cbor:"-"` // in the list of a room the invited user, in the list of a user the room
}

func invitedKey(k RoomKey, user string) []byte {
	return appendName(key(prefixInvited, k.NS, k.Room), user)
}

func invitationKey(k RoomKey, user string) []byte {
	return appendName(key(prefixInvitation, k.NS, user), k.Room)
}

// invitationAt returns the invitation with a key, or nil.
func (t *tx) invitationAt(k []byte) *Invitation {
	return findRecord[Invitation](t, k)
}

// invitation returns the invitation of a user to a room, or nil. It reads nothing for a room without invitations.
func (t *tx) invitation(d *draft, user string) *Invitation {
	if d.settings == nil || d.settings.Invited == 0 {
		return nil
	}
	return t.invitationAt(invitedKey(d.key, user))
}

// mustAccept reports whether an invitation would wait for the user's answer.
func (t *tx) mustAccept(ns string, by command.Actor, user string) bool {
	return t.rules.of(ns).AcceptInvitations && user != by.User
}

// checkInvitationsOf refuses another invitation of a user who has not answered too many.
func (t *tx) checkInvitationsOf(ns, user string) command.Result {
	if len(t.firstNames(key(prefixInvitation, ns, user), maxInvitationsOfUser)) < maxInvitationsOfUser {
		return command.Result{}
	}
	return command.Result{
		Outcome: command.Limit,
		Detail:  fmt.Sprintf("%q has %d unanswered invitations, which is the limit; try again later", user, maxInvitationsOfUser),
	}
}

// addInvitation stores an invitation and notifies the user. It appends no entry, since the members have not changed.
func (t *tx) addInvitation(d *draft, c *command.Moderate) command.Result {
	if t.invitation(d, c.User) != nil {
		return command.Result{Pending: true, Present: true, Seq: d.head.Seq}
	}
	if d.settings.Invited >= maxInvitedToRoom {
		return command.Result{
			Outcome: command.Limit,
			Detail:  fmt.Sprintf("the room has %d unanswered invitations, which is the limit; withdraw some with mod.kick", maxInvitedToRoom),
		}
	}
	if r := t.checkInvitationsOf(d.key.NS, c.User); r.Outcome != command.Done {
		return r
	}
	d.changeSettings().Invited++
	t.indexName(d.key, c.User, 0)
	t.indexName(d.key, c.By.User, 0)
	t.set(invitedKey(d.key, c.User), encodeRecord(Invitation{By: c.By.User, At: t.now}))
	name := command.AppendString([]byte(`,"name":`), d.settings.Name)
	reason := c.Reason
	if t.isStrangerTo(d.key.NS, c.By, c.User) {
		reason = ""
	}
	return command.Result{Pending: true, Seq: d.head.Seq, TS: t.now, Outbox: t.queueFollowUp(&outboxItem{
		Do: followInvitation, Room: d.key, User: c.User, Other: c.By.User, At: t.now,
		Note: newNotification(InboxInvitation, d.key, c.By, c.User, d.head.Seq, name).withReason(reason),
	})}
}

// endInvitation ends the invitation of a user to a room. It returns the number of the outbox item, 0 if there was none.
func (t *tx) endInvitation(d *draft, user string) (outbox uint64) {
	if t.invitation(d, user) == nil {
		return 0
	}
	d.changeSettings().Invited--
	t.del(invitedKey(d.key, user))
	return t.queueFollowUp(&outboxItem{Do: followInvitationEnd, Room: d.key, User: user})
}

// decline gives the same result for a room without an invitation as for no room, so that it reveals none.
func (t *tx) decline(c *command.Decline) command.Result {
	outbox := t.endInvitation(t.room(c.Room), c.By.User)
	return command.Result{Present: outbox == 0, Outbox: outbox}
}

// applyInvitationItem applies an outbox item about an invitation.
func (t *tx) applyInvitationItem(it *outboxItem) {
	switch it.Do {
	case followInvitation:
		t.set(invitationKey(it.Room, it.User), encodeRecord(Invitation{By: it.Other, At: it.At}))
	case followInvitationEnd:
		t.del(invitationKey(it.Room, it.User))
		t.changed.Uninvited = append(t.changed.Uninvited, UserKey{NS: it.Room.NS, User: it.User})
	default:
		d := t.room(it.Room)
		if inv := t.invitation(d, it.User); inv != nil && inv.By == it.Other {
			t.endInvitation(d, it.User)
		}
	}
}

// refuseInvitations ends the invitations that a user has from a user whom they have blocked.
func (t *tx) refuseInvitations(ns, user, blocked string) {
	for _, room := range t.firstNames(key(prefixInvitation, ns, user), 2*maxInvitationsOfUser) {
		k := RoomKey{NS: ns, Room: room}
		if inv := t.invitationAt(invitationKey(k, user)); inv != nil && inv.By == blocked {
			t.queueFollowUp(&outboxItem{Do: followRefusal, Room: k, User: user, Other: blocked})
		}
	}
}

// deleteInvitations ends the invitations to a room that is deleted.
func (t *tx) deleteInvitations(x *deleteTarget) {
	if d := x.room; d.settings.Invited > 0 && !x.isPaged {
		for _, user := range t.firstNames(key(prefixInvited, d.key.NS, d.key.Room), maxInvitedToRoom) {
			t.endInvitation(d, user)
		}
	}
}

// isInvitationWith reports whether a user has received or given the invitation.
func isInvitationWith(k, v []byte, u UserKey) bool {
	var inv Invitation
	_, user := cutRoom(k, u.NS)
	return user == u.User || user != "" && mayName(v, u) && decodeRecord(v, &inv) == nil && inv.By == u.User
}

func (t *tx) forgetInvitation(x *deleteTarget, k []byte) {
	if isInvitationWith(k, t.get(k), x.user) {
		room, user := cutRoom(k, x.user.NS)
		t.endInvitation(t.room(room), user)
	}
}

// InvitedUsers returns at most limit invitations to a room, in byte order of their users, starting after the given name.
func (s *Store) InvitedUsers(k RoomKey, after string, limit int) ([]Invitation, error) {
	return s.invitations(key(prefixInvited, k.NS, k.Room), after, limit)
}

// InvitationsOf returns at most limit invitations of a user, in byte order of their rooms, starting after the given name.
func (s *Store) InvitationsOf(ns, user, after string, limit int) ([]Invitation, error) {
	return s.invitations(key(prefixInvitation, ns, user), after, limit)
}

// IsInvited reports whether a room has an invitation for a user. The user's list shows a change a moment later.
func (s *Store) IsInvited(k RoomKey, user string) (bool, error) {
	b, err := s.read(invitedKey(k, user))
	if b == nil {
		return false, err
	}
	r, err := s.Room(k) // a large room loses its invitations after its deletion
	return r != nil, err
}

func (s *Store) invitations(prefix []byte, after string, limit int) (out []Invitation, err error) {
	start := append([]byte(string(prefix)+after), separator)
	err = s.scan(prefix, start, decodeEach(func(k []byte, inv *Invitation) bool {
		inv.Name = string(k[len(prefix):])
		out = append(out, *inv)
		return len(out) < limit
	}))
	return out, err
}
