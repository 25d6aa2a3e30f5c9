package plain

import (
	"encoding/binary"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// FirstID is the lowest packet id of plain topics. Chat uses those below.
const FirstID = 32768

// idRange has the packet ids for one source of messages. An id follows from a number in the store. So another node
// repeats a message under the same id, although nothing was committed before it was sent.
type idRange struct{ first, count uint64 }

var (
	logIDs      = idRange{FirstID, 16384}
	retainedIDs = idRange{FirstID + 16384, 8192}
	sharedIDs   = idRange{FirstID + 16384 + 8192, 8192}
)

func (r idRange) idFor(n uint64) uint16 { return uint16(r.first + n%r.count) }

const (
	maxFlights = 512 // bounds the saved progress, whatever limits.window is
	maxAliases = 64
	flushBytes = 16 << 10
)

// phase is the state of a delivery at QoS 1 or 2.
type phase byte

const (
	published phase = iota // waits for PUBACK or PUBREC
	received               // waits for a save: after the PUBREL no node may send the message again
	released               // waits for PUBCOMP
	completed              // waits for a save: a repeated PUBREL must not meet a new message with this id
	finished
)

// flight is a delivery whose packet id is in use.
type flight struct {
	command.PlainDelivery

	assignment uint64 // its number, if the message is of a shared group
	awaitsSave uint64 // number of the save that ends the phases received and completed
	phase      phase
	hasSlot    bool
}

// Ack is a PUBACK, PUBREC or PUBCOMP of a subscriber.
type Ack struct {
	PacketID uint16
	Type     byte // as in package frame
	Refused  bool // a PUBREC with an error, which ends the exchange
}

// Urgent reports whether the session must be served at once. Other acknowledgements only free a slot.
func (a Ack) Urgent() bool {
	return a.Type == frame.TypePubrec || uint64(a.PacketID) >= sharedIDs.first
}

// transmit sends a message, or leaves it out if the client may not read it or it is too large. It returns false if the
// message has to wait.
func (s *Session) transmit(m *storage.PlainMessage, f *flight, dup bool) bool {
	if !s.conn.Rights().MayRead(m.Topic) {
		s.leaveOut(f, dup)
		return true
	}
	r := s.r
	if len(r.frames) >= flushBytes {
		s.flush()
	}
	if len(r.frames) == 0 && !s.conn.HasRoom() || f.QoS > 0 && !s.reserve(f) {
		return false
	}
	p := frame.Publish{Topic: m.Topic, Payload: m.Payload, QoS: f.QoS, Dup: dup && f.QoS > 0, Retain: f.Retain, IDs: f.IDs, User: m.Properties}
	if m.Expiry > 0 {
		p.Expiry = uint32(max(int64(m.Expiry)-max(r.cfg.Store.Now()-m.TS, 0)/1000, 1))
	}
	out, fits := s.encode(&p)
	if !fits {
		s.conn.TooLarge(m.Topic, len(out.Bytes)-len(r.frames))
		s.leaveOut(f, dup)
		return true
	}
	r.frames = out.Bytes
	s.conn.CountPublish(len(m.Payload))
	if f.QoS == 0 {
		s.endAssignment(f)
		return true
	}
	binary.BigEndian.PutUint16(r.frames[out.PacketID:], f.PacketID)
	s.flights, s.hasChanged = append(s.flights, *f), true
	return true
}

// encode appends a PUBLISH to Router.frames. The first topics of a connection get the aliases that the client allows.
func (s *Session) encode(p *frame.Publish) (out frame.Frame, fits bool) {
	topic, start := p.Topic, len(s.r.frames)
	if p.Alias = s.aliases[topic]; p.Alias > 0 {
		p.Topic = ""
	} else if len(s.aliases) < int(min(s.client.Aliases, maxAliases)) {
		p.Alias = uint16(len(s.aliases) + 1)
	}
	for {
		out = p.Encode(s.r.frames, s.client.Version)
		if s.client.MaxPacket == 0 || uint32(len(out.Bytes)-start) <= s.client.MaxPacket {
			break
		}
		if p.Alias == 0 {
			return out, false
		}
		p.Topic, p.Alias = topic, 0
	}
	if p.Alias > 0 && p.Topic != "" {
		if s.aliases == nil {
			s.aliases = map[string]uint16{}
		}
		s.aliases[topic] = p.Alias
	}
	return out, true
}

// reserve takes a slot in the window, if the packet id is free.
func (s *Session) reserve(f *flight) bool {
	if len(s.flights) >= maxFlights || s.flightOf(f.PacketID) != nil {
		for i := range s.flights {
			switch x := &s.flights[i]; {
			case x.phase == completed && x.awaitsSave > s.saves:
				s.saveDue = true
			case x.phase == finished, x.phase == completed && x.awaitsSave <= s.saved:
				s.conn.Wake() // acknowledged during this turn
			}
		}
		s.conn.AwaitAck()
		return false
	}
	f.hasSlot = f.hasSlot || s.conn.TakeSlot()
	return f.hasSlot
}

func (s *Session) flightOf(packetID uint16) *flight {
	for i := range s.flights {
		if f := &s.flights[i]; f.PacketID == packetID && f.phase != finished {
			return f
		}
	}
	return nil
}

// leaveOut ends a delivery without sending its message. A client that may have got it before at QoS 2 gets a PUBREL.
// Otherwise it would take the next message with that id for a repeat.
func (s *Session) leaveOut(f *flight, dup bool) {
	s.freeSlot(f)
	s.endAssignment(f)
	if dup && f.QoS == 2 && len(s.flights) < maxFlights && s.flightOf(f.PacketID) == nil {
		s.markReceived(f)
		s.flights = append(s.flights, *f)
	}
}

func (s *Session) freeSlot(f *flight) {
	if f.hasSlot {
		f.hasSlot = false
		s.conn.FreeSlot()
	}
}

func (s *Session) markReceived(f *flight) {
	f.phase, f.awaitsSave = received, s.nextSave()
	s.saveDue = s.saveDue || s.isPersistent
}

// Acked records an acknowledgement. It ignores one that no delivery waits for.
func (s *Session) Acked(a Ack) {
	f := s.flightOf(a.PacketID)
	if f == nil {
		return
	}
	isPubrec := a.Type == frame.TypePubrec && f.QoS == 2
	switch {
	case f.phase == published && isPubrec && !a.Refused:
		s.markReceived(f)
	case f.phase == published && (isPubrec || a.Type == frame.TypePuback && f.QoS == 1):
		f.phase = finished
		s.freeSlot(f)
	case f.phase == released && a.Type == frame.TypePubcomp:
		f.phase, f.awaitsSave = completed, s.nextSave()
		s.freeSlot(f)
	default:
		return
	}
	s.endAssignment(f)
	s.hasChanged = true
}

// advanceFlights sends the PUBRELs and frees the packet ids whose save is committed.
func (s *Session) advanceFlights() {
	for i := range s.flights {
		switch f := &s.flights[i]; {
		case f.awaitsSave > s.saved:
		case f.phase == received:
			f.phase = released
			s.r.frames = frame.AppendAck(s.r.frames, frame.TypePubrel|frame.FlagsPubrel, f.PacketID, s.client.Version, 0, "", 0, 0)
			s.conn.CountControl()
		case f.phase == completed:
			f.phase = finished
		}
	}
	s.flights = shrink(slices.DeleteFunc(s.flights, func(f flight) bool { return f.phase == finished }))
	s.flush()
}

// flush passes Router.frames to the socket.
func (s *Session) flush() {
	if r := s.r; len(r.frames) > 0 {
		s.conn.Queue(r.frames)
		r.frames = r.frames[:0]
	}
}
