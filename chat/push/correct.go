package push

import (
	"context"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

const (
	// maxEdits is how often a notification follows the edits of its message. Android plays a sound each time.
	maxEdits = 3
)

// startCorrecting starts the search for outdated notifications and badges, unless the last one still runs.
func (t *term) startCorrecting(ctx context.Context) {
	if t.isCorrecting {
		return
	}
	suspects, doubts := t.shown.take(), t.badges.take()
	if t.isCorrecting = len(suspects)+len(doubts.users)+len(doubts.rooms) > 0; t.isCorrecting {
		t.working.Go(func() {
			c := correction{term: t, doubts: doubts, messages: map[messageKey]pushedMessage{}}
			c.run(ctx, suspects)
			deliver(ctx, t.correctionEnds, struct{}{})
		})
	}
}

// correction makes the jobs that bring devices up to date. A broken store is logged elsewhere.
type correction struct {
	*term

	doubts   badgeDoubts
	messages map[messageKey]pushedMessage // that the recipients of a push share
	drafts   []draft
}

type messageKey struct {
	room storage.RoomKey
	seq  uint64
}

func (c *correction) run(ctx context.Context, suspects []*shownPush) {
	for k, d := range c.doubts.rooms {
		c.suspectMembers(k, d)
	}
	for _, p := range suspects {
		if c.correctPush(p); !c.pass(ctx, draftsAtOnce) {
			return
		}
	}
	for k, d := range c.doubts.users {
		if c.correctBadge(k, d); !c.pass(ctx, draftsAtOnce) {
			return
		}
	}
	c.pass(ctx, 1)
}

func (c *correction) pass(ctx context.Context, enough int) (ok bool) {
	c.drafts, ok = c.passDrafts(ctx, nil, c.drafts, enough)
	return ok
}

// suspectMembers adds the members of a room whose badges its change may concern. A changed mention is reported
// for its user, so it needs no search here.
func (c *correction) suspectMembers(k storage.RoomKey, change roomDoubt) {
	room, _ := c.cfg.Store.Room(k)
	if room == nil {
		return
	}
	var users []string
	d := mayBeLower
	switch {
	case change.notify || room.IsNearLarge():
		users, _ = c.cfg.Store.UsersWithPush(k)
		d |= mayBeHigher
	case change.messages:
		users, _ = c.usersAtAll(room)
	}
	for _, user := range users {
		c.doubts.add(storage.UserKey{NS: k.NS, User: user}, d)
	}
}

// correctBadge makes a job for each phone of a user. It is due at once only if a phone may show too much.
func (c *correction) correctBadge(k storage.UserKey, d doubt) {
	now := c.now()
	j := job{rank: rankClear, due: now + badgePause}
	switch highest, isKnown := c.badges.highest(k); {
	case d&mayBeLower != 0 && highest > 0:
		j.due = now
		if devices, err := c.cfg.Store.PushDevices(k.NS, k.User); err == nil {
			c.badges.forgetOthers(k, devices)
		}
	case d == mayBeLower && isKnown, c.badgeJobs[k] > now, !c.cfg.Store.MayHavePush(k.NS, k.User):
		return
	}
	if len(c.badgeJobs) >= maxBadgeUsers {
		clear(c.badgeJobs)
	}
	c.badgeJobs[k] = j.due
	c.drafts = c.appendDrafts(c.drafts, storage.RoomKey{NS: k.NS}, k.User, j)
}

// correctPush makes the jobs that replace or clear an outdated notification.
func (c *correction) correctPush(p *shownPush) {
	switch isCurrent, isEdited := c.judge(p); {
	case isCurrent:
	case isEdited:
		c.drafts = c.appendDrafts(c.drafts, p.room, p.user, job{from: p.by, seq: p.by, rank: rankMessage, due: c.now()})
	case c.shown.remove(p):
		c.drafts = c.appendDrafts(c.drafts, p.room, p.user, job{seq: p.seq, rank: rankClear, due: c.now()})
		delete(c.doubts.users, p.userKey()) // the clear has the badge
	}
}

// judge reports whether a notification can stay, or else whether a push with the edited text can replace it.
func (c *correction) judge(p *shownPush) (isCurrent, isEdited bool) {
	if !p.room.IsRoom() {
		return c.openRequest(p.room, p.user, p.seq) != nil, false
	}
	m := c.messageOf(p)
	if m.message == nil || !c.isUnread(p.room, p.user, m) {
		return false, false
	}
	if p.text == 0 || p.text == m.version() {
		return true, false
	}
	room, _ := c.cfg.Store.Room(p.room)
	choices, err := c.cfg.Service.ChoicesOf(p.room.NS, p.user)
	if room == nil || err != nil || p.edits >= maxEdits || choices.Silent(clock.Now()) {
		return false, false
	}
	_, found := c.findMessage(room, p.user, choices, p.by, p.by)
	return false, found.message != nil
}

func (c *correction) messageOf(p *shownPush) pushedMessage {
	k := messageKey{p.room, p.seq}
	m, ok := c.messages[k]
	if !ok {
		if e := c.cfg.Store.View(p.room).Message(p.seq); e != nil && !c.isErased(p.room.NS, e.User) {
			m = pushedMessage{e, c.currentMessage(p.room, e)}
		}
		c.messages[k] = m
	}
	return m
}
