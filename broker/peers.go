package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Live values and cheers reach the readers on other nodes by the peer link. This file connects package live with the
// clients, the workers and that link.

// singleNode is the peer link of a node without other nodes.
type singleNode struct{}

func (singleNode) Watch(string)                {}
func (singleNode) Unwatch(string)              {}
func (singleNode) Send(string, string, []byte) {}

func (singleNode) Ask(context.Context, string, []byte) [][]byte { return nil }

// publishLive sends a live value of a client to the readers of its room, on this node and others, at most once.
func (b *Broker) publishLive(c *client, l *publish.Live, keep bool) {
	if keep {
		c.keepLive(live.Key{Room: l.Room, Name: l.Name, User: l.User}, len(l.Payload) > 0)
	}
	b.sendLive(l, &c.Subscriber, keep)
}

// PublishLive sends a live value of a user without a connection, such as over HTTP. It lasts as long as one of a client
// that stays connected.
func (b *Broker) PublishLive(l *publish.Live) { b.sendLive(l, nil, true) }

func (b *Broker) sendLive(l *publish.Live, from *delivery.Subscriber, keep bool) {
	ttl := b.cfg.LiveTTL
	if l.Name == live.Typing {
		ttl = b.cfg.TypingTTL
	}
	if keep {
		k := live.Key{Room: l.Room, Name: l.Name, User: l.User}
		val := live.Value{Until: b.now() + ttl.Milliseconds(), Own: true}
		if ttl > 0 {
			val.Payload = l.Payload
		}
		b.live.Put(k, val)
	} else {
		ttl = 0
	}
	b.stats.live.Add(1)
	b.sendLiveToPeers(l, ttl)
	b.pool.SendLive(l, from, false)
}

// keepLive records which live values the client has. They end with its connection. The reader calls it.
func (c *client) keepLive(k live.Key, set bool) {
	switch {
	case !set:
		c.live.Delete(k)
	case c.live.Len() < live.PerUser:
		c.live.Add(k)
	}
}

// sendLiveToPeers sends a value of one of this node's clients to the other nodes that have readers of its room.
func (b *Broker) sendLiveToPeers(l *publish.Live, ttl time.Duration) {
	slot := b.creations.Add(l.Room.NS, live.Slot(l.Name, l.User))
	b.cfg.Peers.Send(live.PeerKey(l.Room), slot, live.AppendValue(ttl, false, l.Payload))
}

// ReceiveLive takes a live value or cheers from another node. It ignores malformed ones and does not block.
func (b *Broker) ReceiveLive(key, slot string, data []byte) {
	room, _ := live.ParsePeerKey(key)
	slot, isCurrent := b.creations.Cut(room.NS, slot)
	m, ok := live.Decode(key, slot, data)
	if !ok || !isCurrent {
		return
	}
	l := &m.Value
	if m.Count != nil {
		b.cheers.Merge(l.Room, m.Node, *m.Count)
		return
	}
	longest := uint64(max(b.cfg.LiveTTL, b.cfg.TypingTTL).Milliseconds())
	val := live.Value{Payload: l.Payload, Until: b.now() + int64(min(m.Left, longest))}
	if m.Left == 0 {
		val.Payload = nil
	}
	k := live.Key{Room: l.Room, Name: l.Name, User: l.User}
	if m.Initial && bytes.Equal(b.live.Get(k).Payload, val.Payload) {
		return // sent again after the link was interrupted
	}
	b.live.Put(k, val)
	b.pool.SendLive(l, nil, m.Initial)
}

// OwnLive calls f with the live values and cheers under a key that came from this node's own clients.
func (b *Broker) OwnLive(key string, f func(slot string, data []byte)) {
	room, ok := live.ParsePeerKey(key)
	if !ok {
		return
	}
	if n := b.cheers.Initial(room); n != nil {
		f(b.creations.Add(room.NS, live.CountSlot(b.cfg.Node)), n.Encode())
	}
	now := b.now()
	b.live.EachLocal(room, now, func(k live.Key, val live.Value) {
		left := time.Duration(val.Until-now) * time.Millisecond
		f(b.creations.Add(room.NS, live.Slot(k.Name, k.User)), live.AppendValue(left, true, val.Payload))
	})
}

