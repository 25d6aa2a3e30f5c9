package presence

import (
	"slices"

	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage"
)

// When two nodes connect, each sends the other a snapshot of its table, and from then on the changes. It sends one page
// at a time and waits for the answer. An item is encoded when its page is made, so that only the newest state is sent.
// The items of a lost page are sent again.

// item names a user or a room whose state is to be sent.
type item struct {
	room     bool
	ns, name string
}

// peer is the state of sending to another node.
type peer struct {
	sync          uint64 // number of the newest sync; answers that belong to an older one are ignored
	newestPage    uint64 // of the newest page
	needsSnapshot bool   // the next page begins a snapshot of the whole table
	snapshotLeft  int    // items at the front of queue that belong to the snapshot
	queue         []item
	queued        map[item]struct{}
	sent          []item // items of the page without an answer yet
	flags         byte   // of that page
	leftBefore    int    // snapshotLeft before that page
	wake          chan struct{}
}

// Answers to a page.
const (
	accepted     = 1
	needSnapshot = 2 // the receiver lacks the beginning of the snapshot: send a new one
)

// Sync sends the table to another node while that node can be reached. Only one goroutine may use it.
type Sync struct {
	t *Table
	p *peer
	n uint64
}

// SyncWith begins to send the table to a node that can be reached, for the first time or again. An older Sync with the
// node returns no more pages.
func (t *Table) SyncWith(node string) *Sync {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[node]
	if p == nil {
		p = &peer{wake: make(chan struct{}, 1)}
		t.peers[node] = p
	}
	p.restart()
	p.sync++
	return &Sync{t, p, p.sync}
}

// Wake returns a channel that is ready when there may be a Page.
func (m *Sync) Wake() <-chan struct{} { return m.p.wake }

// restart drops the queue; the next page begins a snapshot.
func (p *peer) restart() {
	p.needsSnapshot, p.snapshotLeft, p.queue, p.queued, p.sent = true, 0, nil, map[item]struct{}{}, nil
}

// queueForPeers queues an item for every other node.
func (t *Table) queueForPeers(it item) {
	for _, p := range t.peers {
		if p.needsSnapshot {
			continue // the snapshot will contain it
		}
		p.enqueue(it)
		if len(p.queue) > 2*(len(t.rooms)+len(t.users))+4096 { // most of the queued items no longer exist
			p.restart()
		}
	}
}

func (p *peer) enqueue(it item) {
	if _, waits := p.queued[it]; !waits {
		p.queued[it] = struct{}{}
		p.queue = append(p.queue, it)
	}
}

// wakePeers signals that there are items for other nodes.
func (t *Table) wakePeers() {
	for _, p := range t.peers {
		if len(p.queue) > 0 {
			wakeup.Send(p.wake)
		}
	}
}

// Page returns the next page for the node, nil when there is nothing to send. Call Answered before the next Page.
func (m *Sync) Page() []byte {
	t, p := m.t, m.p
	t.mu.Lock()
	defer t.mu.Unlock()
	if m.n != p.sync || len(p.queue) == 0 && !p.needsSnapshot {
		return nil
	}
	p.newestPage++
	p.flags, p.leftBefore = 0, p.snapshotLeft
	if p.needsSnapshot {
		p.needsSnapshot = false
		p.flags = flagBegin
		for k := range t.rooms {
			p.enqueue(item{room: true, ns: k.NS, name: k.Room})
		}
		for k, u := range t.users {
			if !u.guest && u.devices.Len() > 0 {
				p.enqueue(item{ns: k.NS, name: k.User})
			}
		}
		p.snapshotLeft = len(p.queue)
		p.leftBefore = p.snapshotLeft
	}
	var body []byte
	n := 0
	for ; n < len(p.queue) && len(body) < t.pageSize; n++ {
		body = t.appendItem(body, p.queue[n])
		delete(p.queued, p.queue[n])
	}
	p.sent = slices.Clone(p.queue[:n])
	if p.queue = p.queue[n:]; len(p.queue) == 0 {
		p.queue = nil
	}
	if p.flags == flagBegin || p.snapshotLeft > 0 {
		if p.snapshotLeft -= min(n, p.snapshotLeft); p.snapshotLeft == 0 {
			p.flags |= flagEnd
		}
	}
	h := header{node: t.node, boot: t.boot, page: p.newestPage, flags: p.flags}
	return append(h.appendTo(make([]byte, 0, len(body)+128)), body...)
}

// appendItem appends the current state of a user or a room.
func (t *Table) appendItem(b []byte, it item) []byte {
	if it.room {
		k := storage.RoomKey{NS: it.ns, Room: it.name}
		e, _ := t.localPart(k)
		return appendRoom(b, k, &e)
	}
	k := User{it.ns, it.name}
	e := userPart{active: t.offline[k].active}
	if u := t.users[k]; u != nil && !u.guest {
		e.devices, e.active = u.devicesOf(nil), max(e.active, u.lastActive())
	}
	return appendUser(b, k, e)
}

