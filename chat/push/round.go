package push

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// onlineDelay is the time that a user who is online has to read a message.
	onlineDelay = 5 * time.Second
	// maxWriters limits the writers whose newest message a round keeps. A member needs a second one only if they wrote the
	// first, or have blocked its writer.
	maxWriters = 32

	draftsAtOnce = 256 // that a goroutine passes to the loop
	entriesPage  = 256
	entriesBytes = 1 << 20
	membersPage  = 1000
)

// candidate is a message for which a member may get a push.
type candidate struct {
	seq    uint64
	ts     int64
	writer string
}

// round finds the members whom the new messages of a room notify, and makes a job for each of their devices.
type round struct {
	*term

	room     *storage.Room
	news     span
	newest   []candidate          // the newest message of each writer, oldest first
	mentions map[string]candidate // for each user who may have a token, the newest message that mentions them
	forAll   []candidate          // the messages that mention the whole room, oldest first
}

// runRound passes the jobs for a span of messages to the loop. It returns the number of members who got one.
func (t *term) runRound(ctx context.Context, of *room, news span) (recipients int, err error) {
	k := of.key
	if user, isInbox := k.InboxUser(); isInbox {
		t.passDrafts(ctx, of, t.requestDrafts(k, user, news), 1)
		return 1, nil
	}
	state, err := t.cfg.Store.Room(k)
	if state == nil {
		return 0, err
	}
	r := &round{term: t, room: state, news: news}
	users, err := r.findUsers()
	if err != nil {
		return 0, err
	}
	var drafts []draft
	for _, user := range users {
		j, ok := r.jobFor(user)
		if !ok {
			t.badges.suspect(storage.UserKey{NS: k.NS, User: user}, mayBeHigher)
			continue
		}
		before := len(drafts)
		if drafts = t.appendDrafts(drafts, k, user, j); len(drafts) > before {
			recipients++
		}
		if drafts, ok = t.passDrafts(ctx, of, drafts, draftsAtOnce); !ok {
			break
		}
	}
	t.passDrafts(ctx, of, drafts, 1)
	return recipients, nil
}

// passDrafts passes drafts to the loop once there are enough, and returns those that are left. It waits while
// the schedule is full. ok is false if the term has ended.
func (t *term) passDrafts(ctx context.Context, of *room, drafts []draft, enough int) (left []draft, ok bool) {
	if len(drafts) < enough {
		return drafts, ctx.Err() == nil
	}
	return nil, deliver(ctx, t.batches, batch{of, drafts})
}

// findUsers reads the messages, and returns the users whose badges they may raise. Mentioned users come first.
func (r *round) findUsers() (users []string, err error) {
	if r.news.hasMessages {
		if users, err = r.usersAtAll(r.room); err != nil || len(users) == 0 && isAtAll(r.room) {
			return nil, err
		}
	}
	if err := r.readMessages(); err != nil {
		return nil, err
	}
	if len(r.forAll) > 0 && (!r.news.hasMessages || !isAtAll(r.room)) {
		if users, err = r.cfg.Store.UsersWithPush(r.room.Key); err != nil {
			return nil, err
		}
	}
	users = slices.DeleteFunc(users, func(user string) bool { return r.mentions[user].seq != 0 })
	return append(slices.Sorted(maps.Keys(r.mentions)), users...), nil
}

// isAtAll reports whether all messages of a room notify the members without a choice.
func isAtAll(room *storage.Room) bool {
	return storage.Choices{}.EffectiveNotify(room) == command.NotifyAll
}

// usersAtAll returns the members with a token for whom each message of a room may count in the badge.
func (s *Sender) usersAtAll(room *storage.Room) (users []string, err error) {
	store, k := s.cfg.Store, room.Key
	if isAtAll(room) {
		return store.UsersWithPush(k)
	}
	for after := ""; ; {
		page, err := store.MembersAtAll(k, after, membersPage)
		for _, user := range page {
			if after = user; store.MayHavePush(k.NS, user) {
				users = append(users, user)
			}
		}
		if len(page) < membersPage {
			return users, err
		}
	}
}

// readMessages fills newest and mentions. It takes each message as it was sent; an edit notifies only the users whom it adds.
func (r *round) readMessages() error {
	store := r.cfg.Store
	now := store.Now()
	for e, err := range store.View(r.room.Key).Unedited().Forward(r.news.from, r.news.to) {
		if err != nil {
			return err
		}
		switch {
		case e.Erased > 0 || r.timeToLive(e, now) <= 0 || e.OpensStream() || e.IsSilent():
		case e.EndedStream() != 0:
			r.addStream(e)
		case e.Message():
			if m := parseMessage(e.JSON); m.notifies {
				r.addMessage(e, pushedMessage{e, &m})
			}
		case e.Type == storage.TypeEdit:
			_, users, err := store.AddedMentions(r.room.Key, e)
			if err != nil {
				return err
			}
			r.addMentions(users, candidate{seq: e.Seq, ts: e.TS, writer: e.User})
		}
	}
	return nil
}

