package delivery

import (
	"slices"
	"sync/atomic"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// A subscriber to me/changes gets the rows of its list of rooms in updates. Each update has all rooms that have changed
// since the one before, and ends with a sync token. This file begins and ends the subscription. listsync_watch.go finds
// the changed rooms, and listsync_send.go sends them.

// listSyncs has the subscriptions of a worker to me/changes.
type listSyncs struct {
	isUsed   atomic.Bool // users is not empty
	users    index[presence.User]
	watches  watches
	revision storage.Revision          // all changes up to it have ended their watches
	holds    []storage.Revision        // see holdRevision
	expiring map[storage.RoomKey]int64 // see endWatchesAt
	ready    []*listSync
	paced    []*listSync // with rooms that wait for their time

	rowBuffer [inlineRows * 512]byte
}

// listSync is the state of one subscription to me/changes or me/rooms. Each of its rooms is either watched or due.
type listSync struct {
	client  *Subscriber
	watches watches  // of its worker and topic
	rooms   []string // in byte order
	digest  uint64   // of rooms
	token   calls.SyncToken
	due     []dueRoom
	dueAt   int64 // ms
	update  listUpdate

	hasEnded   atomic.Bool
	isByRow    bool // it serves me/rooms
	hasStarted bool
	isReading  bool // outside the worker
	isReady    bool // in listSyncs.ready
	isPaced    bool // in listSyncs.paced
	hasLeftOut bool // a row was too large for the client, so its tokens must not count
}

func (s *listSync) key(room string) storage.RoomKey {
	return storage.RoomKey{NS: s.client.Session.NS, Room: room}
}

func (s *listSync) end() {
	s.hasEnded.Store(true)
	for _, room := range slices.Concat(s.rooms, s.update.rooms) {
		s.unwatch(room)
	}
}

// addListSync replaces a client's subscription to me/changes. It sends nothing before startListSync.
func (w *worker) addListSync(c *Subscriber, token calls.SyncToken) {
	w.endListSync(c)
	w.unfollowRooms(c)
	c.listSync = &listSync{client: c, watches: w.syncs.watches, token: token, isReading: true}
	w.syncs.users.add(c.user(), c)
	w.syncs.isUsed.Store(true)
}

func (w *worker) endListSync(c *Subscriber) {
	s := c.listSync
	if s == nil {
		return
	}
	c.listSync = nil
	s.end()
	w.syncs.users.remove(c.user(), c)
	w.syncs.isUsed.Store(len(w.syncs.users) > 0)
}

// leaveListSync ends the subscription, and lets me/rooms deliver again.
func (w *worker) leaveListSync(c *Subscriber) {
	if w.endListSync(c); c.wants(topic.MeRooms) != nil {
		w.followRooms(c, false)
	}
}

// restartListSync continues from the last token, after the store or the client's role has changed.
func (w *worker) restartListSync(c *Subscriber) {
	s := c.listSync
	if s == nil || !s.hasStarted {
		return
	}
	if s.update.isOpen { // the client may have rooms that its token lacks
		s.token = calls.SyncToken{}
	}
	w.addListSync(c, s.token)
	w.startListSync(c)
}

// startListSync sends the first update. It watches the rooms before it compares their stamps, so it misses no change.
func (w *worker) startListSync(c *Subscriber) {
	s := c.listSync
	if s == nil || s.hasStarted {
		return
	}
	s.hasStarted = true
	most := 2 * w.p.limits.Load().RoomsPerUser // direct rooms count separately
	var list *calls.RoomList
	w.readForSync(s, func() (err error) {
		list, err = calls.ReadRoomList(w.p.cfg.Store, c.Identity(), most)
		return err
	}, func() {
		if list == nil {
			w.refuseListSync(c, most)
			return
		}
		s.rooms, s.digest = list.Rooms, calls.EmptyDigest(c.Identity())
		for _, room := range s.rooms {
			s.digest += calls.RoomDigest(room)
			s.watch(room, 0)
		}
		w.findFirstUpdate(s, list)
	})
}

func (w *worker) findFirstUpdate(s *listSync, list *calls.RoomList) {
	first, token := listUpdate{isOpen: true, revision: list.Revision}, s.token
	w.readForSync(s, func() (err error) {
		first.rooms, first.isReset, err = list.Since(token)
		return err
	}, func() {
		s.update = first
		w.touch(s.client) // the first screen waits for it, so it is not gathered
	})
}

func (w *worker) refuseListSync(c *Subscriber, most int) {
	bad := problem.Over(problem.Limit, limit.RoomsPerUser,
		"me/changes follows at most %d rooms; leave some, or use rooms.list with me/rooms and rooms/+/head.", most)
	w.p.count(bad)
	w.leaveListSync(c)
	w.sendError(c, problem.Event{Op: problem.OpSubscribe, Topic: topic.MeTopic(c.Session.NS, topic.MeChanges), Problem: bad})
}

// readForSync runs read outside the worker and then done in it, unless the subscription ends first.
func (w *worker) readForSync(s *listSync, read func() error, done func()) {
	s.isReading = true
	w.p.readFor(s.client.user(), func() {
		if s.hasEnded.Load() || !w.p.checkListRead(s.client, read()) {
			return
		}
		w.postChore(func() {
			if s.isReading = false; !s.hasEnded.Load() {
				done()
				w.scheduleSync(s)
			}
		})
	})
}

// checkListRead ends the connection after an error of the store, since the client must not miss a change.
func (p *Pool) checkListRead(c *Subscriber, err error) (ok bool) {
	if err != nil {
		p.log.Error("read room list", "user", c.Session.NS+"/"+c.Session.User, "err", err)
		c.Disconnect(frame.ReasonImplementation)
	}
	return err == nil
}

// resetListSyncs restarts all subscriptions, after the store was replaced.
func (w *worker) resetListSyncs() {
	w.syncs.revision = storage.Revision{}
	for _, c := range slices.Clone(w.clients) {
		w.restartListSync(c)
		w.resetList(c)
	}
}
