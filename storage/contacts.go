package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

// maxAsked limits the unanswered contact requests to a user. Requests beyond it are dropped.
const maxAsked = 1000

// relation is a user's own record of another user. Each field is a log time (ms) since when it is true, 0 = not true.
// FollowUps copy Asked from the other user's list, and Blocked from the record of the pair (blocks.go).
type relation struct {
	Added   int64 `cbor:"1,keyasint,omitempty"` // the user has added the other user
	Asked   int64 `cbor:"2,keyasint,omitempty"` // the other user has added the user
	Blocked int64 `cbor:"3,keyasint,omitempty"` // the user has blocked the other user
}

func relationKey(ns, user, other string) []byte {
	return appendName(key(prefixRelation, ns, user), other)
}

func (t *tx) relation(ns, user, other string) (r relation) {
	t.getRecord(relationKey(ns, user, other), &r)
	return r
}

func (t *tx) setRelation(ns, user, other string, r relation) {
	t.changed.related(ns, user, other)
	was, p := t.relation(ns, user, other), t.userSummary(ns, user)
	was.count(&p, -1)
	r.count(&p, 1)
	t.setUserSummary(ns, user, p)
	k := relationKey(ns, user, other)
	if r == (relation{}) {
		t.del(k)
		return
	}
	t.set(k, encodeRecord(r))
}

// count adds n to each counter of p that includes the relation.
func (r relation) count(p *userSummary, n int) {
	if r.Added != 0 {
		p.Contacts += n
	} else if r.Asked != 0 {
		p.Asked += n
	}
	if r.Blocked != 0 {
		p.Blocks += n
	}
}

// ContactStatus is the relation of a user to another user.
type ContactStatus string

// Values of ContactStatus. The contacts of a user are those with Pending, Requested and Mutual.
const (
	ContactNone      ContactStatus = "none"
	ContactPending   ContactStatus = "pending"   // the user has sent a request
	ContactRequested ContactStatus = "requested" // the user has received a request
	ContactMutual    ContactStatus = "mutual"
	ContactBlocked   ContactStatus = "blocked"
)

func (r relation) status() ContactStatus {
	switch {
	case r.Blocked != 0:
		return ContactBlocked
	case r.Added != 0 && r.Asked != 0:
		return ContactMutual
	case r.Added != 0:
		return ContactPending
	case r.Asked != 0:
		return ContactRequested
	}
	return ContactNone
}

func (t *tx) contact(c *command.Contact) command.Result {
	if c.User == c.Other {
		return command.Result{Outcome: command.Conflict, Detail: "that is your own name"}
	}
	r := t.relation(c.NS, c.User, c.Other)
	if !c.On {
		return t.dropContact(c, r)
	}
	if r.Blocked != 0 {
		return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("you have blocked %s; lift the block first", c.Other)}
	}
	if r.Added != 0 {
		if r.Asked != 0 {
			return command.Result{Present: true}
		}
		// Send the request again. The first one may have been dropped because of a block or a full list.
		return command.Result{Present: true, Outbox: t.queueContact(c, followAsk)}
	}
	p := t.userSummary(c.NS, c.User)
	if c.Max > 0 && p.Contacts >= c.Max {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.contacts",
			Detail: fmt.Sprintf("you have %d contacts, which is the limit; remove some", p.Contacts),
		}
	}
	if day := t.now / msPerDay; p.Day != day {
		p.Day, p.Added = day, 0
	}
	if c.PerDay > 0 && p.Added >= c.PerDay {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.contacts_per_day",
			Detail: fmt.Sprintf("%d contacts added today are the limit; try again tomorrow", c.PerDay),
		}
	}
	p.Added++
	t.setUserSummary(c.NS, c.User, p)
	r.Added = max(t.now, 1)
	t.setRelation(c.NS, c.User, c.Other, r)
	e := t.notifyContact(c.NS, c.User, c.Other, "", "added", r, true)
	return command.Result{Seq: e.Seq, TS: e.TS, Outbox: t.queueContact(c, followAsk)}
}

// dropContact removes the other user from the user's contacts, and rejects their request.
func (t *tx) dropContact(c *command.Contact, r relation) command.Result {
	if r.Added == 0 && r.Asked == 0 {
		return command.Result{Present: true}
	}
	was := r
	r.Added, r.Asked = 0, 0
	t.setRelation(c.NS, c.User, c.Other, r)
	e := t.notifyContact(c.NS, c.User, c.Other, "", "removed", r, true)
	out := command.Result{Seq: e.Seq, TS: e.TS}
	if was.Added != 0 {
		out.Outbox = t.queueContact(c, followNo)
	}
	return out
}

// queueContact adds the effect of the command on the other user's list to the outbox.
func (t *tx) queueContact(c *command.Contact, do followUpKind) uint64 {
	return t.queueFollowUp(&outboxItem{Do: do, Room: RoomKey{NS: c.NS}, User: c.Other, Other: c.User, Name: c.Name})
}

