package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// append appends a message to its room, or returns why it is refused. The order of the checks matters. A sender that
// lost its session is refused first. A repeated message then gets its first answer, even if the rules of the room have
// changed since. A new check of the sender also belongs in checkSender.
func (t *tx) append(c *command.Append) command.Result {
	if c.Epoch != 0 && t.fenced(sessionOf(c), c.Epoch) {
		return command.Result{Outcome: command.Fenced}
	}
	return t.appendMessage(c)
}

func sessionOf(c *command.Append) SessionID {
	return SessionID{NS: c.Room.NS, User: c.From.User, Client: c.Device}
}

func (t *tx) appendMessage(c *command.Append) command.Result {
	if c.Room.IsBroadcast() {
		if r := checkBroadcast(c); r.Outcome != command.Done {
			return r
		}
	}
	if r := t.checkAccount(c.Room.NS, c.From.User); r.Outcome != command.Done {
		return r
	}
	d := t.room(c.Room)
	create := !d.exists()
	if !create {
		if r, repeated := t.findDuplicate(c); repeated {
			return r
		}
	}
	if r := t.checkBlocks(d, c.From); r.Outcome != command.Done {
		if c.Type != TypeDelete {
			return r
		}
		c = withoutContent(c)
	}
	files, refusal := t.filesToAttach(d.key, c.Type, c.From.User, c.Files)
	if refusal.Outcome != command.Done {
		return refusal
	}
	if create {
		if r := t.autoCreate(d, c); r.Outcome != command.Done {
			return r
		}
	}
	role, refusal := t.checkWriter(d, c.From)
	if refusal.Outcome != command.Done {
		return refusal
	}
	isViewer := t.isViewer(d, c.From, role)
	if isViewer && c.Type == TypeDelete { // It passes slow mode and the filter, and no ban would remove it.
		c = withoutContent(c)
	}
	if r := d.settings.checkContent(c, role, isViewer); r.Outcome != command.Done {
		return r
	}
	if r := t.checkRoomMention(d, c, role); r.Outcome != command.Done {
		return r
	}
	if c.TTL > 0 && d.isOnHold() {
		return d.checkHold("a message cannot have a ttl")
	}
	texts, refusal := t.checkRepeat(d, c, role)
	if refusal.Outcome != command.Done {
		return refusal
	}
	do, repeated, refusal := t.checkReference(d, c, role)
	if refusal.Outcome != command.Done || repeated {
		return refusal
	}
	if refusal = t.checkSlowMode(d, c, role); refusal.Outcome != command.Done {
		return refusal
	}
	tail, ok := t.tailWithEnd(c)
	if !ok {
		return command.Result{Outcome: command.Outdated, Detail: "the stream has ended"}
	}
	// Programs send silent messages without the user's knowledge.
	if role != "" && !c.From.Guest && !bytes.HasPrefix(tail, []byte(command.SilentTail)) {
		t.accept(d, c.From.User)
	}
	e := &Entry{Type: c.Type, User: c.From.User, Device: c.Device, Collapse: c.Collapse, Expiry: t.inheritedExpiry(d, c.Type, c.Target)}
	t.pushEntry(d, e, c.From, role, tailWithFiles(tail, files), c.TTL)
	t.attachFiles(d.key, e, files)
	t.rememberText(c, e, texts)
	t.endMailedLogins(d, e)
	if c.CID != "" {
		t.storeCID(d, c, e)
	}
	if do != nil {
		do(e)
	}
	if len(c.Mentions) > 0 && e.Message() {
		t.mention(d, c.From, c.Mentions, e, e)
	}
	return command.Result{Seq: e.Seq, TS: e.TS, Created: create}
}

// withoutContent returns a delete that keeps only the target from what the client sent. Users may delete their own
// messages even if a block separates them from the other user, or if that user was deleted. But no other data may reach
// that user, not even a client id.
func withoutContent(c *command.Append) *command.Append {
	w := *c
	w.Tail, w.Reason, w.Device, w.Collapse = append(targetJSON(c.Target), `,"data":{}`...), "", "", ""
	return &w
}

