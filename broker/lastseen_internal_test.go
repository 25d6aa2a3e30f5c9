package broker

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage"
)

// TestLastSeen checks that the devices that left last are remembered. For a minute after a node has forgotten its
// devices, an unknown device counts as one of them.
func TestLastSeen(t *testing.T) {
	var l lastSeen
	device := func(i int) storage.SessionID {
		return storage.SessionID{NS: "chat", User: "ann", Client: fmt.Sprint(i)}
	}
	for i := range 2*maxSeen + 1 {
		l.put(device(i), int64(i+1))
	}
	for i, want := range map[int]int64{0: 0, maxSeen: maxSeen + 1, 2 * maxSeen: 2*maxSeen + 1} {
		if got := l.get(device(i)); got != want {
			t.Errorf("device %d was seen at %d, want %d", i, got, want)
		}
	}
	const now = 1_000_000
	minute := forgotten.Milliseconds()
	if got := l.unknown(now); got != 0 {
		t.Errorf("%d before a node was lost", got)
	}
	l.answered(2, now)
	l.answered(2, now+1)
	if got := l.unknown(now + 1); got != 0 {
		t.Errorf("%d while all nodes answer", got)
	}
	l.answered(1, now+2)
	lost := now + 2 - unnoticed.Milliseconds()
	if at, later := l.unknown(lost+minute), l.unknown(lost+minute+1); at != lost || later != 0 {
		t.Errorf("%d and %d after a node was lost, want %d and 0", at, later, lost)
	}
}