// addStream adds the message of a stream, which notifies at its end.
func (r *round) addStream(end *storage.Entry) {
	if e := r.cfg.Store.View(r.room.Key).Message(end.EndedStream()); e != nil {
		if m := r.currentMessage(r.room.Key, e); m != nil && m.notifies {
			r.addMessage(end, pushedMessage{e, m})
		}
	}
}

// addMessage adds a message that notifies by the entry e.
func (r *round) addMessage(e *storage.Entry, m pushedMessage) {
	c := candidate{seq: e.Seq, ts: e.TS, writer: e.User}
	r.newest = slices.DeleteFunc(r.newest, func(old candidate) bool { return old.writer == c.writer })
	if len(r.newest) == maxWriters {
		r.newest = slices.Delete(r.newest, 0, 1)
	}
	r.newest = append(r.newest, c)
	r.addMentions(r.addressees(r.room.Key, pushedMessage{e, m.message}), c)
	if r.room.MentionsAll(m.entry.Seq) {
		r.forAll = append(r.forAll, c)
	}
}

func (r *round) addMentions(users []string, c candidate) {
	for _, user := range users {
		if r.cfg.Store.MayHavePush(r.room.Key.NS, user) && r.hears(user, c.writer) {
			if r.mentions == nil {
				r.mentions = map[string]candidate{}
			}
			r.mentions[user] = c
		}
	}
}

// hears reports whether the messages of a writer can notify a user.
func (r *round) hears(user, writer string) bool {
	isBlocked, err := r.cfg.Store.Blocked(r.room.Key.NS, user, writer)
	return user != writer && !isBlocked && err == nil
}

// jobFor returns the job for the newest message that notifies a user. It leaves membership and status to the attempt.
func (r *round) jobFor(user string) (j job, ok bool) {
	store, k := r.cfg.Store, r.room.Key
	mark, err := store.Mark(k, user)
	if err != nil {
		return j, false
	}
	mention := r.mentions[user]
	if mention.seq <= mark.Read && mark.Mentions(r.room, store.Now()) == 0 { // a mention in a thread outlasts the mark
		mention = candidate{}
	}
	c, others := mention, r.forAll
	switch mark.Choices().At(r.room, store.Now()).EffectiveNotify(r.room) {
	case command.NotifyNone:
		return j, false
	case command.NotifyAll:
		others = r.newest
	}
	for _, other := range slices.Backward(others) {
		if other.seq > max(c.seq, mark.Read) && r.hears(user, other.writer) {
			c = other
			break
		}
	}
	if c.seq == 0 {
		return j, false
	}
	j = job{from: r.news.from, seq: c.seq, item: r.news.item, rank: rankMessage, due: r.now()}
	if r.room.IsOneToOne() || mention.seq != 0 {
		j.rank = rankPersonal
	}
	j.due += r.readingTime(k.NS, user, c.ts)
	return j, true
}

// readingTime returns how much longer a user may take to read a message from the log time ts. It is 0 for a user who is
// offline.
func (s *Sender) readingTime(ns, user string, ts int64) time.Duration {
	if !s.cfg.IsOnline(ns, user) || s.isAhead(ts) {
		return 0
	}
	age := time.Duration(s.cfg.Store.Now()-ts) * time.Millisecond
	return min(max(onlineDelay-age, 0), onlineDelay)
}

// isAhead reports whether a ts is in the future, so that the age of its message is unknown. A room keeps such a ts
// after a correction of log time.
func (s *Sender) isAhead(ts int64) bool { return ts-s.cfg.Store.Now() > time.Minute.Milliseconds() }

// timeToLive returns how long a service may keep the push of a message, from the log time now. It is not positive for a
// message that has expired, or is older than push.ttl.
func (s *Sender) timeToLive(e *storage.Entry, now int64) time.Duration {
	ttl := s.cfg.Service.Settings().TTL.Milliseconds()
	if now-e.TS >= ttl {
		return 0
	}
	if e.Expiry != 0 {
		ttl = min(ttl, e.Expiry-now)
	}
	return time.Duration(ttl) * time.Millisecond
}
