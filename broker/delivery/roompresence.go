package delivery

import (
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// roomNews are changes of a room's presence, with the payloads of their events.
type roomNews struct {
	*presence.RoomNews
	payloads [][]byte
}

// SendRoomPresence sends changes of the presence and occupancy of rooms to their readers. It reads the store.
func (p *Pool) SendRoomPresence(news []presence.RoomNews) {
	if len(news) == 0 {
		return
	}
	all := make([]roomNews, len(news))
	for i := range news {
		n := &news[i]
		all[i] = roomNews{n, make([][]byte, len(n.Events))}
		for j, e := range n.Events {
			all[i].payloads[j] = toJSON(p.rosterEvent(n.Key.NS, e))
		}
	}
	for _, w := range p.workers {
		w.post(func() {
			for i := range all {
				w.roomPresenceChanged(&all[i])
			}
		})
	}
}

// setPresent updates whether the client of a cursor is present in its room.
func (w *worker) setPresent(cur *cursor) {
	present := !cur.noAccess && !cur.client.hiding.applied && slices.ContainsFunc(cur.filters, func(s *Subscription) bool {
		return s.Filter.ReadsContent() && !s.Filter.All // a reader of $all/ is not present in the rooms
	})
	if cur.client.Online == nil {
		return
	}
	present = present && w.hasChosen(cur)
	if present == cur.present {
		return
	}
	if cur.present = present; present {
		w.p.cfg.Presence.Enter(cur.client.Online, cur.room.key)
	} else {
		w.p.cfg.Presence.Leave(cur.client.Online, cur.room.key)
	}
}

// hasChosen reports whether the user of a cursor wants to be in its room. A filter on all joined rooms also covers
// those to which a stranger has added the user. Anybody can read a public room, so subscribing to one by name is
// enough.
func (w *worker) hasChosen(cur *cursor) bool {
	if !cur.room.key.IsRoom() {
		return true
	}
	st, _ := w.p.cfg.Store.Room(cur.room.key) // This does not wake the room. Access reports an error.
	if st == nil {
		return false
	}
	isNamed := slices.ContainsFunc(cur.filters, func(s *Subscription) bool {
		_, named := s.Filter.Room()
		return named && s.Filter.ReadsContent()
	})
	return (st.Kind == command.Public && isNamed) || w.p.hasAccepted(st, cur.client.Session.User)
}

// roomsAccepted shows the presence of members who have accepted their room.
func (w *worker) roomsAccepted(members []storage.MemberChange) {
	w.sharedRoomsChanged(members)
	for _, m := range members {
		w.directRoomChanged(m.Room, false)
		r := w.rooms[m.Room]
		if r == nil {
			continue
		}
		for _, cur := range r.cursors {
			if cur.client.Session.User == m.User {
				w.setPresent(cur)
			}
		}
	}
}

// watchRoom updates the number of cursors that take the room's presence or occupancy. was and is are the values that
// one cursor took before and takes now.
func (w *worker) watchRoom(r *room, was, is values) {
	const both = valuePresence | valueOccupancy
	v := r.values
	if was&both != 0 {
		v.watchers--
	}
	if is&both != 0 {
		v.watchers++
	}
	switch {
	case v.watchers > 0 && v.online == nil:
		v.online, v.roster = w.p.cfg.Presence.Watch(r.key), nil
	case v.watchers == 0 && v.online != nil:
		v.online = nil
		w.p.cfg.Presence.Unwatch(r.key)
	}
}

// roster returns the payload with the whole presence of a room.
func (p *Pool) roster(ns string, r *presence.Room) []byte {
	if r.Count {
		return []byte(`{"mode":"count"}`)
	}
	return toJSON(struct {
		Mode   string             `json:"mode"`
		V      uint64             `json:"v"`
		Online []calls.OnlineUser `json:"online"`
	}{"full", r.V, p.OnlineUsers(ns, r.Online)})
}

func occupancy(r *presence.Room) []byte {
	return toJSON(struct {
		Users       uint64 `json:"users"`
		Connections uint64 `json:"connections"`
	}{r.Users, r.Connections})
}

// rosterEvent is the payload of a change of a roster. Devices is set only for "update", the name and avatar not for
// "leave".
type rosterEvent struct {
	V     uint64 `json:"v"`
	Event string `json:"event"`
	User  string `json:"user"`
	calls.Display
	Devices int `json:"devices,omitempty"`
}

func (p *Pool) rosterEvent(ns string, e presence.Event) rosterEvent {
	out := rosterEvent{V: e.V, Event: e.Event, User: e.User}
	if e.Event != presence.EventLeave {
		out.Display = p.displayOf(ns, e.User)
	}
	if e.Event == presence.EventUpdate {
		out.Devices = e.Devices
	}
	return out
}

// roomPresenceChanged sends changes of a room's presence and occupancy to its readers.
func (w *worker) roomPresenceChanged(n *roomNews) {
	r := w.withValues(n.Key)
	if r == nil || r.values.online == nil {
		return
	}
	before := r.values.online.V
	r.values.online, r.values.roster = n.Room, nil
	var events [][]byte
	for i, e := range n.Events {
		if e.V > before { // older events are part of the roster that the readers have
			events = append(events, n.payloads[i])
		}
	}
	turned := n.ModeChanged && n.Room.V > before
	st := r.state()
	for _, cur := range r.cursors {
		if cur.noAccess || w.blocked(cur, st) {
			continue
		}
		if n.Occupancy {
			w.markPending(cur, valueOccupancy, false)
		}
		switch c := cur.client; {
		case cur.values&valuePresence == 0 || len(events) == 0 && !turned:
		case cur.pending&valuePresence != 0: // it will get the whole roster
		case w.hidesViewers(cur, st):
		case turned || cur.rosterTooLarge || w.isFull(c):
			w.markPending(cur, valuePresence, false)
		default:
			for _, e := range events {
				w.sendValue(cur, topic.Presence, valuePresence, e)
			}
		}
	}
}

// sendRoomPresence sends a cursor the presence and occupancy that are pending for it.
func (w *worker) sendRoomPresence(cur *cursor) {
	v := cur.room.values
	online := v.online
	if online == nil {
		cur.pending &^= valuePresence | valueOccupancy
		return
	}
	st := cur.room.state()
	hidden := w.blocked(cur, st)
	if hidden {
		online = &presence.Room{}
	}
	switch {
	case cur.pending&valuePresence == 0:
	case w.hidesViewers(cur, st):
		w.sendRoster(cur, w.p.roster("", &presence.Room{Count: true}))
	case hidden:
		w.sendRoster(cur, w.p.roster(cur.room.key.NS, online))
	default:
		if v.roster == nil {
			v.roster = w.p.roster(cur.room.key.NS, online)
		}
		w.sendRoster(cur, v.roster)
	}
	if cur.pending&valueOccupancy != 0 {
		w.sendValue(cur, topic.Occupancy, valueOccupancy, occupancy(online))
	}
}

// sendRoster sends a cursor the list of users who are online in its room. If the list is above the client's Maximum Packet
// Size, the client gets once the mode that rooms with many users have.
func (w *worker) sendRoster(cur *cursor, list []byte) {
	retained, again := cur.retained&valuePresence, cur.rosterTooLarge
	cur.rosterTooLarge = !w.sendValue(cur, topic.Presence, valuePresence, list)
	if cur.rosterTooLarge && (!again || retained != 0) {
		cur.retained |= retained
		w.sendValue(cur, topic.Presence, valuePresence, w.p.roster("", &presence.Room{Count: true}))
	}
}

// hidesViewers reports whether the cursor gets the mode count, however few users are present in its room.
func (w *worker) hidesViewers(cur *cursor, st *storage.Room) bool {
	return st != nil && w.p.cfg.Visibility.HidesViewers(cur.client.Identity(), st)
}

// blocked reports whether the cursor is on a one-to-one room with a block between its two users. The reader then sees
// nobody online there and gets no receipts. st is the state of the cursor's room.
func (w *worker) blocked(cur *cursor, st *storage.Room) bool {
	if st == nil || !st.IsOneToOne() {
		return false
	}
	blocked, err := w.p.cfg.Visibility.IsBlockedRoom(cur.client.Identity(), st)
	if err != nil {
		w.p.log.Error("read blocks", "room", cur.room.key.Room, "err", err)
	}
	return blocked || err != nil
}

// resendPresence sends the readers of a one-to-one room its presence again, after a change of a block.
func (w *worker) resendPresence(k storage.RoomKey) {
	r := w.rooms[k]
	if r == nil {
		return
	}
	for _, cur := range r.cursors {
		w.markPending(cur, valuePresence|valueOccupancy, false)
	}
}

// BlockChanged sends the presence of the managed rooms of two users again. It reads the whole list of the first user.
func (p *Pool) BlockChanged(ns, one, two string) {
	p.readFor(presence.User{NS: ns, User: one}, func() {
		for k := range p.roomsWithPeer(storage.UserKey{NS: ns, User: one}) {
			if topic.IsDirect(k.Room) {
				continue
			}
			if st, _ := p.cfg.Store.PeekRoom(k); st != nil && st.PeerOf(one) == two { // Access reports an error
				for _, w := range p.workers {
					w.post(func() { w.resendPresence(k) })
				}
			}
		}
	})
}
