package storage

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// DeletedUser is the sender of messages whose writer was deleted. All deleted users share this name.
const DeletedUser = "deleted~"

// Limits of one DeletePage.
const (
	MaxPageRooms   = 16
	MaxPageEntries = 256
)

// Removed has what the deletion of a user removed. Repeated pages do not count again.
type Removed struct {
	Rooms    uint64 `cbor:"1,keyasint,omitempty"` // memberships that ended
	Messages uint64 `cbor:"2,keyasint,omitempty"` // messages without their sender and, with Erase, their content
	States   uint64 `cbor:"3,keyasint,omitempty"` // state keys without their writer or, with Erase, their value
	Done     int64  `cbor:"4,keyasint,omitempty"` // log time of the end; 0 = not finished
}

func (t *tx) deleteUser(c *command.DeleteUser) command.Result {
	if !c.By.Admin && (c.By.User != c.Key.User || c.By.Guest) {
		return command.Result{Outcome: command.Forbidden, Detail: "only the user and admins can delete a user"}
	}
	if c.Mode != command.Anonymise && c.Mode != command.Erase {
		return command.Result{Outcome: command.Conflict, Detail: "mode must be anonymise or erase"}
	}
	rec := t.user(c.Key)
	if rec == nil {
		rec = &userRecord{}
	}
	if rec.Deleted == command.Anonymise && c.Mode == command.Erase {
		return command.Result{Outcome: command.Conflict, Detail: "the user was deleted with anonymise, so their messages can no longer be found; delete the messages one by one"}
	}
	if rec.Deleted != "" && (rec.Deleted == c.Mode || c.Mode == command.Anonymise) {
		if t.endTokensOfBlockedName(rec, t.now) {
			t.setUser(c.Key, rec, UserChange{})
		}
		t.repeatDeletion(c.Key, rec)
		return command.Result{Present: true}
	}
	if r := cmp.Or(t.checkCondition(c.If, rec.version), t.checkErasure(c)); r.Outcome != command.Done {
		return r
	}
	next := &userRecord{
		Deleted: c.Mode, Updated: max(t.now, 1), Logouts: t.nextLogouts(rec), Page: &command.DeletedTo{},
		GoneEpoch: t.meta.Epoch, Stamp: rec.Stamp,
	}
	t.keepFormerOwners(rec, next)
	t.cacheAccount(c.Key, next) // before the sessions end, so that they publish no wills
	t.endTokens(next)
	next.Lapses, next.EndedAhead = rec.Lapses, rec.EndedAhead
	t.endMadeLinks(next)
	t.noteDeletedSource(c.Key.NS, sourceOfUser(rec), c.Mode)
	t.deleteRecords(&deleteTarget{user: c.Key, was: rec, next: next})
	t.changed.Deletions = true
	return command.Result{TS: t.now}
}

// repeatDeletion lets the leader go through a finished deletion again. It then removes what the rules of an earlier
// level left.
func (t *tx) repeatDeletion(k UserKey, rec *userRecord) {
	if !t.has(since.ThoroughErasure) || rec.Page != nil {
		return
	}
	next := *rec
	next.Page = &command.DeletedTo{}
	if rec.Removed != nil {
		next.Removed = new(*rec.Removed)
		next.Removed.Done = 0
	}
	t.setUser(k, &next, UserChange{})
	t.setUncached(deletingKey(k), []byte{recordVersion})
	t.changed.Deletions = true
}

// checkPage returns the record of a user whose deletion a page continues, or nil and the refusal.
func (t *tx) checkPage(k UserKey, run uint64, isTooLarge bool) (*userRecord, command.Result) {
	rec := t.user(k)
	if rec == nil || rec.Page == nil || rec.Logouts != run {
		return nil, command.Result{Outcome: command.Conflict, Detail: "this deletion does not exist or has ended"}
	}
	if isTooLarge {
		return nil, command.Result{Outcome: command.Limit, Detail: "the page of the deletion is too large"}
	}
	return rec, command.Result{}
}

