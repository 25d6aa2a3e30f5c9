package storage

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// All plain topics share one log with a seq of its own. A message at QoS 0 gets a seq but stays in memory, unless it is
// retained or a shared group takes it.

// The second byte of a key of plain topics; see records.go.
const (
	plainKindHead     = 'h'
	plainKindLog      = 'l'
	plainKindRetained = 'r'
	plainKindSession  = 's'
	plainKindGroup    = 'g'
	plainKindQueue    = 'q'
	plainKindBacklog  = 'b'
)

func plainKey(kind byte, name string) []byte {
	return append(append(make([]byte, 0, 2+len(name)+1+kv.NumberBytes), prefixPlain, kind), name...)
}

func plainLogKey(seq uint64) []byte { return kv.AppendNumber(plainKey(plainKindLog, ""), seq) }

// PlainOffset is an offset in the log of plain topics.
type PlainOffset struct {
	Seq   uint64 `cbor:"1,keyasint,omitempty"`
	Count uint64 `cbor:"2,keyasint,omitempty"` // of all messages that were stored up to Seq
	Bytes uint64 `cbor:"3,keyasint,omitempty"` // of these
}

// PlainHead has the counters of plain topics.
type PlainHead struct {
	Newest   PlainOffset `cbor:"1,keyasint"`
	Trimmed  PlainOffset `cbor:"2,keyasint"`           // messages up to it were removed, except those that PlainEvict kept
	Dropped  uint64      `cbor:"3,keyasint,omitempty"` // messages that a limit removed
	Retained uint64      `cbor:"4,keyasint,omitempty"`
	Expiring uint64      `cbor:"5,keyasint,omitempty"` // retained values with an expiry
	Groups   uint64      `cbor:"6,keyasint,omitempty"`

	// Since level 3; see plain_retained.go.
	RetainedBytes uint64 `cbor:"7,keyasint,omitempty"`
	CountedTo     string `cbor:"8,keyasint,omitempty"` // the last topic that RetainedBytes includes
	IsCounted     bool   `cbor:"9,keyasint,omitempty"` // it includes all topics
}

// PlainMessage is a message of a plain topic. It does not change. See command.PlainPublish for the fields.
type PlainMessage struct {
	PlainOffset

	TS         int64 // log time, ms
	Topic      string
	Payload    []byte
	Properties []byte
	Origin     string
	Expiry     uint32
	QoS        byte
	Retain     bool
}

// plainFieldBytes is about the size of the numbers in a message.
const plainFieldBytes = 32

// Size returns about how many bytes the message takes.
func (m *PlainMessage) Size() int {
	return plainFieldBytes + len(m.Topic) + len(m.Payload) + len(m.Properties) + len(m.Origin)
}

// Expired reports whether the Message Expiry Interval has passed at a log time.
func (m *PlainMessage) Expired(now int64) bool {
	return m.Expiry > 0 && now >= m.TS+int64(m.Expiry)*1000
}

const plainVersion = 1

// appendTo appends the stored form: version, numbers as uvarints, then the other fields with their lengths.
func (m *PlainMessage) appendTo(b []byte) []byte {
	b = append(b, plainVersion)
	for _, v := range [...]uint64{m.Seq, m.Count, m.Bytes, uint64(m.TS), uint64(m.Expiry), uint64(m.QoS), countIf(m.Retain)} {
		b = binary.AppendUvarint(b, v)
	}
	b = wire.AppendSized(wire.AppendSized(b, m.Topic), m.Origin)
	return wire.AppendSized(wire.AppendSized(b, m.Properties), m.Payload)
}

// decodePlain decodes a stored message. Its payload and properties alias b.
func decodePlain(b []byte) (PlainMessage, error) {
	r := readRecord(b, plainVersion)
	m := PlainMessage{
		PlainOffset: PlainOffset{Seq: r.Uvarint(), Count: r.Uvarint(), Bytes: r.Uvarint()},
		TS:          int64(r.Uvarint()), Expiry: uint32(r.Uvarint()), QoS: byte(r.Uvarint()), Retain: r.Uvarint() != 0,
		Topic: string(r.Sized()), Origin: string(r.Sized()), Properties: r.Sized(), Payload: r.Sized(),
	}
	if !r.End() || m.QoS > 2 {
		return PlainMessage{}, fmt.Errorf("%w: message of a plain topic", r.Fault(ErrEntry))
	}
	return m, nil
}

// scanWork counts the messages that one command reads in order. Other commands wait meanwhile.
type scanWork struct{ messages, bytes int }

func (w *scanWork) add(m *PlainMessage) { w.messages, w.bytes = w.messages+1, w.bytes+m.Size() }

func (w *scanWork) isSpent() bool { return w.messages >= 1024 || w.bytes >= 4<<20 }