// checkWriter checks the rules of the room for a sender, and returns the role to show with the message. It is "" for a
// sender who is not a member; level 1 shows them as members.
func (t *tx) checkWriter(d *draft, from command.Actor) (Role, command.Result) {
	if d.settings.Kind == command.Broadcast { // checkBroadcast has allowed it
		return "", command.Result{}
	}
	if from.Guest {
		if t.guestMay(d.settings) != command.GuestWrite {
			return "", command.Result{Outcome: command.GuestReadOnly}
		}
		if d.settings.Frozen {
			return "", command.Result{Outcome: command.Frozen}
		}
		if r := t.checkSilenced(t.member(d, from.User)); r.Outcome != command.Done {
			return "", r
		}
		return command.RoleGuest, d.settings.CheckLevel(nil)
	}
	if d.governsAsService(from) {
		return "", command.Result{}
	}
	m := t.member(d, from.User)
	if m.Banned > t.now && !from.Admin {
		return "", t.checkSilenced(m)
	}
	if m.Role == "" && d.settings.Kind != command.Public && !from.Admin {
		return "", command.Result{Outcome: command.NotMember, Detail: fmt.Sprintf("room %q is %s; only members can send messages", d.key.Room, d.settings.Kind)}
	}
	if d.settings.Frozen && !from.Admin && m.Role != command.RoleOwner && m.Role != command.RoleOperator {
		return "", command.Result{Outcome: command.Frozen}
	}
	if r := t.checkSilenced(m); r.Outcome != command.Done && !from.Admin {
		return "", r
	}
	if d.settings.MinLevel > 0 && !IsStaff(from, m.Role) {
		return m.Role, d.settings.CheckLevel(t.currentSender(d.key.NS, from).Level)
	}
	if m.Role == "" && !t.has(since.MemberRoles) {
		return command.RoleMember, command.Result{}
	}
	return m.Role, command.Result{}
}

// checkSilenced refuses a user who is banned or muted now.
func (t *tx) checkSilenced(m command.Member) command.Result {
	is, ms := m.Silenced(t.now)
	return command.Result{Outcome: is, TS: ms}
}

// maxTTL (seconds) keeps expiry times below 2^53 ms.
const maxTTL = 1 << 42

// push appends an entry to the room.
func (t *tx) push(d *draft, typ string, from command.Actor, device string, role Role, tail []byte, ttl int64) *Entry {
	return t.pushEntry(d, &Entry{Type: typ, User: from.User, Device: device}, from, role, tail, ttl)
}

// pushEntry is like push, for an entry with type, user, device and maybe a collapse_key.
func (t *tx) pushEntry(d *draft, e *Entry, from command.Actor, role Role, tail []byte, ttl int64) *Entry {
	d.skipTo(t.meta.Floor) // an imported room can end below it
	t.pushAt(d, e, max(t.now, d.head.TS), t.currentSender(d.key.NS, from), t.avatarOf(d, e), role, tail, ttl)
	t.appendFeedEntry(d, e)
	return e
}

