//go:build linux

package bench

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// never is a time after the end of every run.
const never = math.MaxInt64

// words are the words of the messages.
var words = strings.Fields("are you coming to the station tonight or shall we meet at home after work " +
	"please bring some bread and call me when your train is late again thanks")

const (
	wordsOfMessage = 8
	numberDigits   = 10 // hexadecimal digits of the message's number in its cid
)

// queue is a first-in, first-out queue.
type queue[T any] struct {
	items []T
	head  int
}

func (q *queue[T]) len() int { return len(q.items) - q.head }

func (q *queue[T]) first() *T { return &q.items[q.head] }

func (q *queue[T]) at(i int) *T { return &q.items[q.head+i] }

func (q *queue[T]) push(v T) {
	if len(q.items) == cap(q.items) && q.head > len(q.items)/2 {
		q.items, q.head = q.items[:copy(q.items, q.items[q.head:])], 0
	}
	q.items = append(q.items, v)
}

func (q *queue[T]) pop() T {
	q.head++
	return q.items[q.head-1]
}

// chatMessage is a message of the messenger. The messages of a run have the numbers 0, 1, 2 and so on.
type chatMessage struct {
	due          int64
	writer, room int32
	got          memberSet // members that have received it
	probe        bool      // sent while the users subscribe
	held         bool      // its writer was on a trip, so its latency is not measured
	acked        bool
	refused      bool
}

// readMark is a read mark that a user will send.
type readMark struct {
	due        int64
	user, room int32
	seq        uint64
}

// traffic contains the plan and the counters of a messenger's messages.
type traffic struct {
	arrivals, pages *rand.Rand // separate, so that the messages of a seed do not depend on the pages
	cidPrefix       []byte     // differs between runs
	perSecond       float64    // the present rate of messages
	nextTyping      int64
	nextPage        int64
	toPost          queue[chatMessage] // messages whose writers are typing
	toRead          queue[readMark]
	messages        queue[chatMessage] // from the oldest one that lacks its acknowledgement or a delivery
	settled         uint64             // messages that have left that queue
	payload, packet []byte

	// These fields cover the whole run.
	sum          totals
	missing      int64 // deliveries that are expected and have not arrived
	repeats      uint64
	disordered   uint64
	misdirected  uint64
	errors       uint64 // events on chat/me/error, and refused pages
	firstError   string
	pagesWaiting int
	lastProgress int64
	probeLatency histogram

	measuredPart
}

// measuredPart contains the counters of the measured part of one rate. The histograms count what was due in it, also
// if it arrives later.
type measuredPart struct {
	from, to     int64
	usageAtStart usage
	eachAtStart  []usage
	ownAtStart   float64
	readsAtStart uint64
	packets      [packetKinds]uint64
	marks        uint64
	latency      histogram
	bySecond     p99Series
	ackLatency   histogram
	pageLatency  histogram
	lateness     histogram // from the time when a message is due until it is sent
}

func newTraffic(seed uint64) traffic {
	return traffic{
		arrivals: rand.New(rand.NewPCG(seed, 1)), pages: rand.New(rand.NewPCG(seed, 2)), cidPrefix: newStamper().mark,
		nextTyping: never, nextPage: never, measuredPart: measuredPart{from: never, to: never},
	}
}

// after returns the time of the next event of a Poisson process.
func after(last int64, random *rand.Rand, perSecond float64) int64 {
	if wait := random.ExpFloat64() / perSecond * 1e9; wait < never/2 {
		return last + int64(wait)
	}
	return never
}

// begin starts the messages and pages of a rate. The writers of the first messages send their typing late, so that
// these messages are due at once.
func (r *messenger) begin(now int64, perSecond float64) {
	r.perSecond, r.measuredPart = perSecond, measuredPart{from: never, to: never}
	r.nextTyping, r.nextPage = after(now-r.pause, r.arrivals, perSecond), after(now, r.pages, r.o.History)
}

// end ends the measured part. No further messages or pages become due.
func (t *traffic) end(now int64) {
	t.to, t.nextTyping, t.nextPage, t.toPost = now, never, never, queue[chatMessage]{}
}

func (t *traffic) isMeasured(due int64) bool { return due >= t.from && due < t.to }

// sendDue sends the packets that are due, up to a batch, and returns the time at which the next one is due.
func (r *messenger) sendDue() int64 {
	for range batch {
		post, read := int64(never), int64(never)
		if r.toPost.len() > 0 {
			post = r.toPost.first().due
		}
		if r.toRead.len() > 0 {
			read = r.toRead.first().due
		}
		switch next := min(post, read, r.nextTyping, r.nextPage); {
		case next > r.tick():
			return next
		case next == post:
			r.post(r.toPost.pop())
		case next == read:
			m := r.toRead.pop()
			r.users[m.user].send(r.markPacket(m.room, `{"seq":`, m.seq))
		case next == r.nextTyping:
			r.startTyping()
		default:
			r.readPage()
		}
	}
	return r.now
}

