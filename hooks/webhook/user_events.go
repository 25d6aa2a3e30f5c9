package webhook

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file makes the events about users: online, offline, and message.offline for members who are not online, which
// wakes their phones. Every node knows who is online, but only the leader sends. Events are sent at most once. A new
// leader first sends the list of all online users (user.sync), which corrects a receiver that missed events.

// TypeUserSync lists the online users of a namespace, in pages. Users on none of its pages are offline.
const TypeUserSync = "user.sync"

// Limits for message.offline.
const (
	smallRoom   = 100             // in larger rooms only mentioned members are notified
	firstCheck  = 5 * time.Second // before the first check: an online device may read the message
	secondCheck = 5 * time.Second // added to the grace period of presence before the second check
	maxChecks   = 100_000         // messages of a namespace that wait for a check; further ones get none
	checkTick   = 500 * time.Millisecond
	syncPage    = 500 // users

	pagesPerTick = 20 // of smallRoom members, for a mention of the whole room
)

// UserEventsConfig configures NewUserEvents. All fields are required.
type UserEventsConfig struct {
	Hooks  *Hooks
	Store  *storage.Store
	Leader feed.Leader
	Grace  time.Duration // of presence: how long a disconnected device still counts as online

	// IsPushed reports whether the node itself notifies the tokens of a provider. message.offline leaves them out.
	IsPushed func(ns, provider string) bool
	// MayPush and IsLockedOut are those of auth.Chain.
	MayPush     func(ns, user string, token *storage.Push) bool
	IsLockedOut func(ns, user string) bool
	// EmailOf returns the address that a visitor has left in a conversation, or "".
	EmailOf func(k storage.RoomKey, user string) (string, error)
}

// userKey identifies a user.
type userKey struct{ ns, user string }

// UserEvents sends the events about users to webhooks.
type UserEvents struct {
	cfg UserEventsConfig

	mu      sync.Mutex
	online  map[userKey]struct{}
	leading bool

	// Owned by Run.
	next   uint64 // next feed item to read
	checks []offlineCheck
	shares turns.Shares // of checks, by namespace
}

// offlineCheck is a message whose readers are checked at a given time.
type offlineCheck struct {
	at   time.Time
	room storage.RoomKey
	seq  uint64
	last bool // second check, of the users in left, who were online in the first one
	left []string

	after string // of a mention of the whole room: the last member who was checked

	hasEnded bool // the message is a stream, and this check follows its end
}

// NewUserEvents returns a UserEvents without online users; Run does the work.
func NewUserEvents(cfg UserEventsConfig) *UserEvents {
	return &UserEvents{cfg: cfg, online: map[userKey]struct{}{}}
}

// Changed records how many devices of a user are online now. It does not block.
func (p *UserEvents) Changed(ns, user string, devices int) {
	k := userKey{ns, user}
	p.mu.Lock()
	defer p.mu.Unlock()
	_, was := p.online[k]
	switch {
	case devices > 0 && !was:
		p.online[k] = struct{}{}
		p.notifyLocked(TypeUserOnline, k)
	case devices == 0 && was:
		delete(p.online, k)
		p.notifyLocked(TypeUserOffline, k)
	}
}

// notifyLocked sends an event about a user if this node leads. p.mu must be held.
func (p *UserEvents) notifyLocked(typ string, k userKey) {
	if !p.leading {
		return
	}
	now := clock.Now().UnixMilli()
	p.cfg.Hooks.Notify(k.user, Event{
		ID: k.ns + "/" + k.user + "/" + typ + "-" + strconv.FormatInt(now, 10), Type: typ, Time: time.UnixMilli(now), Namespace: k.ns,
		Data: encode(map[string]any{"user": k.user}),
	})
}

func encode(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		return []byte("{}") // cannot happen with strings and numbers
	}
	return b
}

// IsOnline reports whether a user has a device online, or lost it within the grace period.
func (p *UserEvents) IsOnline(ns, user string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, is := p.online[userKey{ns, user}]
	return is
}

// Run follows the feed until ctx ends.
func (p *UserEvents) Run(ctx context.Context) {
	watch := p.cfg.Store.WatchFor(func(*storage.Changes) bool { return p.cfg.Hooks.hasNotifiers.Load() })
	defer watch.Close()
	tick := time.NewTicker(checkTick)
	defer tick.Stop()
	for {
		p.step()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		case <-watch.Wake():
		}
	}
}