// pushAt is like pushEntry, but uses the given time and sender, and adds nothing to the feed. The time must not be
// before that of the newest entry.
func (t *tx) pushAt(
	d *draft, e *Entry, ts int64, from command.Actor, avatar string, role Role, tail []byte, ttl int64,
) *Entry {
	t.meta.Pos++
	h := &d.head
	h.Seq++
	if e.Message() {
		h.N++
	}
	h.TS = ts
	h.Pos = t.meta.Pos
	e.Seq, e.N, e.Pos, e.TS = h.Seq, h.N, h.Pos, h.TS
	if ttl > 0 {
		e.Expiry = h.TS + min(ttl, maxTTL)*1000
	}
	t.json = withAvatar(appendJSON(t.json[:0], d.key, e, from, role, tail), avatar)
	e.JSON = bytes.Clone(t.json)
	if e.Erased > 0 { // an imported stub: the original size is not known
		e.Erased = uint64(len(e.JSON))
	}
	h.Total += uint64(len(e.JSON))
	e.Total = h.Total
	d.headChanged = true
	t.stampRoom(d)
	if d.entries = append(d.entries, e); h.First == h.Seq {
		t.noteOldest(d)
	}
	t.buf = e.appendTo(t.buf[:0])
	t.setUncached(entryKey(d.key, e.Seq), t.buf)
	if t.has(since.Checksum) {
		t.meta.sumEntry(t.buf)
	}
	t.indexNamesOf(d.key, e)
	if e.Message() {
		if bytes.HasPrefix(tail, []byte(command.SilentTail)) {
			t.countSilent(d, e)
		} else {
			t.countMessage(d, e)
		}
		t.addToThread(d, e)
		t.listStream(d.key, e, tail)
	} else {
		t.recordAnnouncement(d, e)
	}
	if e.Collapse != "" {
		t.removeReplaced(d, e)
		t.storeCollapseKey(d, e)
	}
	return e
}

// autoCreate creates the room for its first message, if the sender's broker allows it.
func (t *tx) autoCreate(d *draft, c *command.Append) command.Result {
	if c.AutoCreate == command.Broadcast && c.Room.IsBroadcast() {
		t.makeRoom(d, "", command.Broadcast, "", command.GuestNone)
		return command.Result{}
	}
	if r := t.checkAutoCreate(c); r.Outcome != command.Done {
		return r
	}
	if d.settings.isBeingDeleted() {
		return stillBeingDeleted(c.Room)
	}
	if c.RoomsPerDay > 0 && !t.countRoomMade(c.Room.NS, c.From.User, c.RoomsPerDay) {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.rooms_per_day",
			Detail: fmt.Sprintf("%d rooms made today are the limit; try again tomorrow", c.RoomsPerDay),
		}
	}
	if c.AutoCreate == command.Direct {
		return t.makeDirect(d, c.From.User)
	}
	guest := command.GuestDefault
	if c.GuestsRead && c.AutoCreate == command.Public {
		guest = command.GuestRead
	}
	t.makeRoom(d, c.From.User, c.AutoCreate, "", t.guestOrNone(c.AutoCreate, guest))
	return command.Result{}
}

// checkAutoCreate refuses a message that may not create its room.
func (t *tx) checkAutoCreate(c *command.Append) command.Result {
	if c.AutoCreate == 0 || c.From.Guest || c.From.User == "" {
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("room %q does not exist", c.Room.Room)}
	}
	if !c.AutoCreate.Known() {
		return command.Result{Outcome: command.Conflict, Detail: "unknown kind of room"}
	}
	if c.AutoCreate == command.Direct {
		if users := t.directUsers(c.Room.Room); !slices.Contains(users, c.From.User) {
			return command.Result{Outcome: command.Forbidden, Detail: "only its two users can create a direct room"}
		} else if r := t.checkAccount(c.Room.NS, otherUser(users[0], users[len(users)-1], c.From.User)); r.Outcome != command.Done {
			return command.Result{Outcome: command.NotFound, Detail: r.Detail}
		}
	}
	return t.checkFirstMessage(c)
}

// checkBroadcast refuses a broadcast if the sender's broker did not allow it, or if it is not a message.
func checkBroadcast(c *command.Append) command.Result {
	if c.AutoCreate != command.Broadcast {
		return command.Result{Outcome: command.Forbidden, Detail: "only admins and service keys of the namespace can broadcast"}
	}
	if !countsAsMessage(c.Type) {
		return command.Result{Outcome: command.Forbidden, Detail: "broadcasts cannot be edited or deleted; send another one"}
	}
	return command.Result{}
}