// send sends a packet, or drops it if the user is not connected.
func (u *user) send(packet []byte) {
	if u.isConnected() {
		u.conn.send(packet)
	}
}

// publication returns a PUBLISH with r.payload, which is valid until the next call. With id 0 it has QoS 0.
func (r *messenger) publication(topic string, id uint16) []byte {
	r.packet = appendPublish(r.packet[:0], r.o.Version, topic, r.payload, byte(min(id, 1)), id, false)
	return r.packet
}

func (r *messenger) startTyping() {
	writer, room := r.pick(r.arrivals)
	r.toPost.push(chatMessage{due: r.nextTyping + r.pause, writer: writer, room: room})
	r.nextTyping = after(r.nextTyping, r.arrivals, r.perSecond)
	u := &r.users[writer]
	r.payload = append(r.payload[:0], '1')
	u.send(r.publication(r.rooms[room].typing+u.name, 0))
}

// post sends a message. If its writer is not connected, the message is sent after the reconnect.
func (r *messenger) post(m chatMessage) {
	u := &r.users[m.writer]
	if u.acks.full() {
		return // the report shows the messages that the broker did not acknowledge
	}
	if r.isMeasured(m.due) {
		r.lateness.add(r.now - m.due)
	}
	r.forgetSettled()
	m.held = u.trip != staying
	r.messages.push(m)
	r.sum.sent++
	r.missing += r.readers(&m)
	r.lastProgress = r.now
	u.send(r.messagePacket(r.sum.sent-1, u.acks.add(int64(r.sum.sent))))
}

// forgetSettled removes the oldest messages that have their acknowledgement and all deliveries. So a long run needs no
// more memory than a short one.
func (r *messenger) forgetSettled() {
	for r.messages.len() > 0 {
		if m := r.messages.first(); !m.acked || m.got.len() < r.readers(m) {
			return
		}
		r.messages.pop()
		r.settled++
	}
}

// numbered returns a message that has been sent and is not forgotten.
func (t *traffic) numbered(number uint64) *chatMessage { return t.messages.at(int(number - t.settled)) }

// readers returns the number of users that must get a message. The writer is one of them.
func (r *messenger) readers(m *chatMessage) int64 {
	if r.o.Clean && !m.probe {
		return int64(r.rooms[m.room].online)
	}
	return int64(len(r.rooms[m.room].members))
}

// messagePacket returns the PUBLISH of a message. A repeat has the same payload.
func (r *messenger) messagePacket(number uint64, id uint16) []byte {
	b := append(append(r.payload[:0], `{"cid":"`...), r.cidPrefix...)
	b = append(appendHex(b, number, numberDigits), `","data":{"text":"`...)
	choice := rand.NewPCG(r.o.Seed, number)
	for range wordsOfMessage {
		b = append(append(b, words[choice.Uint64()%uint64(len(words))]...), ' ')
	}
	r.payload = append(b[:len(b)-1], `"}}`...)
	return r.publication(r.rooms[r.numbered(number).room].send, id)
}

// markPacket returns the PUBLISH of a mark. start is its JSON up to the number.
func (r *messenger) markPacket(room int32, start string, seq uint64) []byte {
	r.marks++
	r.payload = append(strconv.AppendUint(append(r.payload[:0], start...), seq, 10), '}')
	return r.publication(r.rooms[room].mark, 0)
}

// readPage requests a random page of a user's large group. The id of the call is the time at which it was due.
func (r *messenger) readPage() {
	u, due := &r.users[r.online[r.pages.IntN(len(r.online))]], r.nextPage
	before := historyPage + 1 + r.pages.IntN(historyDepth-historyPage)
	r.nextPage = after(due, r.pages, r.o.History)
	if u.isConnected() {
		r.pagesWaiting++
		u.pages++
		r.payload = fmt.Appendf(r.payload[:0], `{"id":%d,"params":{"room":%q,"before":%d,"limit":%d}}`,
			due, r.rooms[u.rooms[largeGroup].room].name, before, historyPage)
		u.send(r.publication("chat/me/rpc/history", 0))
	}
}

// packetKind is the kind of a received packet.
type packetKind int

const (
	kindMessage packetKind = iota
	kindTyping
	kindReceipt // on plain topics: a mark
	kindHead
	kindOwnMark
	kindListRow
	kindChanges
	kindAck
	kindPuback
	kindReply
	kindError
	kindOther
	packetKinds
)

// packetNames are the names of the kinds in the report.
var packetNames = [packetKinds]string{
	"msg", "typing", "receipts", "head", "me/read", "me/rooms", "me/changes", "me/ack", "puback", "me/reply", "me/error", "other",
}

