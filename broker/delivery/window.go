package delivery

import "github.com/madang-chat/madang/broker/plain"

// window holds the deliveries of a client that wait for their PUBACK. Packet ids are assigned in sequence, so that the
// slot of an id can be computed. Clients may acknowledge in any order. The client's worker owns the window.
type window struct {
	limit uint64 // most deliveries in flight
	slots []slot // a ring; it grows up to limit with the deliveries in flight
	base  uint64 // number of the oldest slot in use
	top   uint64 // number of the next slot
	plain uint64 // deliveries of plain topics in flight; package plain tracks their ids
}

// slot is one delivery. An acknowledged slot stays in use until all earlier ones are acknowledged.
type slot struct {
	cursor *cursor // nil for a delivery that is not an entry (an answer to a call)
	seq    uint64
	acked  bool
}

const packetIDs = plain.FirstID - 1 // ids run from 1 to this

func newWindow(limit int) (w window) {
	w.setLimit(limit)
	return w
}

// setLimit changes how many deliveries may be in flight. Deliveries already in flight stay so.
func (w *window) setLimit(limit int) { w.limit = uint64(min(max(limit, 1), packetIDs)) }

func (w *window) full() bool { return w.top-w.base+w.plain >= w.limit }

// free returns how many more deliveries may be in flight. It is negative after the limit was lowered below their
// number.
func (w *window) free() int { return int(w.limit) - int(w.top-w.base+w.plain) }

func (w *window) empty() bool { return w.top == w.base }

// take assigns the next packet id to a delivery. The window must not be full.
func (w *window) take(c *cursor, seq uint64) uint16 {
	if w.top-w.base == uint64(len(w.slots)) {
		w.grow()
	}
	*w.at(w.top) = slot{cursor: c, seq: seq}
	id := uint16(w.top%packetIDs) + 1
	w.top++
	return id
}

// at returns the slot of a delivery in flight.
func (w *window) at(n uint64) *slot { return &w.slots[n%uint64(len(w.slots))] }

// firstSlots is the first size of the ring. It is enough for a client that acknowledges quickly.
const firstSlots = 8

func (w *window) grow() {
	more := window{slots: make([]slot, min(max(2*len(w.slots), firstSlots), int(w.limit)))}
	for i := w.base; i < w.top; i++ {
		*more.at(i) = *w.at(i)
	}
	w.slots = more.slots
}

// ack marks a delivery as acknowledged. It ignores an id that is not in flight.
func (w *window) ack(id uint16) {
	if id == 0 || id > packetIDs || w.empty() {
		return
	}
	offset := (uint64(id-1) + packetIDs - w.base%packetIDs) % packetIDs
	if offset >= w.top-w.base {
		return
	}
	w.at(w.base + offset).acked = true
	for !w.empty() && w.at(w.base).acked {
		*w.at(w.base) = slot{}
		w.base++
	}
}

// lowest returns the lowest seq of c that is not acknowledged, 0 if all are.
func (w *window) lowest(c *cursor) uint64 {
	var low uint64
	for i := w.base; i < w.top; i++ {
		s := w.at(i)
		if s.cursor == c && !s.acked && (low == 0 || s.seq < low) {
			low = s.seq
		}
	}
	return low
}

// has reports whether an entry of c is not acknowledged.
func (w *window) has(c *cursor, seq uint64) bool {
	for i := w.base; i < w.top; i++ {
		if s := w.at(i); s.cursor == c && s.seq == seq && !s.acked {
			return true
		}
	}
	return false
}

// forget removes the references to a cursor that ends. Its deliveries may still be acknowledged.
func (w *window) forget(c *cursor) {
	for i := w.base; i < w.top; i++ {
		if s := w.at(i); s.cursor == c {
			s.cursor = nil
		}
	}
}
