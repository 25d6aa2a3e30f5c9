package plain

import (
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Seconds between two saves of a session.
const (
	saveEvery     = 5   // after deliveries; those since the last save come again if the node is lost
	IdleSaveEvery = 600 // without any, so that the session does not hold back the trimming of the log
)

// storedState is the part of a Session that concerns its record in the store.
type storedState struct {
	owner        *command.Owner // nil = there is no record
	isPersistent bool           // the session outlives the connection

	hasChanged, saveDue, isSaving bool
	assignmentsDue                bool // the store may have new ones
	hasJoined                     bool // the connection is or was a member of a shared group

	saves, saved   uint64 // numbers of the last save that was proposed, and of the last that was committed
	savedPosition  uint64
	ticks          int
	done           []uint64 // assignments that the store must still remove
	denied         []uint64 // assignments that the store must still return to their groups
	paused         []string // groups that assign nothing to this connection, because it may not read their messages
	binding        uint64   // PlainSave.Bind that is not committed yet, 0 = none
	bound, revoked uint64   // the last PlainSave.Bind that succeeded, and the last that came too late
	lastAssignment uint64
	resumedAt      uint64 // newest seq when the connection began
	sentUntil      int64  // see storage.Session
}

// dueMessage is a delivery that the store lists: one of an earlier connection, an assignment of a shared group, or one
// of several copies of a message.
type dueMessage struct {
	flight

	message  *storage.PlainMessage // nil = not loaded yet, or removed from the log
	group    string                // of an assignment
	isLoaded bool
	dup      bool
}

// needsBind reports whether the message may be sent only after a PlainSave.Bind.
func (d *dueMessage) needsBind() bool { return d.assignment > 0 && d.QoS == 2 && !d.dup }

// SetOwner binds the session to its record in the store.
func (s *Session) SetOwner(owner *command.Owner, persistent bool) {
	s.owner, s.isPersistent = owner, persistent
	s.r.stored[owner.Session] = s
}

// Resume continues where the last connection of a stored session stopped. head is the newest seq before the CONNACK.
// Call SetOwner first.
func (s *Session) Resume(stored *storage.Session, p command.PlainProgress, head uint64) {
	s.resumedAt, s.sentUntil, s.assignmentsDue = head, stored.SentUntil, true
	from := s.resumedAt + 1
	for _, sub := range stored.Plain {
		if f := s.addFilter(sub); f.QoS > 0 && !f.isShared {
			from = min(from, f.Pos+1)
		}
	}
	s.fallBehind(max(from, p.Next))
	for _, d := range p.Pending {
		if d.Received {
			s.flights = append(s.flights, flight{PlainDelivery: d, phase: received})
		} else {
			s.due = append(s.due, dueMessage{flight: flight{PlainDelivery: d}, dup: true})
		}
	}
	for _, x := range p.Scans {
		if f := s.filter(x.Filter); f != nil {
			s.scans = append(s.scans, &scan{filter: f, from: x.From, upto: x.Upto})
		}
	}
}

// loadAssignments adds the session's new messages of shared groups to those that are due.
func (s *Session) loadAssignments() {
	if !s.assignmentsDue || s.isReading || len(s.due) > 0 {
		return
	}
	s.assignmentsDue = false
	var open []storage.Assignment
	var epoch uint64
	owner := s.owner
	s.read(func(store *storage.Store) (err error) {
		open, epoch, err = store.Assignments(owner.Session)
		return err
	}, func() {
		if epoch != owner.Epoch {
			s.conn.Fenced()
			return
		}
		for _, a := range open {
			if a.Number <= s.lastAssignment {
				continue
			}
			s.lastAssignment = a.Number
			d := command.PlainDelivery{PacketID: sharedIDs.idFor(a.Number), Seq: a.Seq, QoS: a.QoS}
			if f := s.filter(a.Group); f != nil {
				if d.Retain = f.RAP; f.ID != 0 {
					d.IDs = []uint32{f.ID}
				}
			}
			s.due = append(s.due, dueMessage{flight: flight{PlainDelivery: d, assignment: a.Number}, group: a.Group, dup: a.Epoch != epoch && a.Epoch != 0})
		}
	})
}

// endAssignment records that the member has a message of its group, or does not get it.
func (s *Session) endAssignment(f *flight) {
	if f.assignment > 0 {
		s.done, s.saveDue = append(s.done, f.assignment), true
		f.assignment = 0
	}
}

// bindDue reserves slots for the next messages that are due, and has those at QoS 2 bound to the session. Bound messages
// end with the session, so it binds no more than the window takes.
func (s *Session) bindDue() {
	if s.binding > 0 || !s.conn.HasRoom() {
		return
	}
	for i := range s.due {
		d := &s.due[i]
		if d.QoS > 0 && !s.reserve(&d.flight) {
			return
		}
		if d.needsBind() {
			s.binding, s.saveDue = d.assignment, true
		}
	}
}

// deny returns a message that the member may not read to its group.
func (s *Session) deny(d *dueMessage) {
	s.freeSlot(&d.flight)
	s.denied, s.saveDue = append(s.denied, d.assignment), true
	if !slices.Contains(s.paused, d.group) {
		s.paused = append(s.paused, d.group)
	}
}

// allowedGroups returns the paused groups that the client may read again. It returns none while denials wait for their
// commit, since these pause a group.
func (s *Session) allowedGroups() (groups []string) {
	for _, group := range s.paused {
		if filter, _ := wildcard.CutShare(group); len(s.denied) == 0 && s.conn.Rights().MayReadAll(filter) {
			groups = append(groups, group)
		}
	}
	return groups
}

// firstUnsent returns the number from which on this connection has sent no assignment.
func (s *Session) firstUnsent() uint64 {
	for i := range s.due {
		if n := s.due[i].assignment; n > 0 {
			return n
		}
	}
	return s.lastAssignment + 1
}

// sendDue sends the messages that are due, and reports whether none is left.
func (s *Session) sendDue() bool {
	for ; len(s.due) > 0; s.due = s.due[1:] {
		d := &s.due[0]
		switch m := d.message; {
		case !d.isLoaded:
			s.loadDue()
			return false
		case m == nil, d.dup && d.QoS == 0, !d.dup && s.expired(m), d.needsBind() && d.assignment <= s.revoked:
			s.leaveOut(&d.flight, d.dup)
		case d.assignment > 0 && (d.QoS < 2 || !d.dup) && !s.conn.Rights().MayRead(m.Topic): // a repeat at QoS 2 must not move
			s.deny(d)
		case d.needsBind() && d.assignment > s.bound:
			s.bindDue()
			return false
		default:
			if d.Retain = d.Retain && m.Retain; !s.transmit(m, &d.flight, d.dup) {
				return false
			}
		}
		d.message = nil
	}
	s.due = nil
	return true
}

// loadDue reads the first messages that are due.
func (s *Session) loadDue() {
	due := slices.Clone(s.due)
	s.read(func(store *storage.Store) (err error) {
		for i, size := 0, 0; i < len(due) && size < maxQueueBytes && err == nil; i++ {
			d := &due[i]
			if d.message, err = store.PlainAt(d.Seq, d.Topic); d.message != nil {
				size += d.message.Size()
			}
			d.isLoaded = true
		}
		return err
	}, func() { copy(s.due, due) })
}

// Tick saves the progress when that is due, and lets paused groups continue. Call it once a second from any use of the
// session on, until it returns false.
func (s *Session) Tick() (again bool) {
	if s.owner == nil {
		return false
	}
	s.saveDue = s.saveDue || len(s.allowedGroups()) > 0
	if s.ticks++; s.ticks%saveEvery == 0 || s.saveDue {
		s.conn.TakeAcks()
		s.saveDue = s.saveDue || s.hasUnsaved()
		s.save()
	}
	return s.saveDue || s.isSaving || s.hasUnsaved() || len(s.flights)+len(s.paused) > 0
}

func (s *Session) hasUnsaved() bool {
	return len(s.done)+len(s.denied) > 0 || s.binding > 0 || s.isPersistent && s.hasChanged
}

// SaveIfMoved lets the next ticks save a position that has moved without any delivery. Call it every IdleSaveEvery seconds.
func (s *Session) SaveIfMoved() {
	s.hasChanged = s.hasChanged || s.isPersistent && s.position() != s.savedPosition
}

// nextSave returns the number of the first save that contains a change made now. It is 0 if none is needed.
func (s *Session) nextSave() uint64 {
	if !s.isPersistent {
		return 0
	}
	return s.saves + 1
}

// save proposes the progress if that is due. Changes during a save share the next one.
func (s *Session) save() {
	if !s.saveDue || s.isSaving {
		return
	}
	s.saveDue, s.hasChanged, s.isSaving, s.savedPosition = false, false, true, s.position()
	s.saves++
	cmd := s.saveCommand()
	s.r.cfg.Log.Propose(cmd, func(res command.Result, err error) {
		s.r.cfg.Post(func() {
			s.isSaving = false
			if err != nil || res.Outcome != command.Done {
				s.hasChanged = true // Tick tries again
				return
			}
			s.finishSave(cmd, res)
			s.conn.Wake()
		})
	})
}

// finishSave records that a save is committed.
func (s *Session) finishSave(cmd *command.PlainSave, res command.Result) {
	s.saved, s.done, s.denied = s.saves, s.done[len(cmd.Done):], s.denied[len(cmd.Denied):]
	if len(s.denied) == 0 { // otherwise the next save may pause a group again
		s.paused = slices.DeleteFunc(s.paused, func(group string) bool { return slices.Contains(cmd.Allowed, group) })
	}
	switch {
	case cmd.Bind == 0:
	case res.Present:
		s.bound, s.binding = cmd.Bind, 0
	default: // the node counted as lost meanwhile
		s.revoked, s.binding = cmd.Bind, 0
	}
}

func (s *Session) saveCommand() *command.PlainSave {
	cmd := &command.PlainSave{By: *s.owner, Done: s.done, Denied: s.denied, Allowed: s.allowedGroups(), Bind: s.binding}
	if !s.isPersistent {
		return cmd
	}
	p := &command.PlainProgress{Next: s.position(), Scans: s.scanPositions()}
	add := func(f *flight) {
		switch {
		case f.phase == received || f.phase == released:
			p.Pending = append(p.Pending, command.PlainDelivery{PacketID: f.PacketID, QoS: f.QoS, Received: true})
		case f.phase == published && f.assignment == 0: // the store has the assignments
			p.Pending = append(p.Pending, f.PlainDelivery)
		}
	}
	for i := range s.flights {
		add(&s.flights[i])
	}
	for i := range s.due {
		add(&s.due[i].flight)
	}
	cmd.Progress = p
	return cmd
}

// scanPositions returns where the scans continue, as many as fit into a command.
func (s *Session) scanPositions() (out []command.RetainedScan) {
	size := 0
	for _, x := range s.scans {
		from := x.from
		if len(x.page) > 0 && x.page[0].Seq > 0 { // the statistics of $SYS are not stored
			from = x.page[0].Topic
		}
		if size += len(x.filter.Filter) + len(from); size < maxQueueBytes && x.filter.QoS > 0 && (len(x.page) > 0 || !x.isLast) {
			out = append(out, command.RetainedScan{Filter: x.filter.Filter, From: from, Upto: x.upto})
		}
	}
	return out
}
