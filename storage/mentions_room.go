package storage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A mention of the whole room writes nothing for its members. The settings list the newest such messages, and a reader
// compares them with the member's read mark.

// roomMention is a message that mentions the whole room.
type roomMention struct {
	Seq    uint64 `cbor:"1,keyasint"`
	Writer string `cbor:"2,keyasint"`
	Expiry int64  `cbor:"3,keyasint,omitempty"` // of the message
}

func unknownMentionAll() command.Result {
	return refused("mention_all must be members, operators or default")
}

// MembersMentionAll reports whether all members may mention the whole room, and not only its moderators.
func (st *settings) MembersMentionAll() bool {
	if st.MentionAll == command.MentionAllDefault {
		return st.Members <= largeRoom
	}
	return st.MentionAll == command.MentionAllMembers
}

// MentionsAll reports whether a message is one of the newest that mention the whole room.
func (st *settings) MentionsAll(seq uint64) bool {
	return slices.ContainsFunc(st.RoomMentions, func(x roomMention) bool { return x.Seq == seq })
}

// namesEverybody reports whether mentions have that of the whole room. Older wills and imports can have it as a name.
func (t *tx) namesEverybody(mentions []string) bool {
	return slices.Contains(mentions, command.Everybody) && t.has(since.Communities)
}

// checkRoomMention refuses a message or an edit that may not mention the whole room.
func (t *tx) checkRoomMention(d *draft, c *command.Append, role Role) command.Result {
	forbidden := func(detail string) command.Result { return command.Result{Outcome: command.Forbidden, Detail: detail} }
	switch {
	case !t.namesEverybody(c.Mentions):
	case c.Type == TypeEdit:
		message, _ := t.referencedMessage(d, c.Target) // checkReference refuses a missing or hidden one.
		if message == nil || message.User != c.From.User {
			break
		}
		if f := t.fold(d.key, c.Target); !t.namesEverybody(t.currentMentions(d, message, &f)) {
			return forbidden("an edit cannot add a mention of the whole room; send a new message")
		}
	case c.From.Admin || c.From.IsService() || rankOf(role) >= rankOperator:
	case role != command.RoleMember:
		return forbidden("only members can mention the whole room; remove all~ from mentions")
	case !d.settings.MembersMentionAll():
		return forbidden(fmt.Sprintf("only owners and operators can mention the whole room, because it has more than %d "+
			"members or its setting mention_all says so; remove all~ from mentions", largeRoom))
	}
	return command.Result{}
}

// addRoomMention lists a message. It replaces the oldest one at the limit.
func (t *tx) addRoomMention(d *draft, message *Entry) {
	all := d.settings.RoomMentions
	at, isListed := slices.BinarySearchFunc(all, message.Seq, func(x roomMention, seq uint64) int {
		return cmp.Compare(x.Seq, seq)
	})
	if !isListed {
		all = slices.Insert(slices.Clone(all), at, roomMention{message.Seq, message.User, message.Expiry})
		t.setRoomMentions(d, all[max(0, len(all)-maxUnreadMentions):])
	}
}

// endRoomMentions removes the mentions in the messages from..to.
func (t *tx) endRoomMentions(d *draft, from, to uint64) {
	isGone := func(x roomMention) bool { return x.Seq >= from && x.Seq <= to }
	if all := d.settings.RoomMentions; slices.ContainsFunc(all, isGone) {
		t.setRoomMentions(d, slices.DeleteFunc(slices.Clone(all), isGone))
	}
}

func (t *tx) removeNameFromRoomMention(d *draft, seq uint64) {
	all := d.settings.RoomMentions
	if i := slices.IndexFunc(all, func(x roomMention) bool { return x.Seq == seq }); i >= 0 {
		all = slices.Clone(all)
		all[i].Writer = DeletedUser
		t.setRoomMentions(d, all)
	}
}

func (t *tx) setRoomMentions(d *draft, all []roomMention) {
	d.changeSettings().RoomMentions, d.described = all, true // The rows of all members have the count.
	t.stampRoom(d)
}

// HasRoomMentionAfter reports whether a message after a member's mark mentions the whole room.
func (r *Room) HasRoomMentionAfter(m *Mark) bool {
	return len(r.RoomMentions) > 0 && r.RoomMentions[len(r.RoomMentions)-1].Seq > m.Read
}

// Mentions returns the number of unread messages that mention a member, by name or with the whole room.
func (s *Store) Mentions(r *Room, user string, m *Mark) (uint64, error) {
	if !m.HasExtra() && !r.HasRoomMentionAfter(m) {
		return 0, nil
	}
	now := s.Now()
	n := m.Mentions(r, now)
	if m.Choices().At(r, now).Notify == command.NotifyNone {
		return n, nil
	}
	for _, x := range r.RoomMentions {
		isUnread := x.Seq > m.Read && x.Seq >= r.Head.First && (x.Expiry == 0 || x.Expiry > now)
		if !isUnread || x.Writer == user || m.hasMention(x.Seq) {
			continue
		}
		isBlocked, err := s.Blocked(r.Key.NS, user, x.Writer)
		if err != nil {
			return 0, err
		}
		n += countIf(!isBlocked)
	}
	return min(n, maxUnreadMentions), nil
}
