//go:build linux

package bench

import (
	"strconv"
	"testing"
	"time"
)

// TestRoomsExistBeforeTheWarmup checks that the first message of each room is complete before the messages at a fixed
// rate begin, and that the report does not count it.
func TestRoomsExistBeforeTheWarmup(t *testing.T) {
	const rooms = 3
	// The broker delivers nothing until each room has a message. Client 0 publishes, client n reads room n-1.
	f := &fake{deliver: func(to string, n int) []delivery {
		reader, _ := strconv.Atoi(to[len("c-"):])
		if n == rooms {
			return []delivery{{n: reader}}
		}
		return unless(n < rooms || reader != 1, delivery{n: n})
	}}
	f.start(t)
	r := check(t, &Rooms{
		Target: f.target(4), Rooms: rooms, Readers: 1, Publishers: 1, Rate: 1 / forever.Seconds(), Size: stampLen,
		SendTopic: "t%r", ReadTopic: "t%r", Warmup: time.Millisecond, Duration: time.Millisecond,
	})
	if got := faults(r); got != flawless || r.Published > 1 || r.Delivered > 1 {
		t.Errorf("%s; %+v", got, r)
	}
	f.stop()
	if len(f.payloads) != rooms+1 {
		t.Errorf("the broker got %d messages, want one for each of %d rooms and one at the fixed rate", len(f.payloads), rooms)
	}
}
