package delivery

import (
	"cmp"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/internal/trace"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// worker delivers to its subscribers. Only its goroutine touches what it owns; other goroutines reach it by its inbox.
//
// A round takes the inbox, but only some of its chores. It sweeps the rooms with new entries: the cursors that read them
// get the entries, a slice of cursors at a time. It then serves some of the clients that have pending values or are
// behind. Last, each socket gets everything that was queued for it in one send.
//
// Changes that arrive during a round are sent together in the next one. So batches grow with the load. Entries wait
// for a timer only while large rooms have overdrawn their budget; see rest.go.
type worker struct {
	p *Pool

	inbox

	clientsMu sync.Mutex    // held to change clients, and by other goroutines to read it
	clients   []*Subscriber // in no order; Subscriber.index is the index

	// Subscribers by their namespace or user, or by the user whom they follow.
	joinedReaders            index[presence.User] // with a filter on their joined rooms
	markReaders              index[presence.User] // with a filter on me/read or me/threads
	settingsReaders          index[presence.User] // with a filter on me/settings
	allRoomsReaders          index[string]        // with a $all/ filter that names no room
	readsAllRooms            atomic.Bool          // allRoomsReaders is not empty
	presenceWatchers         index[presence.User] // with a filter that names this user
	presenceWatchersNamed    index[presence.User] // by their own user: they follow another user by name
	presenceWatchersContacts index[presence.User] // with a filter on the presence of their contacts
	presenceWatchersAll      index[string]        // with a filter on the presence of every user
	presenceReads            uint64               // number of the newest check of visibility

	lists     roomLists
	syncs     listSyncs
	rooms     map[storage.RoomKey]*room
	drowsy    []*room           // see room.maySleep
	recheckAt map[*cursor]int64 // cursors without access, and the log time at which to check it again

	stored      int                    // clients that keep a position
	incomplete  small.Set[*Subscriber] // of these, all that may lack cursors
	lagging     []*cursor              // see mayLag
	roundGrown  []*room                // rooms with new entries whose sweep begins after the tasks of this round
	marks       markQueue
	threadMarks threadMarkQueue
	receiptsDue []dueReceipt
	touched     []*Subscriber
	entries     []*storage.Entry
	heads       []*room     // rooms with a lastHead
	headLoads   []*headLoad // asked for in this round
	tallies     []*room     // rooms with reactions or cheers to send
	paced       []*room     // rooms with values that wait for their interval
	pacing      atomic.Bool // flushPaced has work
	scratch     []byte
	user        []byte
	payload     []byte
	encoded     []byte // see encodeOnce
	gathered    gathered
	frames      frameCache
	frameLimit  int // bytes; 0 means frameBytes
	shared      sharedKinds
	compressor  transport.Compressor
	batch       sendBatch

	waiting   []*Subscriber // clients to serve, longest wait first
	perSlice  int           // readers of a room that are served before the next room
	sendCost  time.Duration // see rest.go
	paidUntil time.Duration // time of Pool.Elapsed at which the budget has earned all laps so far
	sweeping  []*room
	resting   []*room // rooms whose new entries wait for the end of a rest
	sent      traffic
	plain     *plain.Router
	ticking   []*Subscriber // see needsTick
	seconds   int           // calls of tickPlain

	starting   []*Subscriber // See holdTurn.
	roundBegan atomic.Int64  // It is in coarse ms, and 0 between two rounds.

	sweptSince []time.Duration // room.sweepSince of the sweeps that ended in this round

	lagWatched     []*Subscriber // see watchLag
	laggingClients atomic.Int64  // its length after the last measureLags
}

func newWorker(p *Pool) *worker {
	w := &worker{
		p: p, inbox: inbox{wake: make(chan struct{}, 1)}, perSlice: sliceReaders, sendCost: sendCost,
		paidUntil: -budgetBurst,
		lists:     newRoomLists(), rooms: map[storage.RoomKey]*room{}, recheckAt: map[*cursor]int64{},
		joinedReaders: index[presence.User]{}, markReaders: index[presence.User]{}, settingsReaders: index[presence.User]{}, allRoomsReaders: index[string]{},
		presenceWatchers: index[presence.User]{}, presenceWatchersNamed: index[presence.User]{},
		presenceWatchersContacts: index[presence.User]{}, presenceWatchersAll: index[string]{},
	}
	w.syncs.users, w.syncs.watches = index[presence.User]{}, watches{}
	w.syncs.expiring = map[storage.RoomKey]int64{}
	w.plain = plain.NewRouter(plain.Config{Store: p.cfg.Store, Log: p.cfg.Log, Post: w.post, Read: p.read, SysFilters: &p.sysFilters})
	return w
}

func (w *worker) run() {
	defer w.closeBatch()
	for {
		select {
		case <-w.wake:
			w.roundBegan.Store(w.p.cfg.Clock.Now())
			w.round()
			w.roundBegan.Store(0)
		case <-w.p.ctx.Done():
			w.mu.Lock()
			w.stopped, w.alone = true, true
			w.mu.Unlock()
			w.round()
			w.finishTasks()
			return
		}
	}
}

func (w *worker) round() {
	tasks, grown, dirty, moreChores := w.takeInbox()
	for _, g := range grown {
		if r := w.rooms[g.key]; r != nil {
			r.wake()
			w.roundGrown = append(w.roundGrown, r)
		}
	}
	for _, f := range tasks {
		f()
	}
	moreChores = w.sendMarks() || moreChores
	for _, g := range grown {
		if r := w.rooms[g.key]; r != nil {
			trace.Mark(trace.Wake)
			r.grownAt = cmp.Or(r.grownAt, g.at)
			w.beginSweep(r)
		}
	}
	clear(w.roundGrown)
	w.roundGrown = w.roundGrown[:0]
	w.sweep()
	morePlain := w.plain.Step()
	w.serveSome(dirty)
	w.sendListSyncs()
	w.loadHeads()
	w.touchGathered()
	for i, c := range w.touched {
		c.touched = false
		w.touched[i] = nil
		switch {
		case c.detached:
		case c.Conn.Queued() > 0:
			w.addFlush(c)
		default:
			w.account(c)
		}
	}
	w.submit()
	w.observeDeliveries()
	w.touched = w.touched[:0]
	w.endTurns()
	if moreChores || morePlain || len(w.sweeping) > 0 || len(w.waiting) > 0 || len(w.syncs.ready) > 0 || len(w.gathered.due) > 0 {
		wakeup.Send(w.wake) // the next round continues, together with the new inbox
	}
	w.sent.moveTo(&w.p.Stats)
	if moreChores || len(w.gathered.due) > 0 {
		runtime.Gosched() // the goroutines on the path of a message may wait for this processor
	}
}

// sliceServed is how many clients are served before rooms get their turn. Each client may read a whole window of
// entries.
const sliceServed = 16

// serveSome serves the clients in dirty that wait only for answers. The others join the end of a queue, whose first
// clients are served too. So a thousand clients that catch up at once take turns with the rooms, and neither live readers
// nor writers wait for all of them.
func (w *worker) serveSome(dirty []*Subscriber) {
	for _, c := range dirty {
		if c.hasMuchDue() {
			w.waiting = append(w.waiting, c)
		} else {
			w.serveQueued(c)
		}
	}
	n := sliceServed
	if w.stopped {
		n = len(w.waiting) // this is the last round
	}
	for _, c := range take(&w.waiting, n) {
		w.serveQueued(c)
	}
}

// hasMuchDue reports whether serving the client may take longer than a few packets.
func (c *Subscriber) hasMuchDue() bool {
	return len(c.behind) > 0 || len(c.withPending) > 1 || c.subscribing != nil || len(c.followed.pending) > 1 || c.plain != nil
}

func (w *worker) serveQueued(c *Subscriber) {
	if c.queued.Store(false); !c.detached {
		w.serve(c)
	}
}

// forget removes c from the list of clients, to which adopt has added it.
func (w *worker) forget(c *Subscriber) {
	w.clientsMu.Lock()
	defer w.clientsMu.Unlock()
	last := len(w.clients) - 1
	if last < 0 || c.index > last || w.clients[c.index] != c {
		return
	}
	if c.KeepsPosition() {
		w.stored--
	}
	moved := w.clients[last]
	w.clients[c.index], moved.index = moved, c.index
	w.clients[last] = nil
	w.clients = w.clients[:last]
}

// touch notes that bytes are queued for c's socket. They are sent at the end of the round, or later; see gather.
func (w *worker) touch(c *Subscriber) {
	switch {
	case c.touched:
	case w.gathered.on:
		w.touchLater(c)
	default:
		c.touched = true
		w.touched = append(w.touched, c)
	}
}

// adopt takes over a client whose CONNACK was queued, with the filters and positions of its stored session.
func (w *worker) adopt(c *Subscriber, sess *storage.Session) {
	w.clientsMu.Lock()
	c.index = len(w.clients)
	w.clients = append(w.clients, c)
	w.clientsMu.Unlock()
	if c.KeepsPosition() {
		w.stored++
	}
	w.charge(startCost, w.p.Elapsed())
	w.touch(c)
	if sess == nil {
		return
	}
	for i := range sess.Filters {
		f := &sess.Filters[i]
		filter, bad := topic.ParseFilter(f.Filter)
		if bad != nil {
			continue // an older release granted it; it matches nothing now
		}
		w.addSub(c, &Subscription{Filter: filter, QoS: f.QoS, ID: f.ID, NoLocal: f.NoLocal, RetainAsPublished: f.RAP, pos: f.Pos})
	}
	w.startListSync(c)
	w.resume(c, sess)
	w.holdTurn(c)
}
