package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

// held returns the memory used by the entries in all cached rooms, counted one by one.
func held(s *Store) (bytes int64) {
	s.rooms.mu.RLock()
	defer s.rooms.mu.RUnlock()
	for _, c := range s.rooms.rooms {
		c.mu.Lock()
		for i := range c.entries.len() {
			bytes += int64(len(c.entries.at(i).JSON)) + entryOverhead
		}
		c.mu.Unlock()
	}
	return bytes
}

func TestTailMemoryIsLimited(t *testing.T) {
	const budget = 10_000
	s := openOn(t, vfs.NewMem(), func(o *Options) { o.TailBytes = budget })
	defer func() { _ = s.Close() }()
	l := newLog(t, s)
	for i := range 200 {
		l.as("a", say(fmt.Sprint("r", i%7), "ann", strings.Repeat("x", i)), say("busy", "ann", "x"))
		if got, sum := s.TailBytes(), held(s); got > budget || sum != got || s.Stats().TailBytes != got {
			t.Fatalf("after %d entries the tail says %d bytes and holds %d, the budget is %d", 2*i+2, got, sum, budget)
		}
	}
	if s.TailBytes() < budget/2 {
		t.Fatalf("the tail holds only %d of %d bytes", s.TailBytes(), budget)
	}
	if n := len(s.tail.unread.chunks); n > 2 {
		t.Fatalf("the queue grew to %d pieces", n)
	}
}

func TestTailDropsOldestEntryFirst(t *testing.T) {
	s := openOn(t, vfs.NewMem(), func(o *Options) { o.TailBytes = 4 * (entryOverhead + 200) })
	defer func() { _ = s.Close() }()
	l := newLog(t, s)
	in := func(r string, seq uint64) bool {
		_, ok := s.Recent(nil, room(r), seq, seq, 1, 1)
		return ok
	}
	text := strings.Repeat("x", 80)
	l.done(say("quiet", "ann", text))
	for i := range 3 {
		l.done(say("busy", "ann", text))
		if !in("quiet", 1) || !in("busy", uint64(i+1)) {
			t.Fatalf("memory lost an entry with %d of %d bytes in use", s.TailBytes(), s.tail.limit)
		}
	}
	for i := 0; in("quiet", 1); i++ {
		if i == 3 {
			t.Fatal("the oldest entry stays")
		}
		l.done(say("busy", "ann", text))
	}
	if !in("busy", 2) {
		t.Fatal("a newer entry left before the oldest")
	}
}

func TestOldEntriesLeaveTail(t *testing.T) {
	l := newTestLog(t)
	inMemory := func(r string) bool {
		_, ok := l.s.Recent(nil, room(r), 1, 1, 1, 1)
		return ok
	}
	l.done(say("quiet", "ann", "one"))
	l.now += tailAge - 1
	if l.done(say("busy", "ann", "x")); !inMemory("quiet") {
		t.Fatal("an entry left memory before its time")
	}
	l.now++
	if l.done(say("busy", "ann", "x")); inMemory("quiet") || !inMemory("busy") || l.s.TailBytes() != held(l.s) {
		t.Fatalf("in memory: old %t, new %t; %d bytes are counted, %d held", inMemory("quiet"), inMemory("busy"), l.s.TailBytes(), held(l.s))
	}
	if es, err := l.s.View(room("quiet")).Page(1, 1, 1, 1); err != nil || len(es) != 1 {
		t.Fatalf("%d entries on the disk, %v", len(es), err)
	}

	// A session that has the old entry resumes without a read of the disk.
	l.done(say("quiet", "ann", "two"))
	for pos, want := range []uint64{1, 2, 2, 2, 3} {
		seq, err := l.s.SeqAfter(room("quiet"), uint64(pos))
		if _, ok := l.s.rooms.cached(room("quiet")).seqAfter(uint64(pos)); seq != want || err != nil || ok != (pos > 0) {
			t.Errorf("after position %d comes %d, want %d; from memory %t, %v", pos, seq, want, ok, err)
		}
	}
}