func (t *tx) deletePage(c *command.DeletePage) command.Result {
	rec, refusal := t.checkPage(c.Key, c.Run, len(c.Leave) > MaxPageRooms || len(c.Entries)+len(c.States) > MaxPageEntries)
	if rec == nil {
		return refusal
	}
	if t.has(since.PagedDeletion) && c.Room == "" && len(c.Leave) == 0 {
		t.deleteRelations(&deleteTarget{user: c.Key})
	}
	removed := Removed{}
	if rec.Removed != nil {
		removed = *rec.Removed
	}
	for _, name := range c.Leave {
		removed.Rooms += t.endMembershipOfDeleted(RoomKey{NS: c.Key.NS, Room: name}, c.Key.User)
	}
	if len(c.Entries)+len(c.States) > 0 && !t.skipsHeld(c.Key, c.Room) {
		d := t.room(RoomKey{NS: c.Key.NS, Room: c.Room})
		for _, name := range c.States {
			if t.removeNameFromState(d, name, c.Key.User, rec.Deleted) {
				removed.States++
			}
		}
		for _, seq := range c.Entries {
			if t.removeName(d, seq, c.Key.User, rec.Deleted) {
				removed.Messages++
			}
		}
	}
	next := *rec
	next.Page = &c.To
	if c.Done {
		t.delUncached(deletingKey(c.Key))
		if len(t.firstNames(waitingKey(c.Key, ""), 1)) == 0 { // Otherwise ResumeDeletion continues it.
			next.Page, removed.Done = nil, t.now
		}
	}
	if t.has(since.UnreadCounts) {
		next.Removed = &removed
	}
	t.setUser(c.Key, &next, UserChange{})
	return command.Result{}
}

// endMembershipOfDeleted ends a membership of a deleted user. A system entry reports it, so that clients can update
// their lists of members. The name is later removed from this entry too. A direct room gets no such entry, and the
// other user keeps the room. It returns the number of ended memberships, since children follow their parent.
func (t *tx) endMembershipOfDeleted(k RoomKey, user string) uint64 {
	d := t.room(k)
	if !d.exists() || d.settings.Parent != "" {
		return 0
	}
	was := t.member(d, user)
	if was.Role == "" {
		return 0
	}
	d.changeSettings().Members--
	left := command.Member{Since: d.head.Seq, At: t.now, Muted: was.Muted, Banned: was.Banned}
	if d.settings.Kind != command.Direct {
		left.Since = t.system(d, command.Actor{User: user}, was.Role, "left").Seq
	}
	t.setMember(d, user, left)
	t.queueMembership(k, user, command.Member{Since: left.Since}, nil)
	t.deleteOwnRoom(k, UserKey{NS: k.NS, User: user})
	return 1 + uint64(len(d.settings.Children))
}

// deleteOwnRoom deletes a room if it is that of a deleted user with themselves, since nobody else keeps it.
func (t *tx) deleteOwnRoom(k RoomKey, u UserKey) {
	if slices.Equal(t.directUsers(k.Room), []string{u.User}) && !t.skipsHeld(u, k.Room) {
		t.roomDelete(&command.RoomDelete{Room: k, By: command.Actor{Admin: true}})
	}
}

// Concerns reports whether a user wrote the entry, or whether it is a system entry or a notification about them.
func (e *Entry) Concerns(k RoomKey, user string) bool {
	if _, inbox := k.InboxUser(); inbox {
		_, _, tail, ok := splitJSON(k, e)
		if ok {
			_, ok = removeNameFromNotification(tail, user)
		}
		return ok
	}
	return e.User == user || e.Type == TypeSystem && bytes.Contains(e.JSON, fmt.Appendf(nil, `"user":"%s"`, user))
}

