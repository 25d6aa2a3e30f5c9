package storage

import "github.com/madang-chat/madang/storage/command"

// draft is the state of a room with the changes of the current batch.
type draft struct {
	key      RoomKey
	cached   *cachedRoom
	stored   *Room     // before the batch; nil when the room never existed
	settings *settings // copy-on-write; nil when the room never existed
	head     Head
	entries  []*Entry                  // appended by this batch, without gaps; those below head.First were trimmed again
	members  map[string]command.Member // changed by this batch; Role "" = not a member any more
	marks    []*draftMark              // changed by this batch; set when it is written
	cids     []cidBySeq                // added by this batch, ascending
	replaced map[uint64]*Entry         // other entries that this batch wrote, such as stubs, by seq
	removed  map[uint64]*removedMessages

	lastEdited uint64 // highest seq of a message that this batch has edited

	settingsChanged, headChanged, accessChanged bool
	rewritten                                   bool // earlier entries were rewritten
	kindChanged                                 bool
	described                                   bool // an owner changed the settings
	isStamped                                   bool
}

// room returns the draft of k. If the store cannot be read, the draft is empty and t.err is set.
func (t *tx) room(k RoomKey) *draft {
	if d := t.drafts[k]; d != nil {
		return d
	}
	c := t.s.rooms.forApply(k)
	r, err := c.load(t.s)
	if err != nil {
		t.fail(err)
	}
	d := &draft{key: c.key, cached: c, stored: r}
	if r != nil {
		d.settings, d.head = &r.settings, r.Head
	}
	t.drafts[c.key] = d
	t.order = append(t.order, d)
	return d
}

func (d *draft) exists() bool { return d.settings != nil && !d.settings.Deleted }

// room returns the room with the changes of this batch, or nil if it never existed.
func (d *draft) room() *Room {
	if d.settings == nil {
		return nil
	}
	return &Room{Key: d.key, settings: *d.settings, Head: d.head}
}

// changeSettings returns a copy of the settings that may be changed.
func (d *draft) changeSettings() *settings {
	if !d.settingsChanged {
		st := settings{}
		if d.settings != nil {
			st = *d.settings
		}
		d.settings, d.settingsChanged = &st, true
	}
	return d.settings
}

// member returns the state of a user in the room, with the changes of this batch; Role "" = not a member.
func (t *tx) member(d *draft, user string) command.Member {
	if m, ok := d.members[user]; ok {
		return m
	}
	m, err := d.cached.member(t.s, user)
	if err != nil {
		t.fail(err)
	}
	return m
}

// setMember writes the state of a user in the room. Role "" ends the membership; mutes and bans in m stay.
// A membership or a ban ends the invitation of the user.
func (t *tx) setMember(d *draft, user string, m command.Member) {
	was := t.member(d, user)
	if m.Role != "" && was.Role == "" && d.settings.Clears > 0 {
		m.Cleared = max(m.Cleared, t.takeCleared(d, user))
	}
	if joins := m.Role != ""; joins != (was.Role != "") {
		t.beginMark(d, user, joins, m.Since)
		if d.settings.joinChangesRows() {
			t.stampRoom(d) // rows contain the number of members
		}
	}
	t.stampMember(t.mark(d, user))
	if m.Role != "" || m.Banned > t.now {
		t.endInvitation(d, user)
	}
	switch {
	case m.Restricted() && !was.Restricted():
		d.changeSettings().Restricted++
	case !m.Restricted() && was.Restricted():
		d.changeSettings().Restricted--
	}
	if m.Cleared != was.Cleared {
		d.changeSettings().Clears++
	}
	if d.members == nil {
		d.members = map[string]command.Member{}
	}
	d.members[user] = m
	d.accessChanged = true
	k := memberKey(d.key, user)
	if m.Known() {
		t.setUncached(k, encodeRecord(m))
	} else {
		t.delUncached(k)
		d.members[user] = command.Member{} // the same value as read from the store
	}
	if (m.Role != "") != (was.Role != "") {
		change := MemberChange{Room: d.key, User: user, Role: m.Role, Since: m.First()}
		t.changed.Members = append(t.changed.Members, change)
		if d.settings.IsManaged {
			t.updatePair(d)
		}
	}
	t.copyToChildren(d, user, was, m)
}

func (t *tx) writeDraft(d *draft) {
	if d.settingsChanged {
		t.setUncached(key(prefixRoom, d.key.NS, d.key.Room), encodeRecord(d.settings))
	}
	if d.headChanged {
		t.buf = d.head.appendTo(t.buf[:0])
		t.setUncached(key(prefixHead, d.key.NS, d.key.Room), t.buf)
	}
	t.writeRemoved(d)
}

// publish makes the draft visible to readers, as of a log entry and its time.
func (d *draft) publish(tail *tailBudget, index uint64, now int64) {
	if !d.settingsChanged && !d.headChanged && d.members == nil && d.marks == nil && d.replaced == nil {
		return
	}
	c := d.cached
	c.mu.Lock()
	defer c.mu.Unlock()
	c.publishMembers(d)
	c.lastEdited.Store(max(c.lastEdited.Load(), d.lastEdited))
	c.addToTail(d.entries, d.head.First, tail, now)
	for _, e := range d.replaced {
		c.replace(e)
	}
	if d.accessChanged {
		c.access.Store(uint32(index))
	}
	if d.settingsChanged || d.headChanged {
		c.setLocked(d.room())
	}
}
