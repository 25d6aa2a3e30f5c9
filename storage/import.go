package storage

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Imported is the progress of an import into a room.
type Imported struct {
	File  [16]byte            `cbor:"1,keyasint"`
	Lines uint64              `cbor:"2,keyasint"`
	Upto  [16]byte            `cbor:"3,keyasint"`
	Room  *command.ImportRoom `cbor:"4,keyasint,omitempty"` // settings that the room gets at the end; nil = the import has ended

	MadePos uint64 `cbor:"5,keyasint"` // position at which the import created the room

	// Since level 4.
	Base    uint64           `cbor:"6,keyasint,omitempty"` // the last seq of a deleted room of the same name
	History *ImportedHistory `cbor:"7,keyasint,omitempty"` // nil = the file is an export of Madang
}

// maxHoles limits the holes that an import may leave in a room, because the head stores all of them.
const maxHoles = 100

// importKey returns the key of the progress of an import. Its first byte is that of the search index, but the record is
// replicated and not part of the index.
func importKey(k RoomKey) []byte { return key(prefixSearch, importKind+k.NS, k.Room) }

const importKind = "I"

// Import returns the progress of the newest import into the room; nil if there was none.
func (s *Store) Import(k RoomKey) (*Imported, error) {
	p := new(Imported)
	if isFound, err := s.getRecord(importKey(k), p); !isFound {
		return nil, err
	}
	return p, nil
}

func (t *tx) importLines(c *command.Import) command.Result {
	if !c.By.Admin {
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can import rooms"}
	}
	d := t.room(c.Room)
	var p Imported
	t.getRecord(importKey(d.key), &p)
	same := p.Lines > 0 && p.File == c.File && d.exists() && d.settings.MadePos == p.MadePos
	if c.From == 1 && !same {
		if r := t.checkImportName(d); r.Outcome != command.Done {
			return r
		}
		p = Imported{File: c.File, Base: d.head.Seq}
	} else if !same {
		return command.Result{Outcome: command.Conflict, Detail: "the room no longer belongs to this import"}
	}
	if c.From > p.Lines+1 {
		detail := fmt.Sprintf("the next line must be %d", p.Lines+1)
		return command.Result{Outcome: command.Conflict, Detail: detail}.WithCount(p.Lines)
	}
	r := command.Result{Duplicate: true}
	n := c.From - 1
	for i := range c.Lines {
		if n += 1 + uint64(c.Lines[i].FileLines); n <= p.Lines {
			continue
		}
		r.Duplicate = false
		line := renumbering(p.Base).line(c.Lines[i])
		if refused := t.importExportLine(d, &p, line, c); refused.Outcome != command.Done || t.err != nil {
			r = refused
			r.Detail = fmt.Sprintf("line %d: %s", p.Lines+1+uint64(c.Lines[i].FileLines), refused.Detail)
			break
		}
		p.Lines += 1 + uint64(c.Lines[i].FileLines)
		p.Upto = c.Lines[i].Upto
	}
	if p.Lines > 0 {
		t.set(importKey(d.key), encodeRecord(p))
	}
	return r.WithCount(p.Lines)
}

// checkImportName refuses a name that is in use. Below level 4 that includes the name of a deleted room with entries.
func (t *tx) checkImportName(d *draft) command.Result {
	switch {
	case !t.has(since.ReusedRoomNames) && (d.exists() || d.head.Seq > 0):
		return refused("room %q exists or has existed; an import needs a new name", d.key.Room)
	case d.exists():
		return refused("room %q exists; delete it, or give the import a new name", d.key.Room)
	case d.settings.isBeingDeleted():
		return refused("the deletion of room %q has not finished; try again in a moment", d.key.Room)
	}
	return command.Result{}
}

// deleteImport deletes the progress of an import, which can have the settings of the room.
func (t *tx) deleteImport(x *deleteTarget) {
	if p := findRecord[Imported](t, importKey(x.room.key)); p != nil && p.History != nil {
		t.noteDeletedSource(x.room.key.NS, p.History.Source, command.Erase)
	}
	if t.has(since.ImportCleanup) {
		t.del(importKey(x.room.key))
	}
}

func refused(format string, args ...any) command.Result {
	return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf(format, args...)}
}