// Answered takes the node's answer to the page, or 0 for none. After 0 the next page repeats the items.
func (m *Sync) Answered(answer byte) {
	t, p := m.t, m.p
	t.mu.Lock()
	defer t.mu.Unlock()
	if m.n != p.sync {
		return
	}
	switch {
	case p.needsSnapshot:
	case answer == accepted:
	case answer == needSnapshot || p.flags&flagBegin != 0:
		p.restart()
	default:
		var queue []item
		for _, it := range p.sent {
			if _, waits := p.queued[it]; !waits {
				p.queued[it] = struct{}{}
				queue = append(queue, it)
			}
		}
		p.queue = append(queue, p.queue...)
		if p.leftBefore > 0 { // the repeated items belong to the snapshot, and everything queued behind them then does too
			p.snapshotLeft = len(p.queue)
		}
	}
	p.sent = nil
}

// Receive takes a page of another node and returns the answer.
func (t *Table) Receive(page []byte) byte {
	r := pageReader{wire.Reader{Rest: page}}
	h, err := r.header()
	if err != nil || h.node == t.node {
		return accepted // malformed or of a newer version: sending it again would not help
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	o := t.remotes[h.node]
	if l := t.nodes[h.node]; h.boot < l.boot || o != nil && h.boot < o.boot {
		return accepted // from an earlier boot of the node
	}
	if o == nil || h.boot > o.boot {
		t.dropRemote(h.node)
		o = &remote{boot: h.boot, rooms: map[storage.RoomKey]roomPart{}, users: map[User]userPart{}}
		t.remotes[h.node] = o
	}
	if h.page <= o.newestPage {
		return accepted // late: a newer page has replaced it
	}
	if h.flags&flagBegin != 0 {
		o.hasBase, o.snapshots = true, o.snapshots+1
	} else if !o.hasBase {
		return needSnapshot
	}
	o.newestPage = h.page
	for {
		it, ok, err := r.next()
		if err != nil {
			o.hasBase = false
			return accepted
		}
		if !ok {
			break
		}
		t.applyItem(o, &it)
	}
	if h.flags&flagEnd != 0 {
		t.endSnapshot(o)
	}
	return accepted
}

// applyItem applies one item of a page.
func (t *Table) applyItem(o *remote, it *pageItem) {
	if it.room.Room != "" {
		t.changedRooms[it.room] = struct{}{}
		if it.roomPart.connections == 0 {
			delete(o.rooms, it.room)
			return
		}
		it.roomPart.snapshot = o.snapshots
		o.rooms[it.room] = it.roomPart
		return
	}
	t.changedUsers[it.user] = struct{}{}
	if it.userPart.devices.count() == 0 {
		if _, was := o.users[it.user]; was {
			delete(o.users, it.user)
			t.keepOffline(it.user, it.userPart.active)
		}
		return
	}
	it.userPart.snapshot = o.snapshots
	o.users[it.user] = it.userPart
}

// endSnapshot deletes the rooms and users that the snapshot did not contain.
func (t *Table) endSnapshot(o *remote) {
	for k, e := range o.rooms {
		if e.snapshot != o.snapshots {
			delete(o.rooms, k)
			t.changedRooms[k] = struct{}{}
		}
	}
	for k, e := range o.users {
		if e.snapshot != o.snapshots {
			t.keepOffline(k, e.active)
			delete(o.users, k)
			t.changedUsers[k] = struct{}{}
		}
	}
}

// dropRemote deletes everything that another node has sent.
func (t *Table) dropRemote(node string) {
	o := t.remotes[node]
	if o == nil {
		return
	}
	t.markChanged(o)
	delete(t.remotes, node)
}

// markChanged marks everything that a node has sent as changed, because it may have begun or ceased to count.
func (t *Table) markChanged(o *remote) {
	for k := range o.rooms {
		t.changedRooms[k] = struct{}{}
	}
	for k, e := range o.users {
		t.changedUsers[k] = struct{}{}
		t.keepOffline(k, e.active)
	}
}

// NodeState is the state of a node in the log.
type NodeState struct {
	Node string
	Boot uint64
	Up   bool
}

// NodeChanged takes the state of a node from the log. The data of a boot counts while the log says that the boot is up,
// even if this node cannot reach it. A newer boot begins with an empty table.
func (t *Table) NodeChanged(n NodeState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if n.Node == t.node {
		return // this node's own clients always count, even if other nodes cannot reach it
	}
	t.nodes[n.Node] = nodeState{n.Boot, n.Up}
	o := t.remotes[n.Node]
	switch {
	case o == nil:
	case o.boot < n.Boot:
		t.dropRemote(n.Node)
	default:
		t.markChanged(o)
	}
}
