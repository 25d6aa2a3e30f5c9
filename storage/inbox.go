package storage

import (
	"strconv"
	"strings"

	"github.com/madang-chat/madang/storage/command"
)

// Types of the entries of an inbox.
const (
	InboxInvited   = "invited"
	InboxRemoved   = "removed"
	InboxRole      = "role"
	InboxMentioned = "mentioned"
	InboxContact   = "contact"
)

// Limits of inboxes. An inbox keeps its newest entries. It is trimmed in steps, so that most entries trim nothing.
const (
	inboxKept = 1000
	inboxStep = 100
)

// notification is a notification for an inbox. The outbox carries it there.
type notification struct {
	Type string `cbor:"1,keyasint"`
	Data []byte `cbor:"2,keyasint"`           // JSON object
	By   string `cbor:"3,keyasint,omitempty"` // user who caused it

	Reason string `cbor:"4,keyasint,omitempty"` // reason given by that user; added at the end of Data
}

// newNotification returns the notification for a user about an action of another user in a room: {"room","by","at"} and
// the members in more. It returns nil if no notification is needed: for the user's own actions, and for users without
// an inbox.
func newNotification(typ string, k RoomKey, by command.Actor, user string, at uint64, more []byte) *notification {
	if by.User == user || !command.HasInbox(user) {
		return nil
	}
	data := append(append([]byte(`{"room":"`), k.Room...), '"')
	if by.User != "" {
		data = append(append(append(data, `,"by":{"user":"`...), by.User...), '"')
		if by.Name != "" {
			data = command.AppendString(append(data, `,"name":`...), by.Name)
		}
		data = append(data, '}')
	}
	data = strconv.AppendUint(append(data, `,"at":`...), at, 10)
	return &notification{Type: typ, Data: append(append(data, more...), '}'), By: by.User}
}

// reasonJSON returns the JSON member with the reason, or nothing without a reason.
func reasonJSON(reason string) []byte {
	if reason == "" {
		return nil
	}
	return command.AppendString([]byte(`,"reason":`), reason)
}

// withReason sets the reason that the acting user gave. n may be nil.
func (n *notification) withReason(reason string) *notification {
	if n != nil {
		n.Reason = reason
	}
	return n
}

// notify appends a notification to a user's inbox. If the user has blocked the sender, mentions and invitations are
// dropped and the reason is left out. Users still learn of changes of their own membership.
func (t *tx) notify(ns, user string, n *notification) {
	if t.deleted(ns, user) {
		return
	}
	data := n.Data
	if n.By != "" && t.relation(ns, user, n.By).Blocked != 0 {
		if n.Type == InboxMentioned || n.Type == InboxInvited || n.Type == InboxInvitation {
			return
		}
	} else if n.Reason != "" {
		data = append(append(data[:len(data)-1:len(data)-1], reasonJSON(n.Reason)...), '}')
	}
	if e := t.appendInbox(ns, user, n.Type, data, false); n.Type == InboxInvitation {
		t.appendFeedRequest(ns, user, e)
	}
}

// isKnownUser reports whether the store knows a user: by an account, stored sessions, created rooms, contacts or an
// inbox. Other users may exist by a token alone, but nothing is stored for them, because the name may be made up.
func (t *tx) isKnownUser(ns, user string) bool {
	k := UserKey{NS: ns, User: user}
	if rec := t.user(k); rec != nil && rec.asUser(k).HasAccount() {
		return true
	}
	return t.counts(ns, user) != (userCounts{}) || t.userSummary(ns, user) != (userSummary{}) ||
		t.room(command.InboxLog(ns, user)).exists()
}

// appendInbox appends an entry to a user's inbox. An entry about the user's own action is marked as read if all entries
// before it are read.
func (t *tx) appendInbox(ns, user, typ string, data []byte, own bool) *Entry {
	d := t.ownLog(command.InboxLog(ns, user), command.Inbox)
	p := t.userSummary(ns, user)
	read := p.ReadN == d.head.N
	e := t.push(d, typ, command.Actor{}, "", "", append([]byte(`,"data":`), data...), 0)
	if own && read {
		t.readInbox(d, user, p, e.Seq)
	}
	if kept := d.head.Kept(); kept >= inboxKept+inboxStep {
		t.trim(&command.Trim{Room: d.key, Upto: d.head.At(kept - inboxKept - 1), MaxCount: inboxKept})
	}
	return e
}

// userSummary is the record of a user's inbox and contacts.
type userSummary struct {
	Read     uint64 `cbor:"1,keyasint,omitempty"` // seq up to which the inbox is read
	ReadN    uint64 `cbor:"2,keyasint,omitempty"` // number of entries up to Read
	Contacts int    `cbor:"3,keyasint,omitempty"`
	Asked    int    `cbor:"4,keyasint,omitempty"` // unanswered requests of other users
	Blocks   int    `cbor:"5,keyasint,omitempty"`
	Day      int64  `cbor:"6,keyasint,omitempty"` // days since the epoch, of log time
	Added    int    `cbor:"7,keyasint,omitempty"` // contacts added on that day
}

// mark returns the read position in the inbox.
func (p *userSummary) mark() Mark { return Mark{Read: p.Read, N: p.ReadN, Delivered: p.Read} }

func userSummaryKey(ns, user string) []byte { return appendName(key(prefixUserSummary, ns), user) }

func (t *tx) userSummary(ns, user string) (p userSummary) {
	t.getRecord(userSummaryKey(ns, user), &p)
	return p
}

func (t *tx) setUserSummary(ns, user string, p userSummary) {
	k := userSummaryKey(ns, user)
	if p == (userSummary{}) {
		t.del(k)
		return
	}
	t.set(k, encodeRecord(p))
}

func (t *tx) inboxRead(c *command.InboxRead) command.Result {
	d := t.room(command.InboxLog(c.NS, c.User))
	if !d.exists() {
		return command.Result{Present: true}
	}
	p := t.userSummary(c.NS, c.User)
	seq := min(c.Seq, d.head.Seq)
	if seq <= p.Read {
		return command.Result{Present: true, Seq: p.Read}
	}
	t.readInbox(d, c.User, p, seq)
	return command.Result{Seq: seq}
}

func (t *tx) readInbox(d *draft, user string, p userSummary, seq uint64) {
	p.Read, p.ReadN = seq, t.countUpTo(d, seq)
	t.setUserSummary(d.key.NS, user, p)
	t.changed.Marks = append(t.changed.Marks, MarkChange{
		Room: d.key, User: strings.Clone(user), Mark: p.mark(), Read: true,
	})
}

// InboxMark returns the read position of a user in the inbox.
func (s *Store) InboxMark(ns, user string) (Mark, error) {
	p, err := s.userSummary(ns, user)
	return p.mark(), err
}

func (s *Store) userSummary(ns, user string) (p userSummary, err error) {
	_, err = s.getRecord(userSummaryKey(ns, user), &p)
	return p, err
}

// ownLog returns the draft of one of the broker's own logs: the inbox of a user, or the broadcasts of a namespace. It
// creates the log if necessary.
//
// The code of rooms numbers, stores, trims, reads and resumes these logs, under names that no room can have. They have
// no members, and no command of a client can create, join, moderate or delete them.
func (t *tx) ownLog(k RoomKey, kind command.RoomKind) *draft {
	d := t.room(k)
	if !d.exists() {
		t.makeRoom(d, "", kind, "", command.GuestNone)
	}
	return d
}