// plainDraft has the changes of a batch to plain topics.
type plainDraft struct {
	head        PlainHead
	headChanged bool // by an entry, even if a later one changed it back
	messages    []*PlainMessage
	work        scanWork // of the current command
	assignments map[SessionID]*assignments
	members     map[SessionID]*sessionRecord // caches the records of group members, to read; see connectedEpoch
}

func (t *tx) plainPublish(c *command.PlainPublish) command.Result {
	var inbound []byte
	if c.By != nil {
		if t.fenced(c.By.Session, c.By.Epoch) {
			return command.Result{Outcome: command.Fenced}
		}
		inbound = t.inboundRecord(c)
		if !c.IsFirst && bytes.Equal(t.get(inboundKey(c.By.Session, c.PacketID)), inbound) {
			return command.Result{Duplicate: true}
		}
	}
	head := &t.plain.head
	var replaced *PlainMessage
	if c.Retain {
		replaced = t.plainMessage(plainKey(plainKindRetained, c.Topic))
		if r := t.checkRetained(c, replaced); r.Outcome != command.Done {
			return r
		}
	}
	if c.By != nil {
		t.markPlain(c.By.Session)
		t.set(inboundKey(c.By.Session, c.PacketID), inbound)
	}

	head.Newest.Seq++
	m := &PlainMessage{
		PlainOffset: head.Newest, TS: t.now, Topic: c.Topic, Payload: c.Payload, Properties: c.Properties, Origin: c.Origin,
		Expiry: c.Expiry, QoS: c.QoS, Retain: c.Retain,
	}
	t.plain.messages = append(t.plain.messages, m)
	if shared := t.share(m); shared || m.QoS > 0 || m.Retain {
		m.Count, m.Bytes = m.Count+1, m.Bytes+uint64(m.Size())
		head.Newest = m.PlainOffset
		t.buf = m.appendTo(t.buf[:0])
		t.meta.sumEntry(t.buf)
		t.setUncached(plainLogKey(m.Seq), t.buf)
	}
	if replaced != nil {
		t.deleteRetained(replaced)
	}
	if m.Retain && len(m.Payload) > 0 {
		t.setRetained(m)
	}
	return command.Result{}
}

// inboundRecord returns what the store keeps under the packet id of a publish at QoS 2. From level 3 on it has a hash of
// the content, since a client that has lost its state uses the id for another message.
func (t *tx) inboundRecord(c *command.PlainPublish) []byte {
	if !t.has(since.PacketHashes) {
		return []byte{plainVersion}
	}
	t.buf = binary.AppendUvarint(t.buf[:0], countIf(c.Retain))
	t.buf = append(wire.AppendSized(wire.AppendSized(t.buf, c.Topic), c.Properties), c.Payload...)
	return binary.BigEndian.AppendUint64([]byte{plainVersion}, xxhash.Sum64(t.buf))
}

// publishPlainWill publishes a will. Above a limit of retained values it drops RETAIN, since no client can get a refusal.
// It then deletes the old value, which the will has outdated.
func (t *tx) publishPlainWill(will command.PlainPublish) command.Result {
	if r := t.plainPublish(&will); r.Outcome != command.Limit {
		return r
	}
	if old := t.plainMessage(plainKey(plainKindRetained, will.Topic)); old != nil {
		t.deleteRetained(old)
	}
	will.Retain = false
	return t.plainPublish(&will)
}

// plainMessage returns the message under a key, nil for an unknown key.
func (t *tx) plainMessage(k []byte) *PlainMessage {
	b := t.get(k)
	if b == nil {
		return nil
	}
	m, err := decodePlain(b)
	if err != nil {
		t.fail(err)
		return nil
	}
	return &m
}

// storedPlain returns a message of the log that is stored, or that this batch stores. Otherwise it returns nil.
func (t *tx) storedPlain(seq uint64) *PlainMessage {
	k := plainLogKey(seq)
	if _, isChanged := t.written[string(k)]; isChanged || t.removed(k) {
		return t.plainMessage(k)
	}
	before := t.s.plain.head.Newest
	for _, m := range t.plain.messages {
		if m.Seq == seq && m.Count > before.Count {
			return m
		}
		before = m.PlainOffset
	}
	return t.plainMessage(k)
}

// endEntry notes whether the counters have changed. A comparison at the end of the batch alone would make the first
// record depend on the batches: a shared group may begin and end within one.
func (p *plainDraft) endEntry(stored *PlainHead) { p.headChanged = p.headChanged || p.head != *stored }

// writePlain writes the assignments and the counters that the batch has changed.
func (t *tx) writePlain() {
	for id, a := range t.plain.assignments {
		t.setUncached(plainSessionKey(id, partAssignments), encodeRecord(a))
	}
	if t.plain.headChanged {
		t.setUncached(plainKey(plainKindHead, ""), encodeRecord(&t.plain.head))
	}
}
