package storage

import (
	"slices"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// sessionRecord is a stored session. It has a position, not a queue of messages. While a connection owns the session,
// its position is the common position of the node's boot (SavePositions), together with its lags. Release stores a
// position for the session itself.
type sessionRecord struct {
	Epoch          uint64                   `cbor:"1,keyasint"`
	Node           string                   `cbor:"2,keyasint"`
	Boot           uint64                   `cbor:"3,keyasint"`
	Expiry         uint32                   `cbor:"4,keyasint"` // seconds
	EndedAt        int64                    `cbor:"5,keyasint,omitempty"`
	Pos            uint64                   `cbor:"6,keyasint"`
	Filters        []command.Subscription   `cbor:"7,keyasint,omitempty"`
	Unacknowledged []command.Unacknowledged `cbor:"8,keyasint,omitempty"` // of the last connection that ended
	Previous       []command.Unacknowledged `cbor:"9,keyasint,omitempty"` // publishes that the current connection may repeat
	Will           *command.Append          `cbor:"10,keyasint,omitempty"`
	WillDelay      uint32                   `cbor:"11,keyasint,omitempty"` // seconds
	Backlog        uint64                   `cbor:"12,keyasint,omitempty"`
	Repeated       []uint16                 `cbor:"13,keyasint,omitempty"` // packet ids in Previous that it has repeated
	SentUntil      int64                    `cbor:"14,keyasint,omitempty"` // log time until which entries after Pos may have been sent
	NeverResumed   bool                     `cbor:"15,keyasint,omitempty"` // since level 2: only one connection has used it
	Plain          []command.Subscription   `cbor:"16,keyasint,omitempty"` // since level 2: filters on plain topics
	PlainWill      *command.PlainPublish    `cbor:"17,keyasint,omitempty"` // since level 2
	Login          *command.Login           `cbor:"23,keyasint,omitempty"` // since level 3: of the last connection

	SentPos uint64 `cbor:"190,keyasint,omitempty"` // since level 8: entries of the lags up to it may have been sent
}

func (rec *sessionRecord) hasWill() bool { return rec.Will != nil || rec.PlainWill != nil }

// epochsKept limits the cached epochs of sessions that publish. The map is cleared when it is full.
const epochsKept = 200_000

func (t *tx) session(id SessionID) *sessionRecord {
	return findRecord[sessionRecord](t, sessionKey(id))
}

func (t *tx) setSession(id SessionID, rec *sessionRecord) {
	t.set(sessionKey(id), encodeRecord(rec))
	delete(t.plain.members, id)
	t.cacheEpoch(id, rec)
}

// cachedEpoch is the part of a session that most commands need. The record is slow to read.
type cachedEpoch struct {
	epoch       uint64 // 0 = the session has ended
	isConnected bool   // no command has ended its connection
}

func (t *tx) cacheEpoch(id SessionID, rec *sessionRecord) (e cachedEpoch) {
	if rec != nil {
		e = cachedEpoch{rec.Epoch, rec.EndedAt == 0}
	}
	if _, ok := t.s.epochs[id]; !ok {
		if len(t.s.epochs) >= epochsKept {
			clear(t.s.epochs)
		}
		id = SessionID{NS: strings.Clone(id.NS), User: strings.Clone(id.User), Client: strings.Clone(id.Client)}
	}
	t.s.epochs[id] = e
	return e
}

// epochOf returns the epoch of a session. ok is false if it neither exists nor is cached.
func (t *tx) epochOf(id SessionID) (e cachedEpoch, ok bool) {
	if e, ok = t.s.epochs[id]; ok {
		return e, true
	}
	if rec := t.session(id); rec != nil {
		return t.cacheEpoch(id, rec), true
	}
	return e, false
}

// fenced reports whether a command with this epoch comes from a connection that no longer owns the session.
func (t *tx) fenced(id SessionID, epoch uint64) bool {
	e, ok := t.epochOf(id)
	return !ok || e.epoch != epoch
}

// position returns the position of the session, and the log time at which its connection ended (0 = connected). p is
// the common position of the boot that owns the session, n the state of that boot's node. p counts only if it covers
// the epoch of this session.
func (rec *sessionRecord) position(p bootPosition, n nodeState) (pos uint64, ended int64) {
	pos, ended = rec.Pos, rec.EndedAt
	if ended != 0 {
		return pos, ended
	}
	if p.Epoch >= rec.Epoch {
		pos = max(pos, p.Pos)
	}
	switch {
	case p.Ended != 0:
		ended = p.Ended
	case n.Boot != rec.Boot:
		ended = max(n.Since, 1)
	default:
		ended = n.Lost
	}
	return pos, ended
}

// expiresAt returns the log time at which a session expires that was disconnected at ended; ok is false if it never
// does.
func (rec *sessionRecord) expiresAt(ended int64) (at int64, ok bool) {
	return ended + int64(rec.Expiry)*1000, rec.Expiry != NeverExpires
}

// willDue returns the log time at which the will of a session is published that was disconnected at ended. This is
// after the will delay, or when the session expires if that is earlier.
func (rec *sessionRecord) willDue(ended int64) int64 {
	return ended + int64(min(rec.WillDelay, rec.Expiry))*1000
}

func (t *tx) sessionPosition(rec *sessionRecord) (pos uint64, ended int64) {
	if rec.EndedAt != 0 {
		return rec.Pos, rec.EndedAt
	}
	return rec.position(t.bootPosition(rec.Node, rec.Boot), t.node(rec.Node))
}

func (t *tx) take(c *command.Take) command.Result {
	if r := t.checkLogin(c.Session.NS, c.Session.User, c.Login); r.Outcome != command.Done {
		return r
	}
	rec := t.session(c.Session)
	present := rec != nil && !c.Clean
	var pos uint64
	var ended int64
	if rec != nil {
		pos, ended = t.sessionPosition(rec)
		if at, expires := rec.expiresAt(ended); ended != 0 && expires && t.hasSurelyPassed(at) {
			present = false // the leader has not removed it yet
		}
		if t.has(since.ResumedSessions) && rec.Expiry == 0 {
			present = false // it ends with its connection, also if the log does not know of that end yet
		}
		if t.loggedOut(c.Session, rec) {
			present = false // by a logout from all devices
		}
	}
	known := rec != nil
	var admitted command.Result
	if !known {
		if admitted = t.admitSession(c); admitted.Outcome != command.Done {
			return admitted
		}
		n := t.counts(c.Session.NS, c.Session.User)
		n.Sessions++
		t.setCounts(c.Session.NS, c.Session.User, n)
		rec = &sessionRecord{}
	}
	t.meta.Epoch++
	next := &sessionRecord{
		Epoch: t.meta.Epoch, Node: c.Node, Boot: c.Boot, Expiry: c.Expiry,
		Will: c.Will, WillDelay: c.WillDelay, Backlog: c.Backlog, Pos: t.meta.Pos, Login: c.Login,
	}
	if t.has(since.ResumedSessions) {
		next.NeverResumed, next.PlainWill = !present, c.PlainWill
	}
	if present {
		next.Pos = pos
		next.SentUntil, next.SentPos = t.sentUntil(rec, ended), rec.SentPos
		next.Filters, next.Plain = rec.Filters, rec.Plain
		next.Previous = rec.Unacknowledged
		if c.Backlog == 0 {
			next.Backlog = rec.Backlog
		}
	} else if known {
		t.deleteLags(c.Session)
		t.endPlain(c.Session, rec)
	}
	t.setSession(c.Session, next)
	t.noteDisconnect(c.Session, next) // its node may count as lost
	t.setChatSession(c.Session, len(next.Plain) == 0 && (len(next.Filters) > 0 || !c.MayUsePlain))
	t.drainGroups(next.Plain)
	// MQTT 5, 3.1.3.2.2: a will is not published if a new connection takes the session before the will delay has
	// passed. If the old connection is still open, it ends here without a normal DISCONNECT.
	if rec.hasWill() && !(present && rec.WillDelay > 0 && (ended == 0 || rec.willDue(ended) > t.now)) {
		t.publishWill(c.Session, rec)
	}
	t.changed.Taken = append(t.changed.Taken, Taken{Session: c.Session, Epoch: next.Epoch, Node: c.Node, Boot: c.Boot})
	return command.Result{Present: present, Detail: admitted.Detail}.WithEpoch(next.Epoch)
}

// sentUntil returns the log time until which earlier connections of a session may have been sent entries after its
// position, 0 = none. ended is when the last of them ended, 0 = it has not. It stored its exact position only if its node
// committed a Release.
func (t *tx) sentUntil(rec *sessionRecord, ended int64) int64 {
	switch {
	case !t.has(since.ResumedSessions):
		return 0
	case rec.EndedAt != 0:
		return rec.SentUntil
	case ended != 0:
		return ended
	}
	return t.now
}

// NeverExpires is the Session Expiry Interval of sessions that never expire (MQTT 5, 3.1.2.11.2).
const NeverExpires = 0xffffffff

// endSession removes a session and publishes its will, if it still has one.
func (t *tx) endSession(id SessionID, rec *sessionRecord) {
	t.del(sessionKey(id))
	delete(t.plain.members, id)
	t.setChatSession(id, false)
	t.deleteLags(id)
	t.endPlain(id, rec)
	t.deletePushTokens(id)
	t.cacheEpoch(id, nil)
	t.changed.Taken = append(t.changed.Taken, Taken{Session: id, Epoch: rec.Epoch, IsRemoved: true})
	n := t.counts(id.NS, id.User)
	n.Sessions = max(n.Sessions-1, 0)
	t.setCounts(id.NS, id.User, n)
	if rec.hasWill() {
		t.publishWill(id, rec)
	}
}

func (t *tx) drop(c *command.Drop) command.Result {
	rec := t.session(c.Session)
	if rec == nil {
		return command.Result{}
	}
	t.endSession(c.Session, rec)
	return command.Result{Present: true}
}

// ownedSession returns the session if the connection with this epoch owns it, otherwise nil.
func (t *tx) ownedSession(id SessionID, epoch uint64) *sessionRecord {
	if rec := t.session(id); rec != nil && rec.Epoch == epoch {
		return rec
	}
	return nil
}

func (t *tx) subscribe(c *command.Subscribe) command.Result {
	rec := t.ownedSession(c.Session, c.Epoch)
	if rec == nil {
		return command.Result{Outcome: command.Fenced}
	}
	for _, f := range c.Add {
		i := slices.IndexFunc(rec.Filters, func(old command.Subscription) bool { return old.Filter == f.Filter })
		if i >= 0 {
			f.Pos = rec.Filters[i].Pos
			rec.Filters[i] = f
			continue
		}
		f.Pos = t.meta.Pos
		rec.Filters = append(rec.Filters, f)
	}
	for _, name := range c.Remove {
		rec.Filters = slices.DeleteFunc(rec.Filters, func(old command.Subscription) bool { return old.Filter == name })
	}
	for _, p := range c.Positions {
		t.setLag(c.Session, p.Room, p.Seq)
	}
	if len(c.Add) > 0 && len(rec.Plain) == 0 {
		t.setChatSession(c.Session, true)
	}
	if len(c.Add) > 0 || len(c.Remove) > 0 {
		t.setSession(c.Session, rec)
	}
	return command.Result{}.WithEpoch(c.Epoch).WithPos(t.meta.Pos)
}

func (t *tx) release(c *command.Release) command.Result {
	rec := t.ownedSession(c.Session, c.Epoch)
	if rec == nil || rec.EndedAt != 0 {
		return command.Result{Outcome: command.Fenced}
	}
	if c.Expiry != nil {
		rec.Expiry = *c.Expiry
	}
	if !c.KeepWill {
		rec.Will, rec.PlainWill = nil, nil
	}
	if rec.Expiry == 0 {
		t.endSession(c.Session, rec)
		return command.Result{}
	}
	if c.Pos != 0 {
		t.recordSent(rec, c)
		rec.Pos = min(c.Pos, t.meta.Pos)
		t.deleteLags(c.Session)
	} else {
		rec.Pos, _ = t.sessionPosition(rec)
	}
	rec.EndedAt = max(t.now, 1)
	rec.Unacknowledged = rec.mayBeRepeated(c.Unacknowledged)
	rec.Previous, rec.Repeated = nil, nil
	if rec.hasWill() && rec.WillDelay == 0 {
		t.setSession(c.Session, rec) // so that no shared group assigns the will to this session
		t.publishWill(c.Session, rec)
		rec.Will, rec.PlainWill = nil, nil
	}
	t.noteDisconnect(c.Session, rec)
	for _, l := range c.Lag {
		t.setLag(c.Session, l.Room, l.Seq)
	}
	t.setSession(c.Session, rec)
	t.reassign(c.Session)
	return command.Result{}
}

// recordSent records which entries the next connection may get for the second time. A connection that leaves a lag may
// have been sent entries after c.Pos, and may not have got all those again that a lost node had sent.
func (t *tx) recordSent(rec *sessionRecord, c *command.Release) {
	rec.SentPos = 0
	switch {
	case t.has(since.SentPositions) && len(c.Lag) > 0:
		rec.SentPos = t.meta.Pos
	case c.Pos > rec.Pos:
		rec.SentUntil = 0
	}
}

// mayBeRepeated returns the publishes that the next connection may repeat. It leaves out publishes of the previous
// connection that the current one did not repeat. A client that lost its state starts again with packet id 1. The same
// content with the same id may then be a new message that was lost with this connection.
func (rec *sessionRecord) mayBeRepeated(all []command.Unacknowledged) []command.Unacknowledged {
	return slices.DeleteFunc(all, func(u command.Unacknowledged) bool {
		return slices.Contains(rec.Previous, u) && !slices.Contains(rec.Repeated, u.PacketID)
	})
}

func (t *tx) savePositions(c *command.SavePositions) command.Result {
	for _, l := range c.Lags {
		if e, _ := t.epochOf(l.Session); e.isConnected && e.epoch == l.Epoch {
			t.setLag(l.Session, l.Room, l.Seq)
		}
	}
	if c.Pos == 0 {
		return command.Result{}
	}
	p := t.bootPosition(c.Node, c.Boot)
	if p.Ended != 0 || c.Pos < p.Pos || c.Epoch < p.Epoch || c.Pos > t.meta.Pos || c.Epoch > t.meta.Epoch {
		return command.Result{}
	}
	p.Pos, p.Epoch = c.Pos, c.Epoch
	t.set(bootPositionKey(c.Node, c.Boot), p.encode())
	return command.Result{}
}

func (t *tx) expire(c *command.Expire) command.Result {
	rec := t.ownedSession(c.Session, c.Epoch)
	if rec == nil {
		return command.Result{Outcome: command.Fenced}
	}
	_, ended := t.sessionPosition(rec)
	if at, expires := rec.expiresAt(ended); ended == 0 || !expires || at > t.now {
		return command.Result{Outcome: command.Conflict, Detail: "the session has not expired"}
	}
	t.stats.ExpiredSessions++
	t.endSession(c.Session, rec)
	return command.Result{}
}

const lagVersion = 1

// setLag stores the next entry for a session in a room. With 0 it deletes the lag, so that the session's position over
// all rooms applies.
func (t *tx) setLag(id SessionID, room string, seq uint64) {
	k := lagKey(id, room)
	if seq == 0 {
		t.delUncached(k)
		return
	}
	if t.lags == nil {
		t.lags = map[SessionID][][]byte{}
	}
	t.lags[id] = append(t.lags[id], k)
	t.setUncached(k, kv.AppendNumber([]byte{lagVersion}, seq))
}

// deleteLags deletes all lags of a session one by one. There are few of them, and thousands of sessions may end at
// once: as many range deletions would slow down every read of the store.
func (t *tx) deleteLags(id SessionID) {
	p := lagPrefix(id)
	if err := kv.ScanRange(t.s.db, p, kv.End(p), func(k, _ []byte) (bool, error) {
		t.delUncached(k)
		return true, nil
	}); err != nil {
		t.fail(err)
	}
	for _, k := range t.lags[id] {
		t.delUncached(k)
	}
	delete(t.lags, id)
}

// A stored will is published once. This happens when its connection ends without a normal DISCONNECT, if it has no
// delay. Otherwise FireWill publishes it after the delay, or it is published when the session ends, whichever is first.
// It is not published if a connection takes the session before that (MQTT 5, 3.1.3.2.2). The rules of the room apply as
// for any message. If the room refuses the will, it is discarded.

func (t *tx) publishWill(id SessionID, rec *sessionRecord) command.Result {
	if p := t.placement(id.NS); !p.IsServed() {
		return p.Refusal(id.NS)
	}
	user := id.User
	if t.has(since.PlainSessions) {
		user = strings.TrimPrefix(user, command.PlainUser)
	}
	if p := t.account(UserKey{NS: id.NS, User: user}); p != nil && rec.Epoch <= p.epoch {
		return command.Result{Outcome: command.Forbidden, Detail: "the user was deleted"} // also if the name has been assigned again since
	}
	if t.willHasEnded(id, rec) {
		return command.Result{Outcome: command.Forbidden, Detail: "the login has ended"}
	}
	if rec.PlainWill != nil {
		return t.publishPlainWill(*rec.PlainWill)
	}
	w := *rec.Will
	w.Room.NS, w.From.User, w.Device = id.NS, id.User, id.Client
	w.Epoch, w.Dup = 0, false
	if r := t.checkSuspension(&w); r.Outcome != command.Done {
		return r
	}
	return t.appendMessage(&w)
}

func (t *tx) fireWill(c *command.FireWill) command.Result {
	rec := t.ownedSession(c.Session, c.Epoch)
	if rec == nil || !rec.hasWill() {
		return command.Result{Outcome: command.Fenced}
	}
	_, ended := t.sessionPosition(rec)
	if ended == 0 {
		return command.Result{Outcome: command.Conflict, Detail: "the session has a connection"}
	}
	if rec.willDue(ended) > t.now {
		return command.Result{Outcome: command.Conflict, Detail: "the will is not due"}
	}
	r := command.Result{Outcome: command.Forbidden, Detail: "the login is not valid"}
	if !c.Discard {
		r = t.publishWill(c.Session, rec)
	}
	rec.Will, rec.PlainWill = nil, nil
	t.setSession(c.Session, rec)
	if rec.EndedAt == 0 { // its node counts as lost, but may still have the connection
		t.changed.Taken = append(t.changed.Taken, Taken{Session: c.Session, Epoch: rec.Epoch})
	}
	return r
}