// removeName removes the name of a deleted user from an entry by them or about them. Repeating it changes nothing. The
// result is true if the entry was a message of the user.
func (t *tx) removeName(d *draft, seq uint64, user string, mode command.DeleteMode) bool {
	if h := &d.head; !d.exists() || seq < h.First || seq > h.Seq || h.Index(seq) == h.Index(seq+1) {
		return false // trimmed already
	}
	e := t.entry(d, seq)
	isMentioned := e != nil && t.has(since.ThoroughErasure) && e.Mentions(user)
	isStaff := e != nil && t.has(since.DeskErasure) && e.NamesAsStaff(user)
	if e == nil || !isMentioned && !isStaff && !e.Concerns(d.key, user) {
		return false
	}
	e = t.stubIfUnparsable(d, e)
	prefix, from, tail, ok := splitJSON(d.key, e)
	if !ok {
		t.fail(fmt.Errorf("%w: seq %d of room %q", ErrEntry, seq, d.key.Room))
		return false
	}
	next := *e
	if e.User == user {
		next.User, next.Device = DeletedUser, ""
		from = appendFrom(nil, command.Actor{User: DeletedUser}, "", "")
		if e.Collapse != "" {
			next.Collapse = t.replaceCollapseKey(d.key, seq, user, e.Collapse)
		}
		if mode == command.Erase && e.Erased == 0 && (e.Message() || e.Type == TypeEdit) {
			tail = t.eraseContent(d, e, next.Collapse)
			next.Erased = e.size()
		}
		t.removeNameFromThread(d, e)
		t.removeNameFromRoomMention(d, seq)
		if e.Type == TypeReaction {
			t.removeReactionOf(d, e, user)
		}
	}
	if _, inbox := d.key.InboxUser(); inbox {
		tail, _ = removeNameFromNotification(tail, user)
	} else if e.Type == TypeSystem {
		tail = removeNameFromEvent(tail, user)
	}
	if next.Erased == 0 {
		next.Was = e.size()
	} else {
		next.Was = 0
	}
	next.JSON = slices.Concat(prefix, from, tail, []byte("}"))
	if isMentioned {
		next.JSON = withoutMention(next.JSON, user)
	}
	if isStaff {
		next.JSON = withoutStaff(next.JSON, user)
	}
	if _, inbox := d.key.InboxUser(); t.has(since.ThoroughErasure) && mode == command.Erase && (e.User == user || inbox) {
		next.JSON = withoutWords(&next, inbox, len(prefix)+len(from))
	}
	if !bytes.Equal(next.JSON, e.JSON) {
		t.rewriteEntry(d, &next)
	}
	return e.User == user && e.Message()
}

// Mentions reports whether the entry has a user in its mentions.
func (e *Entry) Mentions(user string) bool {
	return bytes.Contains(text.Member(e.JSON, "mentions"), []byte(`"`+user+`"`))
}

// withoutMention replaces a user in the mentions of an entry.
func withoutMention(entry []byte, user string) []byte {
	users := bytes.ReplaceAll(text.Member(entry, "mentions"), []byte(`"`+user+`"`), []byte(`"`+DeletedUser+`"`))
	return text.WithMember(entry, "mentions", users)
}

// withoutWords returns the JSON of an entry that is no message or edit without what its sender wrote: a reaction, a reason
// or an announcement. The members after the sender begin at tail.
func withoutWords(e *Entry, isNotification bool, tail int) []byte {
	switch {
	case e.Type == TypeSystem || isNotification:
		data := text.WithMember(text.Member(e.JSON, "data"), "reason", nil)
		return text.WithMember(e.JSON, "data", text.WithMember(data, "announcement", []byte(`{}`)))
	case e.Type == TypeReaction:
		return slices.Concat(e.JSON[:tail], changeStubTail(e.Type, e.target()), []byte("}"))
	case e.Type == TypeDelete:
		return slices.Concat(e.JSON[:tail], targetJSON(e.target()), []byte(`,"data":{}}`))
	}
	return e.JSON
}

// eraseContent removes the edits and reactions of an entry that a stub is about to replace. It returns the JSON members
// of the stub.
func (t *tx) eraseContent(d *draft, e *Entry, collapse string) (tail []byte) {
	if e.Type == TypeEdit {
		var j struct{ Target uint64 }
		if err := json.Unmarshal(e.JSON, &j); err != nil {
			t.fail(fmt.Errorf("%w: seq %d of room %q: %w", ErrEntry, e.Seq, d.key.Room, err))
		}
		return changeStubTail(TypeEdit, j.Target)
	}
	t.endMessage(d, e)
	return stubTail(collapse)
}

// splitJSON splits the delivered form of an entry into three parts: the JSON before "from", that member with its
// leading comma, and the rest without the last brace.
func splitJSON(k RoomKey, e *Entry) (prefix, from, tail []byte, ok bool) {
	prefix = appendJSON(nil, k, e, command.Actor{}, "", nil)
	prefix = prefix[:len(prefix)-1]
	rest, ok := bytes.CutPrefix(e.JSON, prefix)
	if !ok || len(rest) == 0 || rest[len(rest)-1] != '}' {
		return nil, nil, nil, false
	}
	from, tail, ok = splitFrom(rest[:len(rest)-1])
	return prefix, from, tail, ok
}

