package delivery

import (
	"maps"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The presence of a user is sent only to clients that may see it. A filter that names a user is checked by itself, and
// gets nothing while its client may not see that user. A filter with a wildcard covers the client's own user, the
// mutual contacts and the peers of direct rooms. The store is read outside the worker: when the filter begins, and when
// a relation or a shared room of the two users changes. Reads can finish in any order, so only the result of the newest
// one counts.

// followed has the users whose presence a client follows. The worker owns it.
type followed struct {
	named      map[string]followedUser // users that its filters name
	pending    map[string]pendingUser  // users whose presence is to be sent when the socket has room
	contacts   bool                    // a filter covers the mutual contacts and the peers of direct rooms
	all        bool                    // a filter covers all users ($all/)
	allPending bool                    // send the presence of all followed users, because pending had too many

	read *contactsRead // nil = the contacts are not being read
}

// contactsRead is a running read of the users that a wildcard covers. A client has one at a time, so that many changes
// at once cost two reads.
type contactsRead struct {
	perhapsGone []string // users whom it must hide unless they are covered
	perhapsNew  []string // users whose presence it must send if they are covered
	wantsAll    bool     // it must send the presence of all covered users
	isOutdated  bool     // something has changed since it began
}

// followedUser is the state of one named user.
type followedUser struct {
	may  bool
	sent int    // online devices in the last message, -1 = none sent
	read uint64 // number of the newest read of may
	give bool   // send the presence after that read, even if may does not change
}

// pendingUser says how the presence of a user is to be sent.
type pendingUser struct {
	retain bool
	active int64 // last activity, as far as the table of presence may not know it
}

// hasUsers reports whether the client follows any user.
func (l *followed) hasUsers() bool { return l.contacts || l.all || l.named != nil }

// maxUsersPending limits the users in followed.pending.
const maxUsersPending = 64

func (c *Subscriber) userOf(user string) presence.User {
	return presence.User{NS: c.Session.NS, User: user}
}

func (c *Subscriber) user() presence.User { return c.userOf(c.Session.User) }

// followPresence adds a filter to the indexes if it covers the presence of users.
func (w *worker) followPresence(c *Subscriber, s *Subscription) {
	user, reads := s.Filter.ReadsPresence()
	if !reads {
		return
	}
	if !c.followed.hasUsers() {
		w.p.presenceWatchers.Add(1)
	}
	if user == "" && s.Filter.All {
		c.followed.all = true
		w.presenceWatchersAll.add(c.Session.NS, c)
		return
	}
	if user == "" {
		c.followed.contacts = true
		w.presenceWatchersContacts.add(c.user(), c)
		return
	}
	if c.followed.named == nil {
		c.followed.named = map[string]followedUser{}
		w.presenceWatchersNamed.add(c.user(), c)
	}
	if _, again := c.followed.named[user]; !again {
		c.followed.named[user] = followedUser{sent: -1}
	}
	w.presenceWatchers.add(c.userOf(user), c)
}

// unfollowPresence removes users from the indexes that no filter covers any more.
func (w *worker) unfollowPresence(c *Subscriber) {
	if !c.followed.hasUsers() {
		return
	}
	contacts, all, named := false, false, map[string]bool{}
	for _, s := range c.subs {
		if user, reads := s.Filter.ReadsPresence(); reads {
			all = all || user == "" && s.Filter.All
			contacts = contacts || user == "" && !s.Filter.All
			named[user] = true
		}
	}
	if c.followed.all && !all {
		w.presenceWatchersAll.remove(c.Session.NS, c)
	}
	c.followed.all = all
	if c.followed.contacts && !contacts {
		w.presenceWatchersContacts.remove(c.user(), c)
	}
	c.followed.contacts = contacts
	for user := range c.followed.named {
		if !named[user] {
			delete(c.followed.named, user)
			w.presenceWatchers.remove(c.userOf(user), c)
		}
	}
	if len(c.followed.named) == 0 {
		c.followed.named = nil
		w.presenceWatchersNamed.remove(c.user(), c)
	}
	if !c.followed.hasUsers() {
		c.followed = followed{}
		w.p.presenceWatchers.Add(-1)
	}
}

// sendUsers sends the current presence of the users that a new or resumed subscription covers.
func (w *worker) sendUsers(c *Subscriber, s *Subscription) {
	user, reads := s.Filter.ReadsPresence()
	switch {
	case !reads, user == "" && s.Filter.All: // $all/ gets changes only
	case user == "":
		w.sendContacts(c)
	default:
		w.checkMaySee(c, user, true)
	}
}

// sendContacts sends a client the presence of all users that its wildcard covers. Users in perhaps that are not among
// them are sent as offline.
func (w *worker) sendContacts(c *Subscriber, perhaps ...string) {
	w.askContacts(c, contactsRead{wantsAll: true, perhapsGone: perhaps})
}

// directRoomChanged updates the wildcards of both users of a direct room, after one has joined, accepted or left it.
func (w *worker) directRoomChanged(k storage.RoomKey, hasLeft bool) {
	one, other, isDirect := topic.SplitDirect(k.Room)
	if !isDirect || one == other {
		return
	}
	for _, pair := range [...][2]string{{one, other}, {other, one}} {
		for c := range w.presenceWatchersContacts.of(presence.User{NS: k.NS, User: pair[0]}) {
			if hasLeft {
				w.askContacts(c, contactsRead{perhapsGone: []string{pair[1]}})
			} else {
				w.askContacts(c, contactsRead{perhapsNew: []string{pair[1]}})
			}
		}
	}
}

// askContacts starts a read of the users that the wildcard of a client covers, or adds to the running one.
func (w *worker) askContacts(c *Subscriber, more contactsRead) {
	isRunning := c.followed.read != nil
	if !isRunning {
		c.followed.read = &contactsRead{}
	}
	r := c.followed.read
	r.perhapsGone, r.perhapsNew = append(r.perhapsGone, more.perhapsGone...), append(r.perhapsNew, more.perhapsNew...)
	r.wantsAll, r.isOutdated = r.wantsAll || more.wantsAll, true
	if !isRunning {
		w.readContacts(c, r)
	}
}

func (w *worker) readContacts(c *Subscriber, asked *contactsRead) {
	asked.isOutdated = false
	peers := slices.Clone(asked.perhapsNew)
	w.p.readFor(c.user(), func() {
		known, err := w.p.cfg.Visibility.Knows(c.Session.NS, c.Session.User, peers...)
		if err != nil {
			w.p.log.Error("read a user's contacts for presence", "user", c.Session.NS+"/"+c.Session.User, "err", err)
		}
		active := w.p.readUsers(c.Session.NS, known...)
		w.post(func() {
			if asked.isOutdated && !c.detached {
				w.readContacts(c, asked)
				return
			}
			c.followed.read = nil
			if c.detached || !c.followed.contacts {
				return
			}
			for i, user := range known {
				if asked.wantsAll || slices.Contains(asked.perhapsNew, user) {
					w.markUserPending(c, user, pendingUser{true, active[i]})
				}
			}
			for _, user := range asked.perhapsGone {
				if _, named := c.followed.named[user]; !named && !slices.Contains(known, user) {
					w.hideUser(c, user)
				}
			}
		})
	})
}

// checkMaySee checks whether a client may see a user that its filter names. A client that may see the user only now
// gets the presence. With give, a client that already could gets it too.
func (w *worker) checkMaySee(c *Subscriber, user string, give bool) {
	asked, follows := c.followed.named[user]
	if !follows {
		return
	}
	w.presenceReads++
	asked.read, asked.give = w.presenceReads, asked.give || give
	c.followed.named[user] = asked
	id := c.Identity()
	w.p.readFor(c.user(), func() {
		may, err := w.p.cfg.Visibility.SeesUser(id, user)
		if err != nil {
			w.p.log.Error("read who may see a user", "user", c.Session.NS+"/"+user, "err", err)
		}
		active := w.p.readUsers(c.Session.NS, user)[0]
		w.post(func() {
			l, follows := c.followed.named[user]
			if c.detached || !follows || l.read != asked.read {
				return
			}
			was, online := l.may, l.sent > 0
			if l.may, l.give = may, false; !may {
				l.sent = -1
				delete(c.followed.pending, user)
			}
			c.followed.named[user] = l
			switch {
			case may && (asked.give || !was):
				w.markUserPending(c, user, pendingUser{true, active})
			case !may && online:
				w.hideUser(c, user)
			}
		})
	})
}

// hideUser sends a client that a user is offline, because it may not see that user any more and gets no further
// changes.
func (w *worker) hideUser(c *Subscriber, user string) {
	delete(c.followed.pending, user)
	w.sendUser(c, user, -1, toJSON(calls.NewUserPresence(0, 0)), false)
}

// recheckWatchers checks again all clients that follow a user of a namespace by name. "" means all namespaces.
func (w *worker) recheckWatchers(ns string) {
	for user, clients := range w.presenceWatchers {
		if ns != "" && user.NS != ns {
			continue
		}
		for c := range clients.All() {
			w.checkMaySee(c, user.User, false)
		}
	}
}

// relationChanged checks again whether two users may see each other.
func (w *worker) relationChanged(ns, one, two string) {
	w.resendPresence(storage.RoomKey{NS: ns, Room: topic.DirectRoom(one, two)})
	for _, pair := range [...][2]string{{one, two}, {two, one}} {
		for c := range w.presenceWatchers.of(presence.User{NS: ns, User: pair[0]}) {
			if c.Session.User == pair[1] {
				w.checkMaySee(c, pair[0], false)
			}
		}
		for c := range w.presenceWatchersContacts.of(presence.User{NS: ns, User: pair[0]}) {
			w.sendContacts(c, pair[1])
		}
	}
}

// RelationChanged updates presence after two users became contacts, stopped being contacts, or one blocked the other.
func (p *Pool) RelationChanged(ns, one, two string) {
	for _, w := range p.workers {
		w.post(func() { w.relationChanged(ns, one, two) })
	}
}

// sharedRoomsChanged checks followers again after joins and leaves. These are clients that follow such a user, and
// clients of such a user that follow others.
func (w *worker) sharedRoomsChanged(changes []storage.MemberChange) {
	if w.p.presenceWatchers.Load() == 0 {
		return
	}
	for _, m := range changes {
		for c := range w.presenceWatchers.of(presence.User{NS: m.Room.NS, User: m.User}) {
			w.checkMaySee(c, m.User, false)
		}
		for c := range w.presenceWatchersNamed.of(presence.User{NS: m.Room.NS, User: m.User}) {
			for user := range c.followed.named {
				w.checkMaySee(c, user, false)
			}
		}
	}
}

// userChange is a change of a user's presence and who gets it.
type userChange struct {
	key     presence.User
	devices int
	active  int64
	payload []byte
	renamed bool     // the name, avatar, level or privacy changed, maybe nothing else
	known   []string // users whose wildcard filter covers this user
	hidden  []byte   // the payload for other users, if the user hides their presence
}

// seenBy returns the devices and the payload that a client gets. Other users get nothing when a hidden user comes or goes.
func (n *userChange) seenBy(c *Subscriber) (devices int, payload []byte) {
	switch {
	case n.hidden == nil || c.Session.User == n.key.User:
		return n.devices, n.payload
	case n.renamed:
		return 0, n.hidden
	}
	return 0, nil
}

// SendUserPresence sends changes of users' presence to the clients that follow them. It reads the store.
func (p *Pool) SendUserPresence(news []presence.UserNews) {
	if len(news) == 0 || p.presenceWatchers.Load() == 0 {
		for i := range news {
			if news[i].Devices > 0 {
				p.displayOf(news[i].NS, news[i].User.User) // the store then has it in memory, for rosters and receipts
			}
		}
		return
	}
	changes := make([]userChange, len(news))
	for i, n := range news {
		known, err := p.cfg.Visibility.KnownBy(n.NS, n.User.User, func(other string) bool {
			return p.cfg.Presence.IsHere(presence.User{NS: n.NS, User: other})
		})
		if err != nil {
			p.log.Error("read a user's contacts for presence", "user", n.User.NS+"/"+n.User.User, "err", err)
		}
		active := max(n.Active, p.lastActive(n.User))
		is := p.userPresence(n.User, n.Devices, active)
		changes[i] = userChange{n.User, n.Devices, active, toJSON(is), n.Renamed, known, nil}
		if p.hides(n.User, command.HidePresence) {
			changes[i].hidden = toJSON(is.Hidden())
		}
	}
	for _, w := range p.workers {
		w.post(func() {
			for i := range changes {
				w.userChanged(&changes[i])
			}
		})
	}
}

// UserPresence returns the current presence of a user.
func (p *Pool) UserPresence(k presence.User) calls.UserPresence {
	devices, active := p.cfg.Presence.UserNow(k)
	return p.userPresence(k, devices, max(active, p.lastActive(k)))
}

func (p *Pool) userPresence(k presence.User, devices int, active int64) calls.UserPresence {
	out := calls.NewUserPresence(devices, active)
	out.Display = p.displayOf(k.NS, k.User)
	if u, _ := p.cfg.Store.User(k.NS, k.User); u != nil { // displayOf has logged an error
		out.KeysVer = u.KeysVer
	}
	return out
}

func (w *worker) userChanged(n *userChange) {
	all := map[*Subscriber]struct{}{}
	for c := range w.presenceWatchers.of(n.key) {
		if l := c.followed.named[n.key.User]; l.may && (n.renamed || l.sent != n.devices) { // otherwise the client already has this state
			all[c] = struct{}{}
		}
	}
	for _, user := range n.known {
		for c := range w.presenceWatchersContacts.of(presence.User{NS: n.key.NS, User: user}) {
			all[c] = struct{}{}
		}
	}
	for c := range w.presenceWatchersAll.of(n.key.NS) {
		if mayReadAll(c.Identity()) {
			all[c] = struct{}{}
		}
	}
	for c := range all {
		devices, payload := n.seenBy(c)
		switch _, pending := c.followed.pending[n.key.User]; {
		case payload == nil:
		case c.detached || c.followed.allPending: // it gets the newest state later
		case pending || w.isFull(c):
			w.markUserPending(c, n.key.User, pendingUser{active: n.active})
		default:
			w.sendUser(c, n.key.User, devices, payload, false)
		}
	}
}

// sendUser sends the presence of a user.
func (w *worker) sendUser(c *Subscriber, user string, devices int, payload []byte, retain bool) {
	if l, named := c.followed.named[user]; named {
		l.sent = devices
		c.followed.named[user] = l
	}
	p := frame.Publish{Topic: topic.UserTopic(c.Session.NS, user, topic.Presence), Payload: payload, Retain: retain, Text: true}
	w.sendMatched(c, c.subs, &p, func(s *Subscription) bool { return s.Filter.MatchUser(c.Session.NS, user, topic.Presence) })
}

// markUserPending records that a client is to get the presence of a user.
func (w *worker) markUserPending(c *Subscriber, user string, how pendingUser) {
	l := &c.followed
	if l.pending == nil {
		l.pending = map[string]pendingUser{}
	}
	before := l.pending[user]
	l.pending[user] = pendingUser{how.retain || before.retain, max(how.active, before.active)}
	if len(l.pending) > maxUsersPending && w.isFull(c) {
		l.pending, l.allPending = nil, true
	}
	c.Wake()
}

// sendPendingUsers sends a client the pending presence of users, as long as its socket has room. After valuesTurn of
// them other clients get their turn.
func (w *worker) sendPendingUsers(c *Subscriber) {
	l := &c.followed
	if l.allPending && w.hasRoom(c) {
		l.allPending = false
		w.sendNamedAgain(c)
		if l.contacts {
			w.sendContacts(c)
		}
	}
	turn := 0
	for _, user := range slices.Sorted(maps.Keys(l.pending)) {
		if turn++; turn > valuesTurn {
			c.Wake()
			return
		}
		if !w.hasRoom(c) {
			return
		}
		how := l.pending[user]
		delete(l.pending, user)
		n, active := w.p.cfg.Presence.UserNow(c.userOf(user))
		is := w.p.presenceFor(c, user, w.p.userPresence(c.userOf(user), n, max(active, how.active)))
		w.sendUser(c, user, is.Devices, toJSON(is), how.retain)
	}
	if len(l.pending) == 0 {
		l.pending = nil
	}
}

// sendNamedAgain sends a client the presence of all users that its filters name.
func (w *worker) sendNamedAgain(c *Subscriber) {
	users := slices.Collect(maps.Keys(c.followed.named))
	w.p.readFor(c.user(), func() {
		active := w.p.readUsers(c.Session.NS, users...)
		w.post(func() {
			for i, user := range users {
				if c.followed.named[user].may {
					w.markUserPending(c, user, pendingUser{active: active[i]})
				}
			}
		})
	})
}