// kindOf returns the kind of a PUBLISH by its topic.
func kindOf(topic []byte) packetKind {
	switch string(topic) {
	case "chat/me/read":
		return kindOwnMark
	case "chat/me/rooms":
		return kindListRow
	case "chat/me/changes":
		return kindChanges
	case "chat/me/ack":
		return kindAck
	case "chat/me/reply":
		return kindReply
	case "chat/me/error":
		return kindError
	}
	switch string(topic[bytes.LastIndexByte(topic, '/')+1:]) {
	case "text":
		return kindMessage
	case "receipts", "read":
		return kindReceipt
	case "head":
		return kindHead
	}
	if bytes.Contains(topic, []byte("/live/typing/")) {
		return kindTyping
	}
	return kindOther
}

// numberAfter returns the decimal number after the first occurrence of key, or 0.
func numberAfter(b []byte, key string) (n uint64) {
	_, b, _ = bytes.Cut(b, []byte(key))
	for i := 0; i < len(b) && b[i] >= '0' && b[i] <= '9'; i++ {
		n = n*10 + uint64(b[i]-'0')
	}
	return n
}

func (r *messenger) message(c *conn, p *publication) {
	kind := kindOf(p.at)
	r.packets[kind]++
	switch u := &r.users[c.number]; {
	case kind == kindMessage && u.trip == leaving: // not acknowledged, so the broker must send it again
	case kind == kindMessage:
		r.deliver(int32(c.number), p)
	case kind == kindHead && u.heads != 0:
		r.firstHead(u, p.at)
	case kind == kindChanges && u.heads != 0 && numberAfter(p.rest, `],"total":`) >= roomsOfUser:
		u.heads = 0
		r.noteFirstValue(u)
	case kind == kindError:
		r.noteError(p)
	case kind == kindReply:
		r.pagesWaiting--
		u.pages--
		if !bytes.Contains(p.rest, []byte(`"ok":true`)) {
			r.noteError(p)
		} else if due := int64(numberAfter(p.rest, `"id":`)); r.isMeasured(due) {
			r.pageLatency.add(r.tick() - due)
		}
	}
}

func (t *traffic) noteError(p *publication) {
	if t.errors++; t.errors == 1 {
		t.firstError = string(jsonOf(p))
	}
}

// deliver checks and counts a delivery, and lets the reader send its marks.
func (r *messenger) deliver(reader int32, p *publication) {
	_, cid, _ := bytes.Cut(p.rest, r.cidPrefix)
	if len(cid) < numberDigits {
		return // a message of the set-up or of another run
	}
	number := parseHex(cid[:numberDigits])
	u := &r.users[reader]
	switch {
	case number >= r.sum.sent:
		return
	case number < r.settled && r.isTopicOf(u, p.at): // all members already have it
		r.repeats++
		return
	case number < r.settled:
		r.misdirected++
		return
	}
	m := r.numbered(number)
	i := u.in(m.room)
	if i < 0 {
		r.misdirected++
		return
	}
	place := &u.rooms[i]
	if !m.got.add(place.slot) {
		r.repeats++
		return
	}
	if !m.refused {
		r.missing--
	}
	r.sum.delivered++
	r.lastProgress = r.tick()
	seq := number
	if !r.plain { // on plain topics, the messages of different writers have no order
		if seq = numberAfter(p.rest, `"seq":`); seq < place.seq {
			r.disordered++
		}
		place.seq = max(place.seq, seq)
	}
	switch {
	case m.probe:
		r.probeLatency.add(r.now - m.due)
		return
	case u.offline:
		return
	case m.due < u.returned:
		r.trips.CaughtUp++
	case m.held:
	case r.isMeasured(m.due):
		r.latency.add(r.now - m.due)
		r.bySecond.add(m.due-r.from, r.now-m.due)
	}
	if reader != m.writer {
		p.reply = r.markPacket(m.room, `{"delivered":`, seq)
		if u.received++; (u.received+uint32(reader))%2 == 0 { // half of the users begin with their first message
			r.toRead.push(readMark{r.now + r.pause, reader, m.room, seq})
		}
	}
}

// isTopicOf reports whether a topic belongs to one of a user's rooms.
func (r *messenger) isTopicOf(u *user, topic []byte) bool {
	return slices.ContainsFunc(u.rooms[:], func(m membership) bool {
		return strings.HasPrefix(string(topic), r.base(r.rooms[m.room].name))
	})
}

func (r *messenger) acked(c *conn, id uint16, code byte) {
	v, ok := r.users[c.number].acks.settle(id)
	if !ok {
		return // no message waits for this acknowledgement
	}
	m := r.numbered(uint64(v - 1))
	m.acked = true
	r.packets[kindPuback]++
	r.sum.acked++
	r.lastProgress = r.tick()
	if r.isMeasured(m.due) && !m.held {
		r.ackLatency.add(r.now - m.due)
	}
	if code >= 0x80 {
		m.refused = true
		r.sum.refused++
		r.refused(code)
		r.missing -= r.readers(m) - m.got.len()
	}
}
