package delivery

import (
	"iter"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// A subscriber to me/rooms gets each changed room of its user's list, in the form of the list. The rows are made outside
// the worker from the present state of the store, one batch after the other, so the last row of a room is the newest.
// Changes that come meanwhile share the next batch. A client with a full socket gets a row when there is room.

// roomLists has the clients of a worker that follow their user's list of rooms.
type roomLists struct {
	users  index[presence.User]
	rooms  index[storage.RoomKey] // by each room of the list
	due    index[storage.RoomKey] // clients that are to get the row of a room
	making bool                   // a batch of rows is being made
	loads  map[*roomLoad]struct{} // lists that are being read

	banEnds map[storage.ListChange]int64 // see awaitBanEnd
}

// roomLoad has the rooms that changed while the list of a client was being read.
type roomLoad struct{ changed map[storage.RoomKey]struct{} }

func newRoomLists() roomLists {
	return roomLists{
		users: index[presence.User]{}, rooms: index[storage.RoomKey]{}, due: index[storage.RoomKey]{},
		loads: map[*roomLoad]struct{}{}, banEnds: map[storage.ListChange]int64{},
	}
}

// rowsPerBatch is how many rows are made at a time. The worker sends them in half a millisecond.
const rowsPerBatch = 128

// followRooms begins to send a client the changes of its user's list of rooms.
func (w *worker) followRooms(c *Subscriber) {
	if c.listSync != nil || w.lists.users.has(c.user(), c) || !guest.AllowsRooms(c.Identity()) {
		return
	}
	w.lists.users.add(c.user(), c)
	w.loadRooms(c, false)
}

// unfollowRooms ends followRooms.
func (w *worker) unfollowRooms(c *Subscriber) {
	w.lists.users.remove(c.user(), c)
	for _, k := range c.listedRooms {
		w.lists.rooms.remove(k, c)
	}
	c.listedRooms, c.rowsPending = nil, nil
}

// loadRooms reads which rooms a client's list has. With all, the client gets a row for each.
func (w *worker) loadRooms(c *Subscriber, all bool) {
	load := &roomLoad{changed: map[storage.RoomKey]struct{}{}}
	w.lists.loads[load] = struct{}{}
	w.p.readFor(c.user(), func() {
		var rooms []storage.RoomKey
		banEnds, now := map[storage.RoomKey]int64{}, w.p.cfg.Store.Now()
		err := w.p.eachRoom(c, func(r storage.UserRoom) error {
			k := storage.RoomKey{NS: c.Session.NS, Room: r.Room}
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
		w.p.checkListRead(c, err)
		w.postChore(func() {
			delete(w.lists.loads, load)
			for _, k := range rooms {
				w.list(c, k)
				w.awaitBanEnd(c, k, banEnds[k])
				if _, changed := load.changed[k]; changed || all {
					w.lists.due.add(k, c)
				}
			}
			w.makeRows()
		})
	})
}

// list notes that a client's list has a room.
func (w *worker) list(c *Subscriber, k storage.RoomKey) {
	if w.lists.users.has(c.user(), c) && !w.lists.rooms.has(k, c) {
		w.lists.rooms.add(k, c)
		c.listedRooms = append(c.listedRooms, k)
	}
}

// unlist notes that a client's list does not have a room any more.
func (w *worker) unlist(c *Subscriber, k storage.RoomKey) {
	w.lists.rooms.remove(k, c)
	c.listedRooms = slices.DeleteFunc(c.listedRooms, func(o storage.RoomKey) bool { return o == k })
}

// roomDue lets a client get the row of a room with the next batch.
func (w *worker) roomDue(c *Subscriber, k storage.RoomKey) {
	w.list(c, k) // at once, so that no later change of the room is missed
	w.lists.due.add(k, c)
}

// listsChanged sends users the rooms that are new in their lists, or have gone.
func (w *worker) listsChanged(changes []storage.ListChange) {
	for _, x := range changes {
		w.roomOfUserDue(x.Room, x.User)
	}
	w.makeRows()
}

func (w *worker) roomOfUserDue(k storage.RoomKey, user string) {
	for c := range w.lists.users.of(presence.User{NS: k.NS, User: user}) {
		w.roomDue(c, k)
	}
}

// roomDescribed sends a room to all clients whose lists have it, after its name or settings have changed. except is a
// user whose list shows no change, "" = none.
func (w *worker) roomDescribed(k storage.RoomKey, except string) {
	for load := range w.lists.loads {
		load.changed[k] = struct{}{}
	}
	for c := range w.lists.rooms.of(k) {
		if c.Session.User != except || topic.IsSelfRoom(k.Room) { // there the user is the peer
			w.lists.due.add(k, c)
		}
	}
	w.makeRows()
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

// resetLists sends every client its whole list, after the store was replaced.
func (w *worker) resetLists() {
	for _, clients := range w.lists.users {
		for c := range clients.All() {
			for _, k := range c.listedRooms {
				w.lists.due.add(k, c)
			}
			w.loadRooms(c, true)
		}
	}
}

// row is the row of a room for one client.
type row struct {
	room   storage.RoomKey
	client *Subscriber
	calls.UserRow
}

// makeRows makes and sends the next batch of rows that are due, unless one is being made.
func (w *worker) makeRows() {
	if w.lists.making || len(w.lists.due) == 0 {
		return
	}
	w.lists.making = true
	batch := w.takeDueRows()
	w.p.read(func() {
		w.p.fillRows(batch)
		w.post(func() {
			defer w.gather()()
			w.lists.making = false
			for i := range batch {
				w.sendRow(&batch[i])
			}
			w.makeRows()
		})
	})
}

// takeDueRows takes the rows of a batch, ordered by room.
func (w *worker) takeDueRows() (batch []row) {
	for k, clients := range w.lists.due {
		for c := range clients.All() {
			if len(batch) == rowsPerBatch {
				return batch
			}
			w.lists.due.remove(k, c)
			batch = append(batch, row{room: k, client: c})
		}
	}
	return batch
}

// fillRows makes the payloads of a batch. It reads a room once for all its members, and a user's data once for all
// their devices.
func (p *Pool) fillRows(batch []row) {
	type reader struct {
		user  string
		admin bool
	}
	var change *calls.RoomChange
	var made map[reader]*row
	for i := range batch {
		r := &batch[i]
		var err error
		if i == 0 || r.room != batch[i-1].room {
			change, err = p.cfg.Calls.RoomChange(r.room)
			made = map[reader]*row{}
		}
		id := r.client.Identity()
		who := reader{id.User, id.Admin}
		if same := made[who]; same != nil {
			r.UserRow = same.UserRow
			continue
		}
		if err == nil && change != nil {
			r.UserRow, err = change.For(id, nil)
		}
		if err != nil {
			p.log.Error("read a room for a list", "room", r.room.Room, "err", err)
		}
		made[who] = r
	}
}

// sendRow sends a client a row, or notes that it is to get the room when its socket has space.
func (w *worker) sendRow(r *row) {
	c := r.client
	if c.detached || c.listSync != nil || c.wants(topic.MeRooms) == nil {
		return
	}
	if r.JSON == nil { // the store failed: the client must not miss the change
		c.Disconnect(frame.ReasonImplementation)
		return
	}
	if !w.hasRoom(c) {
		if c.rowsPending == nil {
			c.rowsPending = map[storage.RoomKey]struct{}{}
		}
		c.rowsPending[r.room] = struct{}{}
		return
	}
	if !r.Listed && !w.lists.due.has(r.room, c) {
		w.unlist(c, r.room)
	}
	w.awaitBanEnd(c, r.room, r.BanEnd)
	w.sendMe(c, topic.MeRooms, r.JSON, 0, nil)
}

// sendPendingRows lets a client whose socket has space again get the rooms that changed meanwhile.
func (w *worker) sendPendingRows(c *Subscriber) {
	if len(c.rowsPending) == 0 || !w.hasRoom(c) {
		return
	}
	for k := range c.rowsPending {
		w.roomDue(c, k)
	}
	c.rowsPending = nil
	w.makeRows()
}
