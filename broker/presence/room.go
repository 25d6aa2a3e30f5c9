package presence

import (
	"iter"

	"github.com/madang-chat/madang/internal/small"
)

// reason is a set of reasons why a device is in a room.
type reason uint8

const (
	reads reason = 1 << iota // its connection reads the room
	kept                     // its connection did so when it was interrupted
)

// localRoom is a room with devices of this node. Its users follow from the devices.
type localRoom struct {
	devices    small.Map[*Device, reason]
	users      int32 // number of users with a device in the room
	online     int32 // the same without guests
	sendsNames bool  // this node sends the names of its users in the room to other nodes
}

// countUser adds by to the numbers of users, for a device that enters or leaves. It does nothing if the user has another
// device in the room.
func (r *localRoom) countUser(d *Device, by int32) {
	if r.hasOtherDevice(d) {
		return
	}
	if r.users += by; !d.user.guest {
		r.online += by
	}
}

// hasOtherDevice reports whether the room has another device of the same user. It searches the shorter list.
func (r *localRoom) hasOtherDevice(d *Device) bool {
	if d.user.devices.Len() <= r.devices.Len() {
		for other := range d.user.devices.All() {
			if other != d && r.devices.Has(other) {
				return true
			}
		}
		return false
	}
	for other := range r.devices.All() {
		if other != d && other.user == d.user {
			return true
		}
	}
	return false
}

// onlineUsers returns the users in the room with the number of their devices there, without guests and in no order.
func (r *localRoom) onlineUsers() iter.Seq2[*localUser, int] {
	return func(yield func(*localUser, int) bool) {
		several := map[*localUser]int{}
		for d := range r.devices.All() {
			switch u := d.user; {
			case u.guest:
			case r.users < int32(r.devices.Len()) && u.devices.Len() > 1:
				several[u]++
			case !yield(u, 1):
				return
			}
		}
		for u, n := range several {
			if !yield(u, n) {
				return
			}
		}
	}
}
