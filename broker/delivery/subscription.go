package delivery

import (
	"slices"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Subscription is one subscription of a client. It does not change after addSub.
type Subscription struct {
	Filter            topic.Filter
	QoS               byte
	ID                uint32 // Subscription Identifier, 0 = none
	NoLocal           bool
	RetainAsPublished bool
	values            values // that it covers in each of its rooms
	pos               uint64 // position at which it began
}

// The broker has logs of its own: inboxes and broadcasts. They are delivered like rooms. A client has a cursor on its
// inbox, or on the broadcasts of its namespace, while one of its filters covers it. These logs have no members, room
// values or live topics, so other nodes need not know their readers.

// coversLog reports whether the subscription covers an inbox or a broadcast log.
func (s *Subscription) coversLog(k storage.RoomKey) bool {
	if s.Filter.All { // $all/ covers rooms only
		return false
	}
	if k.IsBroadcast() {
		return s.Filter.ReadsBroadcasts()
	}
	return s.acceptsType(k, "")
}

// acceptsType reports whether the subscription takes entries of that type.
func (s *Subscription) acceptsType(k storage.RoomKey, typ string) bool {
	if user, inbox := k.InboxUser(); inbox {
		return s.Filter.MatchUser(k.NS, user, topic.Inbox)
	}
	if k.IsBroadcast() {
		return s.Filter.MatchBroadcast(k.NS, typ)
	}
	return s.Filter.MatchMsg(k.NS, k.Room, typ)
}

// entryTopic returns the topic on which entries of a log are delivered.
func entryTopic(k storage.RoomKey, typ string) string {
	if user, inbox := k.InboxUser(); inbox {
		return topic.UserTopic(k.NS, user, topic.Inbox)
	}
	if k.IsBroadcast() {
		return topic.BroadcastTopic(k.NS, typ)
	}
	return topic.MsgTopic(k.NS, k.Room, typ)
}

// ownLogs returns the inbox and the broadcast log that the client may read.
func (c *Subscriber) ownLogs() []storage.RoomKey {
	if !guest.AllowsOwnLogs(c.Identity()) {
		return nil
	}
	logs := []storage.RoomKey{command.BroadcastLog(c.Session.NS)}
	if topic.ValidUser(c.Session.User) { // service keys have no inbox
		logs = append(logs, command.InboxLog(c.Session.NS, c.Session.User))
	}
	return logs
}

// logsOf returns the logs that a subscription names: its room, unless it has a wildcard for it, and inbox and
// broadcasts.
func (c *Subscriber) logsOf(s *Subscription) []storage.RoomKey {
	logs := slices.DeleteFunc(c.ownLogs(), func(k storage.RoomKey) bool { return !s.coversLog(k) })
	if room, named := s.Filter.Room(); named {
		logs = append(logs, storage.RoomKey{NS: c.Session.NS, Room: room})
	}
	return logs
}

// anyType is not a valid message type. Only a filter with a wildcard in place of the type matches it.
const anyType = "\x01"

// addSub adds a subscription, or replaces the one with the same filter.
func (w *worker) addSub(c *Subscriber, s *Subscription) (existed bool) {
	room, _ := s.Filter.Room()
	s.values = valuesOf(s, storage.RoomKey{NS: c.Session.NS, Room: room})
	if s.Filter.MatchMe(topic.MeChanges) {
		w.addListSync(c, calls.ParseSyncToken(s.Filter.Replay.Token))
	}
	for i, old := range c.subs {
		if old.Filter.Raw == s.Filter.Raw {
			subs := slices.Clone(c.subs)
			subs[i], s.pos = s, old.pos
			c.setSubs(subs)
			return true
		}
	}
	c.setSubs(append(c.subs, s))
	if s.Filter.JoinedRooms() {
		w.joinedReaders.add(c.user(), c)
		c.readsJoined.Store(true)
	}
	if s.Filter.MatchMe(topic.MeRead) || s.Filter.MatchMe(topic.MeThreads) {
		w.markReaders.add(c.user(), c)
	}
	if s.Filter.MatchMe(topic.MeSettings) {
		w.settingsReaders.add(c.user(), c)
	}
	if s.Filter.MatchMe(topic.MeRooms) {
		w.followRooms(c, false)
	}
	w.indexAllRoomsReader(c)
	w.followPresence(c, s)
	return false
}

// leaveUnusedIndexes removes the client from the worker's indexes that none of its filters needs any more.
func (w *worker) leaveUnusedIndexes(c *Subscriber) {
	if !slices.ContainsFunc(c.subs, func(s *Subscription) bool { return s.Filter.JoinedRooms() }) {
		w.joinedReaders.remove(c.user(), c)
	}
	if c.wants(topic.MeRead) == nil && c.wants(topic.MeThreads) == nil {
		w.markReaders.remove(c.user(), c)
	}
	if c.wants(topic.MeSettings) == nil {
		w.settingsReaders.remove(c.user(), c)
	}
	if c.listSync != nil && c.wants(topic.MeChanges) == nil {
		w.leaveListSync(c)
	}
	if c.wants(topic.MeRooms) == nil {
		w.unfollowRooms(c)
	}
	w.indexAllRoomsReader(c)
	w.unfollowPresence(c)
}

// setSubs replaces the subscriptions of the client.
func (c *Subscriber) setSubs(subs []*Subscription) { c.subs, c.me, c.wildcards = subs, nil, nil }

// meFilters has what the filters that cover a topic under me say together (MQTT 5, 3.3.4).
type meFilters struct {
	qos byte     // the highest
	ids []uint32 // their subscription identifiers
}

// fewFilters is how many filters wants compares again each time. A cache of their misses would take 250 bytes a client.
const fewFilters = 4

// wants returns what the client's filters say about a topic under me, nil if none covers it.
func (c *Subscriber) wants(name string) *meFilters {
	all, known := c.me[name]
	if known {
		return all
	}
	for _, s := range c.subs {
		if !s.Filter.MatchMe(name) {
			continue
		}
		if all == nil {
			all = new(meFilters)
		}
		all.qos = max(all.qos, s.QoS)
		if s.ID != 0 {
			all.ids = append(all.ids, s.ID)
		}
	}
	if all == nil && len(c.subs) <= fewFilters {
		return nil
	}
	if c.me == nil {
		c.me = map[string]*meFilters{}
	}
	c.me[name] = all
	return all
}