// endLive ends the live values of a connection that ends, at once or when the user has gone offline.
func (b *Broker) endLive(c *client, how presence.Ending) {
	if c.live.Len() == 0 {
		return
	}
	l := live.Leaving{User: storage.UserKey{NS: c.Session.NS, User: c.Session.User}}
	for k := range c.live.All() {
		l.Keys = append(l.Keys, k)
	}
	if how == presence.Closed || c.Identity().Guest || !b.live.Leave(l, b.now(), b.cfg.PresenceGrace) {
		b.endValues(l.Keys, &c.Subscriber)
	}
}

// endValues sends readers empty payloads for live values. from is the connection that set them, nil when it ended some
// time ago.
func (b *Broker) endValues(keys []live.Key, from *delivery.Subscriber) {
	for _, k := range keys {
		if b.live.Delete(k) || k.Name != live.Typing || b.cfg.TypingTTL <= 0 { // otherwise expireLive has ended it
			ended := &publish.Live{Room: k.Room, Name: k.Name, User: k.User}
			b.sendLiveToPeers(ended, 0)
			b.pool.SendLive(ended, from, false)
		}
	}
}

// forgetLiveOfDeleted removes the live values of deleted rooms and users. Apply calls it, because a later removal could
// hit the values of the name's next owner. A snapshot names no deletion, so it removes all values. It wakes no watcher.
func (b *Broker) forgetLiveOfDeleted(ch *storage.Changes) (wakes bool) {
	if ch.Reset {
		b.live.ForgetAll()
	}
	for k, change := range ch.Rooms {
		if change.Deleted {
			b.live.ForgetRoom(k)
		}
	}
	for k, change := range ch.Users {
		if change.Deleted {
			b.live.ForgetUser(k)
		}
	}
	return false
}

// expireLive removes the live values whose time to live has passed, and sends readers the end of those named typing. It
// runs once a second.
func (b *Broker) expireLive() {
	for _, e := range b.live.Expire(b.now()) {
		l := &publish.Live{Room: e.Room, Name: e.Name, User: e.User}
		if e.Own {
			b.sendLiveToPeers(l, 0)
		}
		b.pool.SendLive(l, nil, false)
		if again := b.live.Get(e.Key); again.Own { // renewed meanwhile: the end must not be the last that readers get
			l = &publish.Live{Room: e.Room, Name: e.Name, User: e.User, Payload: again.Payload}
			b.sendLiveToPeers(l, time.Duration(again.Until-b.now())*time.Millisecond)
			b.pool.SendLive(l, nil, false)
		}
	}
}

// endLeft ends the values of users who have gone offline. It runs once a second.
func (b *Broker) endLeft() {
	for _, l := range b.live.TakeDueLeaves(b.now()) {
		if devices, _ := b.presence.UserNow(presence.User(l.User)); devices == 0 {
			b.endValues(l.Keys, nil)
		}
	}
}

// Cheer counts a cheer.
func (b *Broker) Cheer(room storage.RoomKey, name string) *problem.Problem {
	return b.CheerMany(room, name, 1)
}

// WatchCheers lets Config.OnCheers also get the cheers of other nodes in a room without readers here, until stop.
func (b *Broker) WatchCheers(room storage.RoomKey) (stop func()) {
	b.cfg.Peers.Watch(live.PeerKey(room))
	return func() { b.cfg.Peers.Unwatch(live.PeerKey(room)) }
}

// CheerMany counts several cheers with one name.
func (b *Broker) CheerMany(room storage.RoomKey, name string, count uint64) *problem.Problem {
	if !b.cheers.Add(room, name, count) {
		return problem.New(problem.RateLimited, "Too many rooms are receiving cheers; try again later.").After(time.Second)
	}
	return nil
}

// sendTallies sends this node's counts of cheers to other nodes, and tallies to readers. It runs once a second.
func (b *Broker) sendTallies() {
	cheers := map[storage.RoomKey]map[string]uint64{}
	for _, t := range b.cheers.Tick() {
		if t.Own != nil {
			slot := b.creations.Add(t.Room.NS, live.CountSlot(b.cfg.Node))
			b.cfg.Peers.Send(live.PeerKey(t.Room), slot, t.Own.Encode())
		}
		if t.Cheers != nil {
			cheers[t.Room] = t.Cheers
		}
	}
	b.pool.SendTally(cheers)
	if b.cfg.OnCheers != nil {
		b.cfg.OnCheers(cheers)
	}
}