const fromMember = `,"from":{`

// splitFrom cuts the member "from" off the front of b. from is empty if b begins with another member.
func splitFrom(b []byte) (from, tail []byte, ok bool) {
	if !bytes.HasPrefix(b, []byte(fromMember)) {
		return nil, b, true
	}
	inString := false
	for i := len(fromMember); i < len(b); i++ {
		switch c := b[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case !inString && c == '}':
			return b[:i+1], b[i+1:], true
		}
	}
	return nil, nil, false
}

// ChangedBy reports whether a user set or deleted the state key.
func (v *StateValue) ChangedBy(user string) bool {
	_, _, after := v.split()
	return bytes.HasPrefix(after, fmt.Appendf(nil, `%s"user":"%s"`, fromMember, user))
}

// split returns the JSON before "from", and the rest. Names have no quotes, so the first match is the member itself.
func (v *StateValue) split() (before []byte, found bool, rest []byte) {
	i := bytes.Index(v.JSON, []byte(fromMember))
	if i < 0 {
		return v.JSON, false, nil
	}
	return v.JSON[:i], true, v.JSON[i:]
}

// removeNameFromState removes the name of a deleted user from a state key that they set. With Erase it deletes the key,
// and readers get the deletion. The result is false if the user did not set the key.
func (t *tx) removeNameFromState(d *draft, name, user string, mode command.DeleteMode) bool {
	k := stateKey(d.key, name)
	stored := t.get(k)
	v, err := decodeState(stored)
	if err != nil {
		t.fail(fmt.Errorf("room %q, %w %q", d.key.Room, err, name))
		return false
	}
	if !d.exists() || !v.ChangedBy(user) {
		return false
	}
	before, _, rest := v.split()
	_, tail, ok := splitFrom(rest)
	isUnparsable := !ok && t.has(since.ImportRepair)
	if v.set() && (isUnparsable || (mode == command.Erase && !t.isStateOfDesk(d, user))) {
		t.setState(&command.SetState{Room: d.key, From: command.Actor{User: DeletedUser, Admin: true}, Key: name})
		return true
	}
	if !ok {
		t.fail(fmt.Errorf("%w: state key %q of room %q", ErrEntry, name, d.key.Room))
		return false
	}
	head := stored[:len(stored)-len(v.JSON)]
	t.set(k, slices.Concat(head, before, appendFrom(nil, command.Actor{User: DeletedUser}, "", ""), tail))
	t.changed.state(StateName{Room: d.key, Key: strings.Clone(name)}, StateWriter{})
	return true
}

// removeNameFromEvent removes a name from the data of a system entry, which begins with the event and the affected
// user.
func removeNameFromEvent(tail []byte, user string) []byte {
	const begin = `,"data":{"event":"`
	rest, ok := bytes.CutPrefix(tail, []byte(begin))
	event, _, quoted := bytes.Cut(rest, []byte{'"'})
	about := fmt.Appendf(nil, `","user":"%s"`, user)
	if !ok || !quoted || !bytes.HasPrefix(rest[len(event):], about) {
		return tail
	}
	return slices.Concat([]byte(begin), event, []byte(`","user":"`+DeletedUser+`"`), rest[len(event)+len(about):])
}

// deleteOfUser deletes the one key that the user has in a row.
func (t *tx) deleteOfUser(x *deleteTarget) { t.del(appendName(key(x.prefix, x.user.NS), x.user.User)) }

// listAsDeleting removes the user from the index of names, and lists the deletion for the leader.
func (t *tx) listAsDeleting(x *deleteTarget) {
	t.updateUserIndex(x.user, x.was, nil)
	t.setUncached(deletingKey(x.user), []byte{recordVersion})
}

// replaceUser stores the record that blocks the name.
func (t *tx) replaceUser(x *deleteTarget) {
	t.setUser(x.user, x.next, UserChange{Ended: true, Deleted: true, Renamed: renamed(x.was, x.next)})
}