func (t *tx) importLine(d *draft, p *Imported, l *command.ImportLine, c *command.Import) command.Result {
	if (l.Room != nil) != (p.Lines == 0) {
		return refused("the first line must describe the room, and no other line may")
	}
	if p.Room == nil && p.Lines > 0 {
		return refused("there are lines after the end")
	}
	switch {
	case l.Room != nil:
		return t.importRoom(d, p, l.Room, c.By)
	case l.Entry != nil:
		return t.importEntry(d, l.Entry, p.Base)
	case l.State != nil:
		return t.importState(d, l.State)
	case l.Member != nil && p.Room.Parent != "": // A child gets those of its parent.
	case l.Member != nil:
		l.Member.Member.IsHidden = l.Member.Member.IsQuiet && p.Room.HistoryFrom > 0
		return t.importMember(d, l.Member)
	case l.Mark != nil:
		if t.member(d, l.Mark.User).Role != "" {
			read := min(l.Mark.Read, d.head.Seq)
			t.mark(d, l.Mark.User).set(Mark{Read: read, N: t.countUpTo(d, read), Delivered: max(read, min(l.Mark.Delivered, d.head.Seq))})
		}
	case l.ThreadMark != nil:
		t.importThreadMark(d, l.ThreadMark)
	case l.Reaction != nil:
		t.importReaction(d, l.Reaction.Seq, l.Reaction.User, l.Reaction.Emoji)
	case l.Annotation != nil:
		t.importAnnotation(d, l.Annotation)
	case l.End:
		return t.openImported(d, p, c.ExportedAt)
	default:
		return refused("this version does not know this kind of line")
	}
	return command.Result{}
}

// openImported gives a room its settings at the end of its import.
func (t *tx) openImported(d *draft, p *Imported, exportedAt int64) command.Result {
	if bad := t.checkParent(d, p.Room.Kind, p.Room.Parent); bad.Outcome != command.Done {
		return bad
	}
	if p.Room.Parent != "" && d.settings.users() > 0 { // No call could remove them from a child.
		return refused("the room has got members, mutes or bans during its import, but a child has only those of its " +
			"parent; delete the room, and repeat the import")
	}
	r, st := p.Room, d.changeSettings()
	t.addDirectUsers(d, exportedAt)
	st.Kind, st.Guest, st.Frozen, st.Slow = r.Kind, r.Guest, r.Frozen, max(r.Slow, 0)
	if !r.IsManaged {
		st.Guest = t.guestOrNone(r.Kind, r.Guest)
	}
	st.HistoryFrom, st.MaxLength, st.NoFiles = min(r.HistoryFrom, d.head.Seq+1), r.MaxLength, r.NoFiles
	st.MinLevel, st.NoRepeats = max(r.MinLevel, 0), r.NoRepeats
	st.IsQuiet, st.MentionAll = r.IsQuiet, r.MentionAll
	d.setPair(st.Pair) // The room was private during its import.
	st.Pinned = slices.DeleteFunc(slices.Clone(r.Pinned), func(seq uint64) bool {
		e, _ := t.referencedMessage(d, seq)
		return e == nil || e.Erased > 0
	})
	st.Pinned = st.Pinned[:min(len(st.Pinned), MaxPinned)]
	t.importMentions(d)
	t.importOwnMessages(d)
	d.accessChanged, d.described = true, true
	t.stampRoom(d)
	if r.Parent != "" {
		t.adopt(d, r.Parent)
	}
	p.Room = nil
	return command.Result{}
}

func (t *tx) importRoom(d *draft, p *Imported, r *command.ImportRoom, by command.Actor) command.Result {
	if bad := t.importSettings(d, p, r); bad.Outcome != command.Done {
		return bad
	}
	if d.head.Said > 0 {
		d.head.SaidTS = d.settings.Made
	}
	t.setUncached(auditKey(d.key, t.meta.Pos+1), encodeRecord(AuditRecord{At: t.now, By: by.User, Act: "import"}))
	t.meta.Pos++ // the position of the audit record
	return command.Result{}
}

