package storage

import (
	"cmp"
	"maps"
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Apply assigns each message of a shared group to one connected member, in turn. So all nodes agree on the receiver, and
// none of them is in charge of the group. While no member has room, messages wait in the log. Those that members return,
// and all of level 2, wait in the group's backlog. Each command that gives a member room drains both.

// maxAssignments is how many messages of groups a session has at a time. A slow member therefore gets fewer messages.
const maxAssignments = 64

// sharedGroups has the members of all groups, by the whole filter with $share/{group}/. Apply owns it.
type sharedGroups struct {
	members map[string][]groupMember
	tree    wildcard.Tree[string] // of the groups that are not behind

	behind     map[string]bool // see plain_behind.go
	behindTree wildcard.Tree[string]
}

type groupMember struct {
	Session SessionID `cbor:"1,keyasint"`
	QoS     byte      `cbor:"2,keyasint,omitempty"`
	Paused  uint64    `cbor:"3,keyasint,omitempty"` // epoch of a connection that may not read the group's messages
}

// groupQueue says which keys the backlog of a group has. Numbers wrap around, since returned messages go in front.
type groupQueue struct {
	Turn   uint64 `cbor:"1,keyasint,omitempty"` // selects the next member
	First  uint64 `cbor:"2,keyasint,omitempty"`
	End    uint64 `cbor:"3,keyasint,omitempty"`
	Oldest uint64 `cbor:"4,keyasint,omitempty"` // lowest seq since the backlog was empty

	// Since level 3.
	Behind uint64 `cbor:"5,keyasint,omitempty"` // seq from which messages wait in the log, after the backlog; 0 = none do
	IsDue  bool   `cbor:"6,keyasint,omitempty"` // a member has room, but the command could not read further
}

func (q *groupQueue) empty() bool { return q.First == q.End }

// backlogItem is a message that waits for a member.
type backlogItem struct {
	Seq uint64 `cbor:"1,keyasint"`
	QoS byte   `cbor:"2,keyasint,omitempty"`
}

// Assignment is a message of a shared group that one member gets.
type Assignment struct {
	Number    uint64 `cbor:"1,keyasint"` // counts the assignments of the session
	Group     string `cbor:"2,keyasint"`
	Seq       uint64 `cbor:"3,keyasint"`
	QoS       byte   `cbor:"4,keyasint,omitempty"` // of the delivery
	Published byte   `cbor:"5,keyasint,omitempty"` // QoS of the message
	Epoch     uint64 `cbor:"6,keyasint"`           // of the connection that got it first; at QoS 2 it is 0 until PlainSave.Bind
}

type assignments struct {
	Last   uint64       `cbor:"1,keyasint"`
	Open   []Assignment `cbor:"2,keyasint,omitempty"`
	Closed uint64       `cbor:"3,keyasint,omitempty"` // epoch of a connection that has ended, and gets no more
}

// bind keeps the assignments up to a number with the session. It reports whether the session still has that number.
func (a *assignments) bind(upto, epoch uint64) (isOpen bool) {
	for i := range a.Open {
		if x := &a.Open[i]; x.Number <= upto {
			x.Epoch, isOpen = cmp.Or(x.Epoch, epoch), x.Number == upto
		}
	}
	return isOpen
}

func backlogPrefix(group string) []byte { return append(plainKey(plainKindBacklog, group), separator) }

func backlogKey(group string, n uint64) []byte { return kv.AppendNumber(backlogPrefix(group), n) }

// set replaces the members of a group. A group without members does not exist.
func (g *sharedGroups) set(group string, members []groupMember) {
	filter, _ := wildcard.CutShare(group)
	if len(members) == 0 {
		g.setBehind(group, false)
		g.tree.Remove(filter, group)
		delete(g.members, group)
		return
	}
	if g.members[group] == nil {
		g.tree.Add(filter, group)
	}
	g.members[group] = members
}

func (g *sharedGroups) names() []string { return slices.Sorted(maps.Keys(g.members)) }

// without returns a copy of a group's members without one session.
func (g *sharedGroups) without(group string, id SessionID) []groupMember {
	return slices.DeleteFunc(slices.Clone(g.members[group]), func(m groupMember) bool { return m.Session == id })
}

func (t *tx) joinGroup(id SessionID, f command.Subscription) {
	if wildcard.IsShared(f.Filter) {
		t.setGroup(f.Filter, append(t.s.groups.without(f.Filter, id), groupMember{Session: id, QoS: f.QoS}))
	}
}

func (t *tx) leaveGroup(id SessionID, group string) {
	if t.s.groups.members[group] != nil {
		t.setGroup(group, t.s.groups.without(group, id))
	}
}

// setPaused sets groupMember.Paused, if the session is a member of the group.
func (t *tx) setPaused(id SessionID, group string, epoch uint64) {
	members := t.s.groups.members[group]
	if i := slices.IndexFunc(members, func(m groupMember) bool { return m.Session == id }); i >= 0 && members[i].Paused != epoch {
		members[i].Paused = epoch
		t.setGroup(group, members)
	}
}

// setGroup writes the members of a group. The backlog ends with the last member (MQTT 5, 4.8.2).
func (t *tx) setGroup(group string, members []groupMember) {
	t.s.groups.set(group, members)
	t.plain.head.Groups = uint64(len(t.s.groups.members))
	if len(members) > 0 {
		t.setUncached(plainKey(plainKindGroup, group), encodeRecord(members))
		return
	}
	if q := t.groupQueue(group); !q.empty() {
		t.delRange(backlogPrefix(group), kv.End(backlogPrefix(group)))
	}
	t.delUncached(plainKey(plainKindGroup, group))
	t.del(plainKey(plainKindQueue, group))
}

func (t *tx) groupQueue(group string) *groupQueue {
	q := new(groupQueue)
	t.getRecord(plainKey(plainKindQueue, group), q)
	return q
}

func (t *tx) setGroupQueue(group string, q *groupQueue) {
	t.set(plainKey(plainKindQueue, group), encodeRecord(q))
}

// assignments returns the record of a session. A batch decodes and writes it once, however many messages it assigns.
func (t *tx) assignments(id SessionID) *assignments {
	a := t.plain.assignments[id]
	if a == nil {
		a = new(assignments)
		t.getRecord(plainSessionKey(id, partAssignments), a)
	}
	return a
}

func (t *tx) setAssignments(id SessionID, a *assignments) {
	if t.plain.assignments == nil {
		t.plain.assignments = map[SessionID]*assignments{}
	}
	t.plain.assignments[id] = a
}

// share passes a message to the groups whose filter matches it, and reports whether there is one.
func (t *tx) share(m *PlainMessage) bool {
	groups := t.s.groups.tree.Match(nil, m.Topic)
	slices.Sort(groups)
	for _, group := range groups {
		q, item := t.groupQueue(group), backlogItem{Seq: m.Seq, QoS: m.QoS}
		switch {
		case q.empty() && t.assign(group, q, item):
		case t.has(since.AbsentGroups):
			q.Behind = m.Seq
			t.s.groups.setBehind(group, true)
		default:
			t.addBacklog(group, q, item, q.End)
			q.End++
		}
		t.setGroupQueue(group, q)
	}
	return len(groups) > 0 || t.s.groups.behindTree.Matches(m.Topic)
}

// addBacklog writes an item under the number n. The caller then moves First or End.
func (t *tx) addBacklog(group string, q *groupQueue, item backlogItem, n uint64) {
	if q.empty() || item.Seq < q.Oldest {
		q.Oldest = item.Seq
	}
	t.set(backlogKey(group, n), encodeRecord(item))
}

// connectedEpoch returns the epoch of a session that has a connection, otherwise 0. A batch decodes the record once,
// since it has a filter for each of the session's groups.
func (t *tx) connectedEpoch(id SessionID) uint64 {
	rec, isCached := t.plain.members[id]
	if !isCached {
		if t.plain.members == nil {
			t.plain.members = map[SessionID]*sessionRecord{}
		}
		rec = t.session(id)
		t.plain.members[id] = rec
	}
	if rec != nil {
		if _, ended := t.sessionPosition(rec); ended == 0 {
			return rec.Epoch
		}
	}
	return 0
}

// roomOf returns the epoch of a member that is connected and can take a message, otherwise 0.
func (t *tx) roomOf(m groupMember) uint64 {
	if epoch := t.connectedEpoch(m.Session); epoch != 0 && epoch != m.Paused {
		if a := t.assignments(m.Session); len(a.Open) < maxAssignments && a.Closed != epoch {
			return epoch
		}
	}
	return 0
}

func (t *tx) hasRoom(group string) bool {
	return slices.ContainsFunc(t.s.groups.members[group], func(m groupMember) bool { return t.roomOf(m) != 0 })
}

// assign gives a message to the next member that is connected and has room. It returns false without such a member.
func (t *tx) assign(group string, q *groupQueue, item backlogItem) bool {
	members := t.s.groups.members[group]
	for range members {
		m := members[q.Turn%uint64(len(members))]
		q.Turn++
		epoch := t.roomOf(m)
		if epoch == 0 {
			continue
		}
		if min(item.QoS, m.QoS) == 2 {
			epoch = 0
		}
		a := t.assignments(m.Session)
		a.Last++
		a.Open = append(a.Open, Assignment{
			Number: a.Last, Group: group, Seq: item.Seq, QoS: min(item.QoS, m.QoS), Published: item.QoS, Epoch: epoch,
		})
		t.setAssignments(m.Session, a)
		t.changed.assigned(m.Session)
		return true
	}
	return false
}

// takeBacklog removes items from the front of a backlog while take returns true.
func (t *tx) takeBacklog(group string, take func(*groupQueue, backlogItem) bool) {
	if t.s.groups.members[group] == nil {
		return
	}
	q := t.groupQueue(group)
	first := q.First
	for ; !q.empty() && t.err == nil; q.First++ {
		var item backlogItem
		t.getRecord(backlogKey(group, q.First), &item)
		if !take(q, item) {
			break
		}
		t.del(backlogKey(group, q.First))
	}
	if q.First != first {
		t.setGroupQueue(group, q)
	}
}

func (t *tx) drainGroup(group string) {
	t.takeBacklog(group, func(q *groupQueue, item backlogItem) bool { return t.assign(group, q, item) })
	if t.s.groups.behind[group] {
		t.catchUp(group)
	}
}

// drainGroups assigns the backlogs of the groups among a session's filters. The first group changes with the log time, so
// that one long backlog does not take all room of the session for ever.
func (t *tx) drainGroups(filters []command.Subscription) {
	for i := range filters {
		t.drainGroup(filters[(uint64(i)+uint64(t.now))%uint64(len(filters))].Filter)
	}
}

// reassign returns the messages of a session without a connection to their groups. Bound ones at QoS 2 stay with the session,
// since its client may have them (MQTT 5, 4.8.2). Those at QoS 0 must not come twice.
func (t *tx) reassign(id SessionID) { t.reassignWith(id, func(Assignment) bool { return false }) }

// reassignWith is reassign that also returns the messages which were never sent, at any QoS.
func (t *tx) reassignWith(id SessionID, isUnsent func(Assignment) bool) {
	a := t.assignments(id)
	if len(a.Open) == 0 {
		return
	}
	a.Open = slices.DeleteFunc(a.Open, func(x Assignment) bool { return x.QoS == 0 && !isUnsent(x) })
	t.returnToGroups(id, a, func(x Assignment) bool { return x.QoS == 1 || x.Epoch == 0 || isUnsent(x) })
}

// returnToGroups moves some of a session's assignments to the front of their backlogs, and assigns them again.
func (t *tx) returnToGroups(id SessionID, a *assignments, returns func(Assignment) bool) {
	open := a.Open
	a.Open = slices.DeleteFunc(slices.Clone(open), returns)
	t.setAssignments(id, a)
	var groups []string
	for _, x := range slices.Backward(open) {
		if !returns(x) || t.s.groups.members[x.Group] == nil {
			continue
		}
		q := t.groupQueue(x.Group)
		t.addBacklog(x.Group, q, backlogItem{Seq: x.Seq, QoS: x.Published}, q.First-1)
		q.First--
		t.setGroupQueue(x.Group, q)
		groups = append(groups, x.Group)
	}
	for _, group := range slices.Compact(groups) {
		t.drainGroup(group)
	}
}

// rebalanceGroups moves messages to connected members, after a node was lost or has come back.
func (t *tx) rebalanceGroups() {
	isVisited := map[SessionID]bool{}
	for _, group := range t.s.groups.names() {
		for _, m := range t.s.groups.members[group] {
			if !isVisited[m.Session] && t.connectedEpoch(m.Session) == 0 {
				t.reassign(m.Session)
			}
			isVisited[m.Session] = true
		}
		t.drainGroup(group)
	}
}

// trimBacklogs removes some items whose message the log no longer has, and reports whether more may be left.
func (t *tx) trimBacklogs() (more bool) {
	left := 1000 // other commands wait meanwhile
	for _, group := range t.s.groups.names() {
		t.takeBacklog(group, func(_ *groupQueue, item backlogItem) bool {
			if left == 0 || item.Seq > t.plain.head.Trimmed.Seq || t.get(plainLogKey(item.Seq)) != nil {
				return false
			}
			left--
			return true
		})
	}
	return left == 0
}

// HasGroup reports whether a shared subscription has members.
func (s *Store) HasGroup(group string) (bool, error) {
	b, err := s.read(plainKey(plainKindGroup, group))
	return b != nil, err
}
