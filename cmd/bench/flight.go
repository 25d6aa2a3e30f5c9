//go:build linux

package bench

import (
	"cmp"
	"slices"
)

// maxInFlight is the number of packet ids.
const maxInFlight = 1<<16 - 1

// flight contains the unacknowledged messages of a publisher with QoS 1 or 2, by packet id. It grows with the highest
// number of unacknowledged messages. A table of all ids would need gigabytes for ten thousand publishers.
type flight struct {
	of   []int64  // value by packet id, 0 = free; ids start at 1
	free []uint16 // free ids
}

// len returns the number of unacknowledged messages.
func (f *flight) len() int { return max(len(f.of)-1, 0) - len(f.free) }

// full reports whether no packet id is free.
func (f *flight) full() bool { return f.len() == maxInFlight }

// add assigns a packet id to a message and stores v for it. v must not be 0, and an id must be free.
func (f *flight) add(v int64) uint16 {
	if n := len(f.free); n > 0 {
		id := f.free[n-1]
		f.free = f.free[:n-1]
		f.of[id] = v
		return id
	}
	if len(f.of) == 0 {
		f.of = append(f.of, 0)
	}
	f.of = append(f.of, v)
	return uint16(len(f.of) - 1)
}

// settle frees a packet id and returns its value. ok is false if the id is not in use.
func (f *flight) settle(id uint16) (v int64, ok bool) {
	if int(id) >= len(f.of) || f.of[id] == 0 {
		return 0, false
	}
	v, f.of[id] = f.of[id], 0
	f.free = append(f.free, id)
	return v, true
}

// ids returns the packet ids in use, in the order of their values.
func (f *flight) ids() (ids []uint16) {
	for id, v := range f.of {
		if v != 0 {
			ids = append(ids, uint16(id))
		}
	}
	slices.SortFunc(ids, func(a, b uint16) int { return cmp.Compare(f.of[a], f.of[b]) })
	return ids
}
