package plain

import (
	"slices"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// copyStride is the distance between the packet ids of a message's copies. It is odd, so the ids differ, and large, so
// the next messages do not wait for them.
const copyStride = 4099

// needsCopies reports whether the client gets a delivery once for each of its subscription identifiers.
func (s *Session) needsCopies(d *command.PlainDelivery) bool {
	return s.client.CopyPerID && len(d.IDs) > 1
}

// copiesOf returns a delivery for each identifier of the filters that take a message. Filters without one share a copy.
func (s *Session) copiesOf(m *storage.PlainMessage) (copies []command.PlainDelivery) {
	var ids []uint32
	for _, f := range s.filters {
		if !f.matches(m) {
			continue
		}
		if i := slices.Index(ids, f.ID); i >= 0 {
			f.addOptions(&copies[i], m)
			copies[i].IDs = slices.Compact(copies[i].IDs)
			continue
		}
		// The id follows from the filter, so that it stays the same when another filter ends.
		d := command.PlainDelivery{PacketID: logIDs.idFor(m.Seq + uint64(f.ID)*copyStride)}
		if f.addOptions(&d, m) {
			ids, copies = append(ids, f.ID), append(copies, d)
		}
	}
	return copies
}

// addCopies makes the copies of a message due. A stored session saves them like other unfinished deliveries.
func (s *Session) addCopies(m *storage.PlainMessage, dup bool) {
	for _, d := range s.copiesOf(m) {
		if d.QoS > 0 || m.Seq > s.resumedAt {
			s.due = append(s.due, dueMessage{flight: flight{PlainDelivery: d}, message: m, isLoaded: true, dup: dup})
		}
	}
}