// toJSON encodes a value whose encoding cannot fail.
func toJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		return nil
	}
	return b
}

// Every node finds out for its own clients who is online, from the tables of all nodes (package presence). A connection
// is in the table from its CONNACK to its end. It is in a room while one of its filters reads the room's content and
// the client has access. The log contains only when users were last active.

const (
	presenceTick     = 100 * time.Millisecond
	presenceRetry    = 100 * time.Millisecond // wait before an unanswered page is sent again; it doubles up to maxPresenceRetry
	maxPresenceRetry = 2 * time.Second
)

// Requests to other nodes that are not claims begin with a zero byte, which no claim does, and a byte for the kind of
// request.
const (
	askPresence   = "\x00p"
	askDevices    = "\x00d"
	askDisconnect = "\x00k"
	askRoomUsers  = "\x00o"
	askSys        = "\x00s"
)

// PeerQuestions returns the handlers for the questions of other nodes, by kind. A handler gets a question without its kind,
// and does not block.
func (b *Broker) PeerQuestions() map[string]func(body []byte, answer func([]byte)) {
	return map[string]func([]byte, func([]byte)){
		"":            b.answerClaims,
		askPresence:   func(page []byte, answer func([]byte)) { answer([]byte{b.presence.Receive(page)}) },
		askSys:        func(_ []byte, answer func([]byte)) { answer(toJSON(b.ownFigures())) },
		askDevices:    withJSONQuestion(b.answerDevices),
		askDisconnect: withJSONQuestion(b.answerDisconnect),
		askRoomUsers: withJSONQuestion(func(q *roomQuestion, answer func([]byte)) {
			b.goIfRunning(func() { answer(toJSON(b.roomUsers(q))) })
		}),
	}
}

// withJSONQuestion decodes questions for a handler. It ignores one that it cannot decode, as from a newer version.
func withJSONQuestion[Q any](handle func(*Q, func([]byte))) func([]byte, func([]byte)) {
	return func(body []byte, answer func([]byte)) {
		if q := new(Q); json.Unmarshal(body, q) == nil {
			handle(q, answer)
		}
	}
}

// updatePresenceRegularly passes changes of presence to their readers and to Config.UserNews, every presenceTick.
func (b *Broker) updatePresenceRegularly() {
	clock.Every(b.ctx, presenceTick, func(context.Context) {
		rooms, users := b.presence.Advance(b.clock.Elapsed())
		b.pool.SendRoomPresence(rooms)
		if b.cfg.UserNews != nil {
			for i := range users {
				b.cfg.UserNews(users[i].NS, users[i].User.User, users[i].Devices)
			}
		}
		b.pool.SendUserPresence(users)
	})
}

// loadNodes passes the state of all nodes in the log to the presence table, and that of this node to rejoin.
func (b *Broker) loadNodes() {
	nodes, err := b.cfg.Store.Nodes()
	if err != nil {
		b.log.Error("read nodes", "err", err)
	}
	for _, n := range nodes {
		b.presence.NodeChanged(presence.NodeState{Node: n.Name, Boot: n.Boot, Up: n.Up})
		if n.Name == b.cfg.Node && n.Boot == b.cfg.Boot {
			b.rejoin(!n.Up)
		}
	}
}

// sendPresence sends this node's presence table to another node: first all of it, then the changes. It returns when ctx
// ends.
func (b *Broker) sendPresence(ctx context.Context, node string) {
	m := b.presence.SyncWith(node)
	retry := backoff.New(presenceRetry, maxPresenceRetry)
	for {
		var wait <-chan time.Time
		page := m.Page()
		if page != nil {
			answer := byte(0)
			for _, a := range b.cfg.Peers.Ask(ctx, node, append([]byte(askPresence), page...)) {
				if len(a) > 0 {
					answer = a[0]
				}
			}
			m.Answered(answer)
			if answer != 0 {
				retry.Reset()
				continue
			}
			wait = time.After(retry.Next())
		}
		wake := m.Wake()
		if wait != nil {
			wake = nil
		}
		select {
		case <-wake:
		case <-wait:
		case <-ctx.Done(): // ctx also ends when the nodes connect again
			return
		}
	}
}
