package storage

import (
	"slices"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

// In a quiet room, a user who joins, leaves or gets a role causes no entry, no notification and no row for the other
// members. Mutes and bans keep their entries, which have their reasons.

// FeedMember is the Event of such a change. Its Data has the form of the entry, without display name and reason.
const FeedMember = "member"

// pushMemberChange appends the system entry for a change of members. A quiet room only takes a position for the audit
// record, and the result is then no stored entry, but has the seq of the head.
func (t *tx) pushMemberChange(d *draft, by command.Actor, role Role, tail []byte) *Entry {
	if !d.settings.IsQuiet {
		return t.push(d, TypeSystem, by, "", role, tail, 0)
	}
	t.meta.Pos++
	e := &Entry{Type: TypeSystem, User: by.User, Seq: d.head.Seq, N: d.head.N, Pos: t.meta.Pos, TS: t.now}
	if t.feed.On {
		event := appendJSON(nil, d.key, e, command.Actor{User: by.User}, "", tail)
		data := text.WithMember(text.Member(event, "data"), "reason", nil)
		data = slices.Concat(data[:len(data)-1], []byte(`,"quiet":true}`))
		t.appendFeed(FeedItem{Room: d.key, At: t.now, Event: FeedMember, Data: text.WithMember(event, "data", data)})
	}
	return e
}

// arriving returns a new member whose Since is the result of pushMemberChange.
func (d *draft) arriving(m command.Member) command.Member {
	m.IsQuiet = d.settings.IsQuiet
	m.IsHidden = m.IsQuiet && d.settings.HistoryFrom > 0
	return m
}

// unlessQuiet returns the notification about a change of members, or nil in a quiet room.
func (d *draft) unlessQuiet(n *notification) *notification {
	if d.settings.IsQuiet {
		return nil
	}
	return n
}

// joinChangesRows reports whether the other members get a row when a user joins or leaves. Those of a quiet room get it
// only at the size that changes the defaults of notify and mention_all.
func (st *settings) joinChangesRows() bool {
	return !st.IsQuiet || st.Members == largeRoom || st.Members == largeRoom+1
}

// usersPerCommand returns how many users one command may change, since each has a record in every child too.
func (st *settings) usersPerCommand() int { return MaxPageUsers / (1 + len(st.Children)) }

func (t *tx) changeMembers(c *command.ChangeMembers) command.Result {
	d := t.room(c.Room)
	switch {
	case !c.By.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "only admins and service keys can change many members"}
	case len(c.Users) > MaxPageUsers:
		return tooManyUsers()
	case !d.exists():
		return noRoom(c.Room)
	case d.settings.Parent != "":
		return d.hasMembersOfParent()
	}
	var out command.Result
	var refusals []command.Refusal
	handled, changed := 0, 0
	for ; handled < len(c.Users) && changed < d.settings.usersPerCommand(); handled++ {
		user := c.Users[handled]
		r := t.dispatch(&command.Moderate{
			Room: c.Room, By: c.By, Act: c.Act, User: user, Reason: c.Reason, MaxMembers: c.MaxMembers,
		})
		if r.Outcome != command.Done {
			refusals = append(refusals, command.Refusal{Name: user, Outcome: r.Outcome, Text: r.Text()})
		} else if !r.Present {
			changed++
		}
		out.Outbox, out.Pending = max(out.Outbox, r.Outbox), out.Pending || r.Pending
	}
	out.Present = changed == 0
	return out.WithCount(uint64(handled)).WithRefusals(refusals)
}

// isOfMembers reports whether an action is one that a quiet room keeps quiet.
func isOfMembers(act command.Act) bool {
	return slices.Contains([]command.Act{command.ActInvite, command.ActKick, command.ActRole}, act)
}