// deleteRelations deletes the user's contacts, requests and blocks. Through the outbox, other users are notified as if
// the user had removed them as contacts. From level 4 on it deletes one page of them; see command.DeletePage.
func (t *tx) deleteRelations(x *deleteTarget) {
	k := x.user
	page := math.MaxInt
	if t.has(since.PagedDeletion) {
		page = MaxPageUsers
	}
	for _, other := range t.firstNames(key(prefixRelation, k.NS, k.User), page) {
		r := t.relation(k.NS, k.User, other)
		t.queueFollowUp(&outboxItem{Do: followGone, Room: RoomKey{NS: k.NS}, User: other, Other: k.User})
		if r.Blocked != 0 {
			t.unblock(k.NS, k.User, other)
		}
		t.changed.related(k.NS, k.User, other)
		t.del(relationKey(k.NS, k.User, other))
	}
}

// deleteCounts deletes the user's counters. The count of sessions stays until the last one has ended.
func (t *tx) deleteCounts(x *deleteTarget) {
	if k := x.user; t.has(since.UserCounts) {
		t.setCounts(k.NS, k.User, userCounts{Sessions: t.counts(k.NS, k.User).Sessions})
	}
}

func (t *tx) deleteInbox(x *deleteTarget) {
	t.roomDelete(&command.RoomDelete{Room: command.InboxLog(x.user.NS, x.user.User), By: command.Actor{Admin: true}})
}

// removeDeletedContact removes a deleted user from the contacts and requests of another user. The notification has the
// id of the deleted user, so that clients can find the contact to remove.
func (t *tx) removeDeletedContact(it *outboxItem) {
	ns := it.Room.NS
	r := t.relation(ns, it.User, it.Other)
	if t.deleted(ns, it.User) || r.Added == 0 && r.Asked == 0 {
		return
	}
	r.Added, r.Asked = 0, 0
	t.setRelation(ns, it.User, it.Other, r)
	if r.Blocked == 0 {
		t.notifyContact(ns, it.User, it.Other, "", eventWithdrawn, r, false)
	}
}

// eventWithdrawn is the event in a user's inbox when a contact removed them, or was deleted.
const eventWithdrawn = "withdrawn"

// removeReactionOf removes the reaction that an entry of a deleted user made. The key of a reaction has the user's
// name, and the counts must match the keys.
func (t *tx) removeReactionOf(d *draft, e *Entry, user string) {
	var j struct{ Data struct{ Emoji string } }
	// A struct also matches a client's other keys, such as EMOJI.
	if t.has(since.ExactReactionKeys) || json.Unmarshal(e.JSON, &j) != nil {
		var data map[string]json.RawMessage
		_ = json.Unmarshal(text.Member(e.JSON, "data"), &data) // Without an emoji there is nothing to remove.
		_ = json.Unmarshal(data["emoji"], &j.Data.Emoji)
	}
	t.removeReaction(d, e.target(), user, j.Data.Emoji)
}

// removeNameFromNotification removes a name from a notification: that of the acting user, or of the contact it is
// about. A "withdrawn" notification keeps the id, because clients need it to find the contact. ok reports whether the
// notification has a name to remove.
func removeNameFromNotification(tail []byte, user string) (next []byte, ok bool) {
	const data = `,"data":`
	rest, ok := bytes.CutPrefix(tail, []byte(data))
	if !ok || !bytes.Contains(rest, fmt.Appendf(nil, `"user":"%s"`, user)) {
		return tail, false
	}
	var note map[string]json.RawMessage
	if json.Unmarshal(rest, &note) != nil {
		return tail, false
	}
	about := note
	if by := note["by"]; by != nil {
		about = nil
		_ = json.Unmarshal(by, &about) // an object, as newNotification writes it
	}
	if string(about["user"]) != `"`+user+`"` || string(note["event"]) == `"`+eventWithdrawn+`"` {
		return tail, false
	}
	before, after, found := bytes.Cut(rest, []byte(`{"user":"`+user+`"`))
	if !found {
		return tail, false
	}
	if name := about["name"]; name != nil {
		after, _ = bytes.CutPrefix(after, append([]byte(`,"name":`), name...))
	}
	return slices.Concat([]byte(data), before, []byte(`{"user":"`+DeletedUser+`"`), after), true
}

// unblock removes the block that one user set from the record of the pair.
func (t *tx) unblock(ns, by, other string) {
	p := t.blockPair(ns, by, other)
	*p.setBy(by < other) = 0
	t.setBlockPair(ns, by, other, p)
}

// deleted reports whether a user was deleted. Deleted users get no notifications and no requests.
func (t *tx) deleted(ns, user string) bool {
	a := t.account(UserKey{NS: ns, User: user})
	return a != nil && a.deleted
}
