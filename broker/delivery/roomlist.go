package delivery

import (
	"iter"
	"slices"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// A subscriber to me/rooms has a listSync too, which sends each row as a packet of its own. This file decides when
// a room is due for it: at once, but not for new messages, and without a first update.

// roomLists has the subscriptions of a worker to me/rooms.
type roomLists struct {
	users   index[presence.User]
	watches watches
	loads   map[*listSync]map[storage.RoomKey]bool // lists that are being read, with the rooms that changed meanwhile
	banEnds map[storage.ListChange]int64           // see awaitBanEnd
}

func newRoomLists() roomLists {
	return roomLists{
		users: index[presence.User]{}, watches: watches{},
		loads: map[*listSync]map[storage.RoomKey]bool{}, banEnds: map[storage.ListChange]int64{},
	}
}

// followRooms begins to send a client the changes of its user's list of rooms. With all, it gets a row for each room.
func (w *worker) followRooms(c *Subscriber, all bool) {
	if c.listSync != nil || c.rowSync != nil || !guest.AllowsRooms(c.Identity()) {
		return
	}
	s := &listSync{client: c, watches: w.lists.watches, isByRow: true}
	c.rowSync, w.lists.loads[s] = s, map[storage.RoomKey]bool{}
	w.lists.users.add(c.user(), c)
	var rooms []storage.RoomKey
	banEnds, now := map[storage.RoomKey]int64{}, w.p.cfg.Store.Now()
	w.readForSync(s, func() error {
		return w.p.eachRoom(c, func(r storage.UserRoom) error {
			k := s.key(r.Room)
			st, err := w.p.cfg.Store.Room(k)
			if st != nil {
				k = st.Key // all members share its memory
			}
			if st != nil && st.Restricted > 0 && topic.IsDirect(k.Room) {
				banEnds[k], err = w.p.cfg.Access.BanEnds(c.Identity(), k, now)
			}
			rooms = append(rooms, k)
			return err
		})
	}, func() {
		for _, k := range rooms {
			w.awaitBanEnd(c, k, banEnds[k])
			if all || w.lists.loads[s][k] {
				w.roomDue(s, k.Room)
			} else if s.setListed(k.Room, true) {
				s.watch(k.Room, 0)
			}
		}
		delete(w.lists.loads, s)
	})
}

// unfollowRooms ends followRooms.
func (w *worker) unfollowRooms(c *Subscriber) {
	if s := c.rowSync; s != nil {
		c.rowSync = nil
		s.end()
		delete(w.lists.loads, s)
		w.lists.users.remove(c.user(), c)
	}
}

// roomDue lets a subscriber get the row of a room. A listed room that is not watched is due already.
func (w *worker) roomDue(s *listSync, room string) {
	if isNew := s.setListed(room, true); s.unwatch(room) || isNew {
		s.due = append(s.due, dueRoom{name: room})
		w.scheduleSync(s)
	}
}

// listsChanged sends users the rooms that are new in their lists, have gone, or have changed only for them.
func (w *worker) listsChanged(changes ...storage.ListChange) {
	for _, x := range changes {
		for c := range w.lists.users.of(presence.User{NS: x.Room.NS, User: x.User}) {
			w.roomDue(c.rowSync, x.Room.Room)
		}
	}
}

// roomDescribed sends a room to all clients whose lists have it, after its name or settings have changed. except is a
// user whose list shows no change, "" = none.
func (w *worker) roomDescribed(k storage.RoomKey, except string) {
	for _, changed := range w.lists.loads {
		changed[k] = true
	}
	all := w.lists.watches[k]
	delete(w.lists.watches, k)
	for s := range all.All() {
		s.watch(k.Room, 0)
		if s.client.Session.User != except || topic.IsSelfRoom(k.Room) { // there the user is the peer
			w.roomDue(s, k.Room)
		}
	}
}

// peerRenamed sends the direct and managed rooms of a user to the other users, whose lists show the name and avatar.
func (p *Pool) peerRenamed(u storage.UserKey) {
	releases := make([]func(), len(p.workers))
	for i, w := range p.workers {
		releases[i] = w.holdRevision()
	}
	p.readFor(presence.User{NS: u.NS, User: u.User}, func() {
		defer func() {
			for _, release := range releases {
				release()
			}
		}()
		for page := range slices.Chunk(slices.Collect(p.roomsWithPeer(u)), roomsPage) {
			for _, w := range p.workers {
				w.post(func() {
					for _, k := range page {
						w.roomDescribed(k, u.User)
						w.endWatches(k)
					}
				})
			}
		}
	})
}

// roomsWithPeer returns the direct and managed rooms of a user. It reads the disk.
func (p *Pool) roomsWithPeer(u storage.UserKey) iter.Seq[storage.RoomKey] {
	return func(yield func(storage.RoomKey) bool) {
		for after := ""; ; {
			page, err := p.cfg.Store.UserRooms(u.NS, u.User, after, roomsPage)
			if err != nil {
				p.log.Error("read the rooms of a user", "user", u.NS+"/"+u.User, "err", err)
			}
			for _, r := range page {
				if (topic.IsDirect(r.Room) || r.IsManaged) && !yield(storage.RoomKey{NS: u.NS, Room: r.Room}) {
					return
				}
			}
			if len(page) < roomsPage {
				return
			}
			after = page[len(page)-1].Room
		}
	}
}

// resetList sends a client its whole list and the rooms that have left it, after the store was replaced.
func (w *worker) resetList(c *Subscriber) {
	old := c.rowSync
	if old == nil {
		return
	}
	w.unfollowRooms(c)
	w.followRooms(c, true)
	if c.rowSync != nil {
		for _, room := range old.rooms {
			w.roomDue(c.rowSync, room)
		}
	}
}