// importSettings sets what an unfinished room has of r. It creates the room at the start of an import.
func (t *tx) importSettings(d *draft, p *Imported, r *command.ImportRoom) command.Result {
	isDirect := t.directUsers(d.key.Room) != nil
	switch {
	case !d.key.IsRoom() || r.Kind != command.Public && r.Kind != command.Private && r.Kind != command.Direct || !r.Guest.Known() || r.StateBy > command.StateByOperators || r.BeforeSend > command.BeforeSendClosed || r.StateMS < 0 || r.LiveMS < 0 || r.Made < 0:
		return refused("there is no such room")
	case !r.Notify.Known():
		return unknownNotify()
	case !r.MentionAll.Known():
		return unknownMentionAll()
	case (r.IsQuiet || r.Parent != "") && !r.IsManaged:
		return refused("only a managed room can be quiet or have a parent")
	case r.HistoryFrom > 0 && r.Kind != command.Private:
		return refused("only a private room can hide its history from new members")
	case r.IsManaged && (r.Kind == command.Direct || r.Owner != ""):
		return refused("a managed room is public or private, and has no owner")
	case r.IsManaged && r.Kind == command.Public && !t.has(since.PublicManagedRooms):
		return refused("a managed room is private and has no owner")
	case (r.Kind == command.Direct) != isDirect:
		return refused("a direct room has the name of its two users, and no other room has")
	case isDirect && !command.ValidName(d.key.Room):
		return command.Result{Outcome: command.Forbidden, Detail: "a name has a character that names must not have"}
	}
	attributes, bad := mergeAttributes("room", nil, r.Attributes)
	bad = cmp.Or(bad, t.checkParent(d, r.Kind, r.Parent))
	if bad.Outcome != command.Done {
		return bad
	}
	if !d.exists() {
		t.makeRoom(d, "", command.Private, r.Name, command.GuestDefault)
		d.head.Seq, d.head.First = p.Base, p.Base+1 // an export keeps its numbers, also below the floor
	}
	st := d.changeSettings()
	st.Name, st.Attributes, st.Notify, st.IsManaged = r.Name, attributes, r.Notify, r.IsManaged
	st.Owner, st.StateBy, st.StateMS, st.LiveMS, st.BeforeSend = r.Owner, r.StateBy, r.StateMS, r.LiveMS, r.BeforeSend
	st.BeforeSendByAdmin = r.BeforeSendByAdmin
	t.indexName(d.key, r.Owner, 0)
	if r.Made > 0 {
		st.Made = min(r.Made, t.now)
	}
	if r.HeldAt > 0 { // before the entries, so that none of them expires during the import
		t.setHold(d, min(r.HeldAt, max(t.now, 1)))
	}
	p.Room, p.MadePos = r, st.MadePos
	return command.Result{}
}

// maxImported limits imported numbers, so that the room stays below 2^53 even after new eras.
const maxImported = 1 << 52

// importEntry writes an entry with its original number and time. base is Imported.Base.
func (t *tx) importEntry(d *draft, c *command.ImportEntry, base uint64) command.Result {
	h := &d.head
	seq := c.Seq
	if seq == 0 {
		seq = h.Seq + 1
	}
	first := h.Seq == base
	switch {
	case !command.ValidName(c.From.User) || !command.ValidName(c.Type) || c.Type == "" || !command.ValidName(string(c.Role)):
		return command.Result{Outcome: command.Forbidden, Detail: "a name has a character that names must not have"}
	case seq <= h.Seq:
		return refused("seq %d is taken, or does not come after %d", seq, h.Seq)
	case seq >= maxImported || c.N > seq:
		return refused("seq %d with n %d cannot be", seq, c.N)
	case c.TS < h.TS && (!first || base == 0):
		return refused("its ts %d is below that of the entry before, %d", c.TS, h.TS)
	case c.TS > t.now:
		return refused("its ts %d lies in the future", c.TS)
	case !first && seq > h.Seq+1 && len(h.Holes) >= maxHoles:
		return refused("numbers are missing before seq %d, for the %dth time", seq, maxHoles+1)
	case c.Erased && len(c.Files) > 0:
		return refused("a deleted message has no files")
	}
	files, refusal := t.filesToAttach(d.key, c.Type, "", c.Files)
	if refusal.Outcome != command.Done {
		return refusal
	}
	e := &Entry{Type: c.Type, User: c.From.User, Device: c.Device, Collapse: c.Collapse, Expiry: t.inheritedExpiry(d, c.Type, c.Target)}
	switch {
	case first:
		h.First = seq
		if c.N > 0 {
			h.N = c.N - countIf(e.Message())
		}
	case seq > h.Seq+1:
		h.Holes = append(slices.Clip(h.Holes), Hole{h.Seq + 1, seq - 1})
	}
	if seq > h.Seq+1 {
		d.closeRun()
	}
	h.Seq = seq - 1
	e.Erased = countIf(c.Erased)
	avatar := c.Avatar
	if !isIndexedUser(c.From.User) { // Guests and deleted users have no picture.
		avatar = ""
	}
	t.pushAt(d, e, c.TS, c.From, avatar, c.Role, tailWithFiles(c.Tail, files), c.TTL)
	t.attachFiles(d.key, e, files)
	t.refold(d, e, c)
	return command.Result{}
}

// refold applies an imported entry to the earlier message that it refers to, unless that is already done.
func (t *tx) refold(d *draft, e *Entry, c *command.ImportEntry) {
	if c.ReplyTo > 0 {
		if m, _ := t.referencedMessage(d, c.ReplyTo); m != nil && m.Seq != e.Seq {
			t.countReply(d, c.ReplyTo)
		}
	}
	if c.Target == 0 || e.Message() || e.Type == TypeSystem {
		return
	}
	m, _ := t.referencedMessage(d, c.Target)
	if m == nil || m.Erased > 0 || m.Seq == e.Seq {
		return
	}
	switch e.Type {
	case TypeEdit:
		// the edit loses its name after this
		isOwn := m.User == e.User || (t.has(since.ImportedDeletions) && m.User == DeletedUser)
		if f := t.fold(d.key, m.Seq); len(f.Edits) < maxEdits && isOwn {
			t.addEdit(d, &f, e)
		}
	case TypeDelete:
		t.eraseMessage(d, m, e, &command.Append{From: command.Actor{User: m.User}})
	case TypeReaction:
		if c.Off {
			t.removeReaction(d, m.Seq, e.User, c.Emoji)
		} else {
			t.importReaction(d, m.Seq, e.User, c.Emoji)
		}
	}
}

