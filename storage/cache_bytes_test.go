package storage

import (
	"fmt"
	"testing"
)

func TestRoomCacheIsBoundedInBytes(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	l.s.rooms.reset(1000)
	check := func(when string, most int64) {
		t.Helper()
		var held int64
		for _, c := range l.s.rooms.rooms {
			held += int64(c.size.Load())
		}
		if used := l.s.rooms.bytes.used.Load(); used != held || held > most {
			t.Fatalf("%s: the rooms hold %d bytes and count %d; want at most %d", when, held, used, most)
		}
	}
	var pinned []Pinned
	for i := range 12 { // Readers alone fill it, and no room can be evicted.
		name := fmt.Sprint("room", i)
		pinned = append(pinned, l.s.Pin(room(name)))
		for user := range 3000 {
			if _, err := l.s.Member(room(name), fmt.Sprint("user", user)); err != nil {
				t.Fatal(err)
			}
		}
		check("after reads", minRoomBytes*3/2)
	}
	l.done(say("room0", "ann", "hi"))
	check("after a batch", minRoomBytes)

	pinned[1].Unpin()
	l.s.EmptyCaches()
	check("after EmptyCaches", 0)
	if l.s.rooms.cached(room("room1")) != nil {
		t.Error("an unused room stays in the cache")
	}
	l.done(say("room0", "ann", "again"))
	if recent, _ := pinned[0].Recent(nil, l.head("room0").Seq-1, l.head("room0").Seq, 10, 1<<20); len(recent) != 2 {
		t.Errorf("a pinned room has %d of its 2 newest entries", len(recent))
	}
}

// A busy node applies batches without a pause, and its caches must empty too.
func TestApplyEmptiesCachesThatItHasLocked(t *testing.T) {
	l := newTestLog(t)
	l.done(say("lobby", "ann", "hi"))
	l.s.applyMu.Lock()
	l.s.EmptyCaches()
	l.s.applyMu.Unlock()
	l.done(say("lobby", "ann", "again"))
	if n := len(l.s.accounts); n != 0 {
		t.Errorf("%d accounts are cached", n)
	}
}