// step reads new feed items and checks the messages that are due, if this node leads.
func (p *UserEvents) step() {
	if !p.cfg.Leader.IsLeader() {
		p.mu.Lock()
		p.leading = false
		p.mu.Unlock()
		p.next, p.checks, p.shares = 0, nil, turns.Shares{}
		return
	}
	first, next, on := p.cfg.Store.Feed()
	if p.next == 0 { // the previous leader handled earlier items
		p.next = next
		p.sendOnlineUsers()
	}
	if p.next = max(p.next, first); on && p.cfg.Hooks.wants(TypeMessageOffline) {
		p.readFeed(next)
	} else {
		p.next = next
	}
	now := clock.Now()
	for len(p.checks) > 0 && !p.checks[0].at.After(now) {
		a := p.checks[0]
		p.checks = p.checks[1:]
		p.shares.Add(a.room.NS, -1)
		p.check(&a, now)
	}
}

// sendOnlineUsers sends the list of online users when this node becomes leader. Namespaces without online users get an
// empty list: users who were online under the last leader are offline now.
func (p *UserEvents) sendOnlineUsers() {
	known, err := p.cfg.Store.Namespaces()
	if err != nil {
		known = nil // the store is broken, which is logged elsewhere
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.leading = true
	all := map[string][]string{}
	for _, ns := range known {
		all[ns] = []string{}
	}
	for k := range p.online {
		all[k.ns] = append(all[k.ns], k.user)
	}
	now := clock.Now().UnixMilli()
	for ns, users := range all {
		slices.Sort(users)
		for page := 1; page == 1 || (page-1)*syncPage < len(users); page++ {
			some := users[(page-1)*syncPage : min(page*syncPage, len(users))]
			p.cfg.Hooks.Notify("", Event{
				ID:   ns + "/" + TypeUserSync + "-" + strconv.FormatInt(now, 10) + "-" + strconv.Itoa(page),
				Type: TypeUserSync, Time: time.UnixMilli(now), Namespace: ns,
				Data: encode(map[string]any{"online": some, "page": page, "last": page*syncPage >= len(users)}),
			})
		}
	}
}

// readFeed queues the messages among the feed items before next.
func (p *UserEvents) readFeed(next uint64) {
	for p.next < next {
		items, err := p.cfg.Store.FeedItems(p.next, feed.Page)
		if err != nil || len(items) == 0 {
			p.next = next // they were trimmed; message.offline is sent at most once
			return
		}
		at := clock.Now().Add(firstCheck)
		for i := range items {
			it := &items[i]
			p.next = it.ID + 1
			if feed.IsMessage(it) {
				p.schedule(offlineCheck{at: at, room: it.Room, seq: it.Seq})
			} else if it.Ends != 0 && it.Only == "" {
				p.schedule(offlineCheck{at: at, room: it.Room, seq: it.Ends, hasEnded: true})
			}
		}
	}
}

// schedule queues a message until its check. Only second checks need sorting; the times of first checks never decrease.
func (p *UserEvents) schedule(a offlineCheck) {
	if !p.shares.Fits(a.room.NS, 1, maxChecks) {
		p.cfg.Hooks.dropped(TypeMessageOffline)
		return
	}
	p.shares.Add(a.room.NS, 1)
	i := len(p.checks)
	for i > 0 && p.checks[i-1].at.After(a.at) {
		i--
	}
	p.checks = slices.Insert(p.checks, i, a)
}

// check sends message.offline to the readers of a message who are offline and have not read it. Readers who seem online
// are checked once more after the grace period, since their device may have been cut off.
func (p *UserEvents) check(a *offlineCheck, now time.Time) {
	e := p.cfg.Store.View(a.room).Message(a.seq)
	if e == nil || e.OpensStream() && !a.hasEnded {
		return
	}
	r, _ := p.cfg.Store.Room(a.room) // A broken store is logged elsewhere.
	switch {
	case a.last:
		p.checkUsers(a, e, a.left, now)
	case r != nil && r.MentionsAll(e.Seq) && r.Members > smallRoom:
		p.checkEverybody(a, e, now)
	default:
		p.checkUsers(a, e, p.recipients(a.room, e), now)
	}
}

// checkEverybody checks the members of a large room in pages. It pauses while events wait, because a full queue would
// drop those of other rooms too.
func (p *UserEvents) checkEverybody(a *offlineCheck, e *storage.Entry, now time.Time) {
	for range pagesPerTick {
		if p.cfg.Hooks.isBusy(TypeMessageOffline) {
			break
		}
		page, _ := p.cfg.Store.Members(a.room, a.after, smallRoom)
		var users []string
		for _, m := range page {
			a.after = m.User
			if m.User != e.User {
				users = append(users, m.User)
			}
		}
		p.checkUsers(a, e, users, now)
		if len(page) < smallRoom {
			return
		}
	}
	a.at = now.Add(checkTick / 2)
	p.schedule(*a)
}

func (p *UserEvents) checkUsers(a *offlineCheck, e *storage.Entry, users []string, now time.Time) {
	var online []string
	for _, u := range users {
		switch {
		case !p.awaits(a.room, u, e):
		case p.IsOnline(a.room.NS, u):
			online = append(online, u)
		default:
			p.notifyOffline(a.room, u, e)
		}
	}
	if !a.last && len(online) > 0 {
		p.schedule(offlineCheck{at: now.Add(p.cfg.Grace + secondCheck), room: a.room, seq: a.seq, hasEnded: a.hasEnded, last: true, left: online})
	}
}

// recipients returns the members to notify of a message: all in a small room, only mentioned ones in a large room.
func (p *UserEvents) recipients(k storage.RoomKey, e *storage.Entry) (out []string) {
	r, err := p.cfg.Store.Room(k)
	if err != nil || r == nil {
		return nil
	}
	if r.Members > smallRoom {
		mentions, err := p.cfg.Store.CurrentMentions(k, e)
		if err != nil {
			return nil
		}
		for _, u := range mentions {
			if is, err := p.cfg.Store.Member(k, u); err == nil && is.Role != "" && u != e.User && !slices.Contains(out, u) {
				out = append(out, u)
			}
		}
		return out
	}
	page, err := p.cfg.Store.Members(k, "", smallRoom)
	if err != nil {
		return nil
	}
	for i := range page {
		if u := page[i].User; u != e.User {
			out = append(out, u)
		}
	}
	return out
}

// awaits reports whether a message is news for a user who has not muted it. The owner of a support desk's rooms reads nothing.
func (p *UserEvents) awaits(k storage.RoomKey, user string, e *storage.Entry) bool {
	if user == access.SupportUser {
		return false
	}
	choices, isNews := feed.IsNews(p.cfg.Store, k, user, e)
	return isNews && !p.isMuted(k, user, choices, e)
}

// isMuted reports whether a choice of the member or of the room's owner keeps a message from notifying the member.
func (p *UserEvents) isMuted(k storage.RoomKey, user string, choices storage.Choices, e *storage.Entry) bool {
	s := p.cfg.Store
	r, err := s.Room(k)
	if r == nil || err != nil {
		return true
	}
	notify := choices.At(r, s.Now()).ChosenNotify(r)
	if notify != command.NotifyMentions || r.MentionsAll(e.Seq) {
		return notify == command.NotifyNone
	}
	mentions, err := s.CurrentMentions(k, e)
	return err != nil || !slices.Contains(mentions, user)
}

// notifyOffline queues message.offline for one user. It can wait for a slow receiver, so it is decided again when it is sent.
func (p *UserEvents) notifyOffline(k storage.RoomKey, user string, e *storage.Entry) {
	seq := e.Seq
	p.cfg.Hooks.notifyWith(user, Event{
		ID: k.NS + "/" + k.Room + "/" + strconv.FormatUint(seq, 10) + "/" + user, Type: TypeMessageOffline, Time: time.UnixMilli(e.TS),
		Namespace: k.NS, Room: k.Room,
	}, func() []byte { return p.offlineData(k, user, seq) })
}

// offlineData returns the data of message.offline: the message in its current form, and the push tokens of the user's
// devices. It returns nil if the event is no longer due.
func (p *UserEvents) offlineData(k storage.RoomKey, user string, seq uint64) []byte {
	e := p.cfg.Store.View(k).Message(seq)
	if e == nil || !p.awaits(k, user, e) || p.cfg.IsLockedOut(k.NS, user) {
		return nil
	}
	m, err := current.Read(p.cfg.Store, nil, k, e)
	if err != nil {
		return nil
	}
	type device struct {
		Device   string `json:"device"`
		Provider string `json:"provider"`
		Token    string `json:"token"`
	}
	devices := []device{}
	pushes, err := p.cfg.Store.PushDevices(k.NS, user)
	if err != nil {
		return nil
	}
	for i := range pushes {
		for _, t := range pushes[i].Tokens {
			if !p.cfg.IsPushed(k.NS, t.Provider) && p.cfg.MayPush(k.NS, user, &t) {
				devices = append(devices, device{pushes[i].Device, t.Provider, t.Token})
			}
		}
	}
	data := map[string]any{"user": user, "devices": devices, "message": json.RawMessage(m.JSON())}
	if email, err := p.cfg.EmailOf(k, user); err == nil && email != "" {
		data["email"] = email
	}
	return encode(data)
}