func TestRoomsWithoutReadersGetLittleOfTheTail(t *testing.T) {
	l, text := newTestLog(t), strings.Repeat("x", 60_000)
	inMemory := func(r string, seq uint64) bool {
		_, ok := l.s.Recent(nil, room(r), seq, seq, 1, 1)
		return ok
	}
	write := func() {
		for range 2 * unreadBytes / len(text) {
			l.as("a", say("read", "ann", text), say("unread", "ann", text))
		}
	}
	l.done(say("read", "ann", "one"))
	if !inMemory("read", 1) {
		t.Fatal("the first message of a room is not in memory")
	}
	if write(); l.s.tail.unread.bytes > unreadBytes || !inMemory("read", 2) || l.s.TailBytes() != held(l.s) {
		t.Fatalf("%d bytes for the room without a reader; %d in all, %d held", l.s.tail.unread.bytes, l.s.TailBytes(), held(l.s))
	}
	l.done(say("read", "ann", "the reader has left"))
	l.now += tailAge
	if write(); l.s.TailBytes() > unreadBytes {
		t.Fatalf("%d bytes after the reader has left", l.s.TailBytes())
	}
}

func TestEntryLargerThanTail(t *testing.T) {
	s := openOn(t, vfs.NewMem(), func(o *Options) { o.TailBytes = 500 })
	defer func() { _ = s.Close() }()
	l := newLog(t, s)
	l.done(say("r", "ann", strings.Repeat("x", 1000)))
	if s.TailBytes() != 0 {
		t.Fatalf("%d bytes", s.TailBytes())
	}
	if es, err := s.View(room("r")).Page(1, 1, 1, 0); err != nil || len(es) != 1 || len(es[0].JSON) < 1000 {
		t.Fatalf("%d entries, %v", len(es), err)
	}
}

func TestCachedRoomsAreLimited(t *testing.T) {
	const limit = 40
	s := openOn(t, vfs.NewMem(), func(o *Options) { o.Rooms = limit })
	defer func() { _ = s.Close() }()
	l := newLog(t, s)
	pinned := s.Pin(room("pinned"))
	l.done(say("pinned", "ann", "hi"))
	for i := range 10 * limit {
		l.done(say(fmt.Sprint("r", i), "ann", "hi"))
		if _, err := s.Room(room(fmt.Sprint("none", i))); err != nil {
			t.Fatal(err)
		}
		if got := s.Stats().Rooms; got > limit+limit/4+1 {
			t.Fatalf("%d rooms in memory, the limit is %d", got, limit)
		}
	}
	if c := s.rooms.cached(room("pinned")); c == nil || c.room.Load() == nil {
		t.Fatal("a pinned room left memory")
	}
	for i := range 10 * limit {
		if h := l.head(fmt.Sprint("r", i)); h.Seq != 1 {
			t.Fatalf("room %d: head %+v", i, h)
		}
	}
	pinned.Unpin()
	if got := s.rooms.cached(room("pinned")).pins.Load(); got != 0 {
		t.Fatalf("%d pins", got)
	}
	for i := range 10 * limit {
		l.done(say(fmt.Sprint("more", i), "ann", "hi"))
	}
	if s.rooms.cached(room("pinned")) != nil {
		t.Fatal("a room nobody pins any more stays for ever")
	}
}

func TestCachedMembersAreLimited(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public})
	for i := range membersPerRoom + 10 {
		if _, err := l.s.Member(room("r"), fmt.Sprint("u", i)); err != nil {
			t.Fatal(err)
		}
	}
	if got := len(l.s.rooms.cached(room("r")).members); got > membersPerRoom {
		t.Fatalf("%d members remembered", got)
	}
	if m, err := l.s.Member(room("r"), "olga"); err != nil || m.Role != command.RoleOwner {
		t.Fatalf("%+v, %v", m, err)
	}
}
