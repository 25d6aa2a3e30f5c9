package storage

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// ImportedHistory is the progress of the imports from another system into a room.
type ImportedHistory struct {
	Source  string `cbor:"1,keyasint"`
	LastID  uint64 `cbor:"2,keyasint,omitempty"`
	LastSeq uint64 `cbor:"3,keyasint,omitempty"` // of that message
	FirstN  uint64 `cbor:"4,keyasint,omitempty"` // of the first message since the last End; 0 = none
}

// Histories calls f for the rooms after a name that were imported from another system. f must not use the store.
func (s *Store) Histories(ns, after string, f func(room string, p *Imported) (more bool)) error {
	prefix := key(prefixSearch, importKind+ns)
	return s.scan(prefix, append(importKey(RoomKey{NS: ns, Room: after}), 0), func(k, v []byte) (bool, error) {
		var p Imported
		err := decodeRecord(v, &p)
		return err == nil && (p.History == nil || f(string(k[len(prefix):len(k)-1]), &p)), err
	})
}

func (t *tx) importHistory(c *command.ImportHistory) command.Result {
	if !c.By.Admin {
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can import rooms"}
	}
	d := t.room(c.Room)
	var p Imported
	t.getRecord(importKey(d.key), &p)
	if r := t.beginHistory(d, &p, c); r.Outcome != command.Done {
		return r
	}
	r := t.importMessages(d, &p, c)
	isChild := d.settings.Parent != "" || (p.Room != nil && p.Room.Parent != "")
	for i := 0; i < len(c.Members) && r.Outcome == command.Done && !isChild; i++ {
		r = t.importReader(d, p.History, c.Members[i])
	}
	if c.End && r.Outcome == command.Done {
		if p.History.FirstN = 0; p.Room != nil {
			p.Room.Pinned = d.settings.Pinned
			r = cmp.Or(t.openImported(d, &p, 0), r)
		} else if t.has(since.ImportedMarks) {
			t.importMentions(d)
			t.importOwnMessages(d)
		}
	}
	t.set(importKey(d.key), encodeRecord(p))
	r.Seq = d.head.Seq
	if d.head.Seq > p.Base {
		r.TS = d.head.TS
	}
	return r.WithLastID(p.History.LastID)
}

// beginHistory creates the room, or checks that it has the source of c.
func (t *tx) beginHistory(d *draft, p *Imported, c *command.ImportHistory) command.Result {
	switch isSame := d.exists() && p.History != nil && p.History.Source == c.Source; {
	case isSame && c.Begin != nil && p.Room != nil: // the room is not open yet, so a corrected file replaces its settings
		if t.has(since.ReimportStamps) {
			t.stampRoom(d)
		}
		return t.importSettings(d, p, new(*c.Begin))
	case isSame:
		return command.Result{}
	case c.Begin == nil:
		return refused("the room no longer belongs to this import")
	}
	if r := t.checkImportName(d); r.Outcome != command.Done {
		return r
	}
	*p = Imported{Base: max(d.head.Seq, t.meta.Floor), History: &ImportedHistory{Source: c.Source}}
	return t.importRoom(d, p, new(*c.Begin), c.By)
}

func (t *tx) importMessages(d *draft, p *Imported, c *command.ImportHistory) command.Result {
	h := p.History
	switch {
	case len(c.Messages) == 0:
	case c.LastID != h.LastID:
		return refused("another import writes to this room; wait for its end")
	case c.Head != d.head.Seq:
		return command.Result{Outcome: command.Outdated, Detail: "users keep writing in the room; freeze it, and repeat the import"}
	}
	for i := range c.Messages {
		m := &c.Messages[i]
		e := m.Entry
		if t.deleted(d.key.NS, e.From.User) {
			return refused("user %s was deleted meanwhile; repeat the import", e.From.User)
		}
		if d.head.Seq > p.Base { // times never fall within a room
			e.TS = max(e.TS, d.head.TS)
		}
		if r := t.importEntry(d, &e, p.Base); r.Outcome != command.Done {
			return r
		}
		if h.LastID, h.LastSeq = m.ID, d.head.Seq; h.FirstN == 0 {
			h.FirstN = d.head.N
		}
		for _, r := range m.Reactions {
			if !t.deleted(d.key.NS, r.User) {
				t.importReaction(d, h.LastSeq, r.User, r.Emoji)
			}
		}
		if m.IsPinned && len(d.settings.Pinned) < MaxPinned {
			st := d.changeSettings()
			st.Pinned, d.described = append(slices.Clip(st.Pinned), h.LastSeq), true
		}
	}
	return command.Result{}
}

// importReader adds a member, and moves their mark forward to c.Read. Without c.Read, the imported messages count as
// read, except for a member with an older unread message.
func (t *tx) importReader(d *draft, h *ImportedHistory, c command.HistoryMember) command.Result {
	if !command.ValidName(c.User) || t.deleted(d.key.NS, c.User) {
		return command.Result{}
	}
	read, hasMark := h.LastSeq, c.Read != nil && t.has(since.ImportedMarks)
	if hasMark {
		read = min(*c.Read, read)
	}
	if !t.has(since.ImportedBans) {
		c.Muted, c.Banned = 0, 0
	}
	switch was := t.member(d, c.User); {
	case !was.Known() && c.Banned != 0:
		banned := command.Member{Banned: c.Banned, Muted: c.Muted}
		return t.importMember(d, &command.ImportMember{User: c.User, Member: banned})
	case !was.Known() && c.Role != "":
		member := command.Member{Role: c.Role, Since: d.head.Seq, At: t.now, Muted: c.Muted}
		if r := t.checkImportedMember(d, c.User, member); r.Outcome != command.Done {
			return r
		}
		// A hidden history begins with the entry Since, which must therefore be the member's own.
		if t.has(since.ManagedHistory) && d.settings.HistoryFrom > 0 {
			member.Since = t.system(d, command.Actor{User: c.User}, c.Role, "joined").Seq
			member = d.arriving(member)
		}
		t.setImportedMember(d, c.User, member)
		if hasMark && d.settings.HistoryFrom == 0 {
			t.backdateMember(d, c.User, read)
		}
	case was.Role == "":
		return command.Result{}
	case !hasMark && (h.FirstN == 0 || t.hasUnread(d, &t.mark(d, c.User).Mark, h.FirstN-1)):
		return command.Result{}
	}
	t.moveMark(&command.MarkOf{Room: d.key, User: c.User, Read: read})
	t.importThreadMark(d, &command.ImportThreadMark{User: c.User, Seq: read})
	return command.Result{}
}

// backdateMember moves the mark of a member who was just added back to read, and Member.Since below it, because threads
// count as read up to Since, and clients show no receipt for a mark at Since. Delivery has already been told that the
// membership begins at the head, so devices and stored sessions do not receive the history.
func (t *tx) backdateMember(d *draft, user string, read uint64) {
	m := t.member(d, user)
	m.Since = max(read, d.head.First) - 1
	t.setMember(d, user, m)
	read = max(read, m.Since)
	t.mark(d, user).set(Mark{Read: read, N: t.countUpTo(d, read), Delivered: read})
}