// notifyContact appends the change of a contact to a user's inbox.
func (t *tx) notifyContact(ns, user, other, name, event string, r relation, own bool) *Entry {
	data := append(append([]byte(`{"user":"`), other...), '"')
	if name != "" {
		data = command.AppendString(append(data, `,"name":`...), name)
	}
	data = append(append(append(data, `,"event":"`...), event...), `","status":"`...)
	data = append(append(data, r.status()...), `"}`...)
	return t.appendInbox(ns, user, InboxContact, data, own)
}

// isOwnContactEvent reports whether the owner of the inbox caused the event.
func isOwnContactEvent(event string) bool {
	return event == "added" || event == "removed" || event == "blocked" || event == "unblocked"
}

// followContact applies an outbox item about a contact or a block to the user's own record.
func (t *tx) followContact(it *outboxItem) {
	ns := it.Room.NS
	if t.deleted(ns, it.User) {
		return
	}
	r := t.relation(ns, it.User, it.Other)
	was, event, own := r, "", false
	switch it.Do {
	case followAsk:
		switch {
		case r.Blocked != 0 && r.Added == 0:
			return
		case r.Blocked != 0: // no event now; when the block is lifted, "unblocked" reports the new status
		case r.Asked != 0:
		case r.Added != 0:
			event = "accepted"
		case t.userSummary(ns, it.User).Asked >= maxAsked:
			return
		default:
			event = "requested"
		}
		if r.Asked == 0 {
			r.Asked = max(t.now, 1)
		}
		if r.Added != 0 { // the other user may have rejected this user's earlier request: restore it
			t.queueFollowUp(&outboxItem{Do: followYes, Room: it.Room, User: it.Other, Other: it.User})
		}
	case followYes:
		if r.Added == 0 || r.Asked != 0 {
			return
		}
		if r.Asked = max(t.now, 1); r.Blocked == 0 {
			event = "accepted"
		}
	case followNo:
		if r.Asked == 0 {
			return
		}
		if r.Asked = 0; r.Blocked == 0 {
			event = "withdrawn"
		}
	case followBlock:
		t.refuseInvitations(ns, it.User, it.Other)
		if r.Blocked, event, own = it.At, "blocked", true; r.Added == 0 {
			r.Asked = 0
		}
	case followUnblock:
		r.Blocked, event, own = 0, "unblocked", true
	}
	if r != was {
		t.setRelation(ns, it.User, it.Other, r)
	}
	if event == "" {
		return
	}
	if e := t.notifyContact(ns, it.User, it.Other, it.Name, event, r, own); event == "requested" {
		t.appendFeedRequest(ns, it.User, e)
	}
}

// ContactOf is one contact of a user, or an unanswered request.
type ContactOf struct {
	User   string
	Status ContactStatus // ContactPending, ContactRequested or ContactMutual
	Since  int64         // log time (ms) of the first request between the two
}

// Contacts returns at most limit contacts of the user, in byte order, starting after the given name. Unanswered
// requests are included; blocked users are not.
func (s *Store) Contacts(ns, user, after string, limit int) (out []ContactOf, err error) {
	err = s.relations(ns, user, after, func(other string, r relation) bool {
		if st := r.status(); st != ContactNone && st != ContactBlocked && len(out) < limit {
			since := r.Added
			if since == 0 || r.Asked != 0 && r.Asked < since {
				since = r.Asked
			}
			out = append(out, ContactOf{User: other, Status: st, Since: since})
		}
		return len(out) < limit
	})
	return out, err
}

// ContactStatus returns the relation of a user to another user, according to the user's own record.
func (s *Store) ContactStatus(ns, user, other string) (ContactStatus, error) {
	r, err := s.relation(ns, user, other)
	return r.status(), err
}

func (s *Store) relation(ns, user, other string) (r relation, err error) {
	_, err = s.getRecord(relationKey(ns, user, other), &r)
	return r, err
}

// MutualContacts reports whether both users have added each other. A block does not change that; see Blocked.
func (s *Store) MutualContacts(ns, a, b string) (bool, error) {
	one, err := s.relation(ns, a, b)
	if err != nil || one.Added == 0 {
		return false, err
	}
	other, err := s.relation(ns, b, a)
	return other.Added != 0, err
}

// EachContact calls f for each mutual contact of a user, according to the user's own records, until f returns false.
func (s *Store) EachContact(ns, user string, f func(other string) (more bool)) error {
	return s.relations(ns, user, "", func(other string, r relation) bool {
		return r.status() != ContactMutual || f(other)
	})
}

// HasRelations reports whether a user has a contact, a request or a block.
func (s *Store) HasRelations(k UserKey) (found bool, err error) {
	err = s.relations(k.NS, k.User, "", func(string, relation) bool {
		found = true
		return false
	})
	return found, err
}

// relations calls f for each record that a user has of other users, in byte order, starting after the given name, until
// f returns false.
func (s *Store) relations(ns, user, after string, f func(other string, r relation) (more bool)) error {
	prefix := key(prefixRelation, ns, user)
	var start []byte
	if after != "" {
		start = append(append(append([]byte(nil), prefix...), after...), separator)
	}
	return s.scan(prefix, start, decodeEach(func(k []byte, r *relation) bool {
		return f(string(k[len(prefix):]), *r)
	}))
}
