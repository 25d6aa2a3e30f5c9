package delivery

import (
	"math"
	"slices"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/storage"
)

// The readers of a large room share one compressed stream of its entries, so that an entry is compressed once and can
// refer to earlier ones. A reader that has missed a block gets plain packets until the stream restarts. A stream
// contains only what each of its readers would get uncompressed, so no reader can inflate anything else.

const (
	streamReaders = 32 // on one worker; for fewer, compressing would cost more than a tenth of the sends

	// A restart costs each reader about as many bytes as a few plain entries do. A stream restarts when its readers
	// have missed restartMisses entries on average, or after restartEntries if any reader has missed one.
	restartMisses  = 3
	restartEntries = 128
)

// streamKind is what the readers of a stream have in common.
type streamKind struct {
	version byte
	framing transport.Framing
}

// stream is a compressed stream of a room's entries at QoS 0.
type stream struct {
	transport.Stream

	audience int // readers in the previous lap; 0 = they are only being counted
	readers  int // in this lap so far

	blocks  []streamBlock // that some cursor has not received
	next    uint64        // first seq after the newest block
	entries int           // since the restart
	missed  int           // entries that readers got as plain packets since the restart

	frames     transport.Frames // of the blocks from framesFrom on
	framesFrom uint64           // a seq; 0 = frames is outdated
}

// streamBlock contains the entries that were new for one slice of a sweep. So each cursor that the sweep has served
// stands at the start of a block.
type streamBlock struct {
	transport.Block

	entries []*storage.Entry
}

func (b *streamBlock) first() uint64 { return b.entries[0].Seq }

// trimStreams frees the blocks that all live cursors have passed. It is called between two laps.
func (r *room) trimStreams() {
	for _, s := range r.streams {
		s.blocks = slices.DeleteFunc(s.blocks, func(b streamBlock) bool { return b.first() <= r.lapHead })
		s.frames, s.framesFrom = transport.Frames{}, 0
	}
}

// chooseStreams keeps the streams that had enough readers in the previous lap. It is called when a lap begins.
func (r *room) chooseStreams() {
	for kind, s := range r.streams {
		s.audience, s.readers = s.readers, 0
		if s.audience < streamReaders {
			delete(r.streams, kind)
		}
	}
}

// countReader counts a cursor as a reader of its kind of stream, and returns that stream. It returns nil if the
// cursor needs plain packets, or the stream has too few readers.
func (r *room) countReader(cur *cursor) *stream {
	if len(r.cursors) < streamReaders || cur.qos > 0 || !cur.matchesAll {
		return nil
	}
	framing, deflates := cur.client.Conn.Deflates()
	if !deflates || cur.client.isVisitor() {
		return nil
	}
	kind := streamKind{cur.client.Version, framing}
	s := r.streams[kind]
	if s == nil {
		if r.streams == nil {
			r.streams = map[streamKind]*stream{}
		}
		s = &stream{Framing: framing}
		r.streams[kind] = s
	}
	s.readers++
	if s.audience == 0 {
		return nil
	}
	return s
}

// extendStreams appends the entries of a slice that are new to the streams of their room.
func (w *worker) extendStreams(r *room) {
	for kind, s := range r.streams {
		if s.audience == 0 {
			continue
		}
		if !s.isContinuedBy(w.entries) {
			s.blocks, s.next, s.framesFrom = nil, w.entries[0].Seq, 0
			s.restart()
		}
		at := int(s.next - w.entries[0].Seq)
		if at == len(w.entries) {
			continue
		}
		p := w.framesFor(r.key, kind.version, 0)
		if len(p.bytes) == 0 {
			continue
		}
		if s.missed >= restartMisses*s.audience || (s.missed > 0 && s.entries >= restartEntries) {
			s.restart()
		}
		added := slices.Clone(w.entries[at:])
		s.blocks = append(s.blocks, streamBlock{w.compressor.Append(&s.Stream, p.bytes[p.starts[at].bytes:]), added})
		s.next, s.entries, s.framesFrom = s.next+uint64(len(added)), s.entries+len(added), 0
	}
}

func (s *stream) restart() {
	s.Restart()
	s.entries, s.missed = 0, 0
}

// isContinuedBy reports whether the stream ends within or right before the entries, and its blocks contain the same
// ones. The store replaces an entry that was deleted or erased, and its old text must then reach no further reader.
func (s *stream) isContinuedBy(entries []*storage.Entry) bool {
	first := entries[0].Seq
	if s.next < first || s.next > first+uint64(len(entries)) {
		return false
	}
	isReplaced := func(e *storage.Entry) bool { return e.Seq >= first && e != entries[e.Seq-first] }
	return !slices.ContainsFunc(s.blocks, func(b streamBlock) bool { return slices.ContainsFunc(b.entries, isReplaced) })
}

// sendStream queues the entries of a slice for a cursor, compressed from the first block that its client can inflate.
// It returns false if the remaining entries must be sent as plain packets.
func (w *worker) sendStream(cur *cursor, s *stream) bool {
	c, r := cur.client, cur.room
	if s.next != r.swept+1 || cur.next >= s.next || cur.next < w.entries[0].Seq || cur.needsStubs(w.entries) {
		return false
	}
	p := w.framesFor(r.key, c.Version, 0)
	if !p.suit(c) {
		return false
	}
	i := 0
	for i < len(s.blocks) && (s.blocks[i].first() < cur.next || !c.Conn.CanInflate(&s.blocks[i].Block)) {
		i++
	}
	if i == len(s.blocks) {
		s.missed += int(s.next - cur.next)
		return false
	}
	from := s.blocks[i].first()
	if !w.advance(cur, w.entries, from-1, math.MaxInt) || !w.hasRoom(c) {
		return false
	}
	if s.framesFrom != from {
		blocks := make([]transport.Block, 0, len(s.blocks))
		for _, b := range s.blocks[i:] {
			blocks = append(blocks, b.Block)
		}
		s.frames, s.framesFrom = s.Frames(blocks), from
	}
	skipped := p.starts[from-w.entries[0].Seq]
	c.traceSent(p.bytes[skipped.bytes:])
	w.countSent(c, int(s.next-from), len(p.bytes)-skipped.bytes, p.payload-skipped.payload)
	c.Conn.QueueFrames(&s.frames)
	w.touch(c)
	return true
}