func (t *tx) importReaction(d *draft, seq uint64, user, emoji string) {
	if m, _ := t.referencedMessage(d, seq); m == nil || m.Erased > 0 || emoji == "" || !command.ValidName(user) {
		return
	}
	f := t.fold(d.key, seq)
	emoji, has := t.countedEmoji(d, &f, user, emoji)
	if has {
		return
	}
	i := slices.IndexFunc(f.Reactions, func(r Reaction) bool { return r.Emoji == emoji })
	switch {
	case i >= 0:
		f.Reactions[i].N++
	case len(f.Reactions) >= maxEmojis:
		return
	default:
		f.Reactions = append(f.Reactions, Reaction{Emoji: emoji, N: 1})
	}
	t.indexName(d.key, user, seq)
	t.set(reactionKey(d.key, seq, user, emoji), []byte{recordVersion})
	t.setFold(d.key, seq, &f)
}

func (t *tx) removeReaction(d *draft, seq uint64, user, emoji string) {
	f := t.fold(d.key, seq)
	emoji, has := t.countedEmoji(d, &f, user, emoji)
	if !has {
		return
	}
	i := slices.IndexFunc(f.Reactions, func(r Reaction) bool { return r.Emoji == emoji })
	if i < 0 {
		return
	}
	t.del(reactionKey(d.key, seq, user, emoji))
	if f.Reactions[i].N--; f.Reactions[i].N == 0 {
		f.Reactions = slices.Delete(f.Reactions, i, i+1)
	}
	t.setFold(d.key, seq, &f)
}

func (t *tx) importState(d *draft, c *command.ImportState) command.Result {
	k := stateKey(d.key, c.Key)
	switch {
	case !command.ValidName(c.Key) || c.Key == "" || len(c.Tail) == 0:
		return command.Result{Outcome: command.Forbidden, Detail: "a name has a character that names must not have"}
	case t.get(k) != nil:
		return refused("state key %s occurs twice", c.Key)
	}
	b := append([]byte(`{"room":"`), d.key.Room...)
	b = append(append(b, '"'), c.Tail...)
	t.indexName(d.key, writerOf(b), 0)
	t.countState(d, false, false, true)
	t.set(k, append(binary.AppendUvarint([]byte{stateVersion}, c.Ver), b...))
	t.changed.state(StateName{Room: d.key, Key: c.Key}, StateWriter{})
	return command.Result{}
}

// mayBeIn reports whether a user may have a role in a room of that name. Only its two users can be members of a direct
// room.
func (t *tx) mayBeIn(room, user string, role Role) bool {
	users := t.directUsers(room)
	return users == nil || role == "" || role == command.RoleMember && slices.Contains(users, user)
}

func (t *tx) importMember(d *draft, c *command.ImportMember) command.Result {
	r := t.checkImportedMember(d, c.User, c.Member)
	if r.Outcome == command.Done {
		t.setImportedMember(d, c.User, c.Member)
	}
	return r
}

func (t *tx) checkImportedMember(d *draft, user string, m command.Member) command.Result {
	was := t.member(d, user)
	switch {
	case !command.ValidName(user) || user == "":
		return command.Result{Outcome: command.Forbidden, Detail: "a name has a character that names must not have"}
	case was.Known():
		return refused("member %s occurs twice", user)
	case m.Role == command.RoleOwner && d.settings.IsManaged:
		return refused("a managed room has no owner; %s cannot be one", user)
	case !t.mayBeIn(d.key.Room, user, m.Role):
		return refused("a direct room has only its two users as members; %s cannot be one", user)
	case m.Role != "" && m.Role != command.RoleOwner && m.Role != command.RoleOperator && m.Role != command.RoleMember, !m.Known(), m.Since > d.head.Seq,
		m.Muted < 0, m.Banned < 0, m.Cleared > d.head.Seq, m.Cleared > 0 && m.Role == "":
		return refused("the role, position, mute or ban of %s is not possible", user)
	}
	return command.Result{}
}

func (t *tx) setImportedMember(d *draft, user string, m command.Member) {
	t.setMember(d, user, m)
	if m.Role != "" {
		d.changeSettings().Members++
		t.queueMembership(d.key, user, m, nil) // without a notification, because the user was a member before
	}
}
