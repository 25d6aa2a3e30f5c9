package storage

import (
	"bytes"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// checkStore checks invariants that hold for every store, with the read methods that the broker uses.
func checkStore(t fataler, s *Store) {
	t.Helper()
	type listed struct{ room, user string }
	lists := map[listed]bool{}
	for _, u := range testUsers {
		list, err := s.UserRooms("chat", u, "", 100)
		if err != nil {
			t.Fatalf("rooms of %s: %v", u, err)
		}
		for _, r := range list {
			lists[listed{r.Room, u}] = true
		}
	}
	waiting, err := s.Outbox(1000)
	if err != nil {
		t.Fatalf("outbox: %v", err)
	}
	unsettled := map[listed]bool{}
	for _, w := range waiting {
		unsettled[listed{w.Room.Room, w.User}] = true
	}
	lastPos := map[uint64]bool{}
	for _, name := range testRooms {
		k := room(name)
		r, err := s.Room(k)
		if err != nil {
			t.Fatalf("room: %v", err)
		}
		entries, err := s.EntriesAsSent(k, 0, 1<<60, 1<<30, 1<<30)
		if err != nil {
			t.Fatalf("entries: %v", err)
		}
		members, err := s.Members(k, "", 1000)
		if err != nil {
			t.Fatalf("members: %v", err)
		}
		if r == nil {
			left := uint64(0) // for the leader to remove
			if deleted := noError(s.storedRoom(k)); slices.Contains(noError(s.RoomDeletions(len(testRooms))), k) {
				left = deleted.Members
			}
			if len(entries) != 0 || uint64(len(members)) != left {
				t.Fatalf("room %s is gone and has %d entries, %d members", name, len(entries), len(members))
			}
		} else {
			checkRoom(t, s, r, entries)
			if r.Members != uint64(len(members)) {
				t.Fatalf("room %s counts %d members, lists %d", name, r.Members, len(members))
			}
		}
		is := map[string]bool{}
		for _, m := range members {
			is[m.User] = true
		}
		for _, u := range testUsers {
			if _, n, err := s.Unread(k, u); err != nil || n > 0 && !is[u] {
				t.Fatalf("%s has %d unread in room %s, %v", u, n, name, err)
			}
			if l := (listed{name, u}); !unsettled[l] && lists[l] != is[u] {
				t.Fatalf("%s in the list of %s: %v; member: %v", name, u, lists[l], is[u])
			}
		}
		for _, e := range entries {
			if lastPos[e.Pos] {
				t.Fatalf("pos %d twice", e.Pos)
			}
			lastPos[e.Pos] = true
		}
	}
	logs := []RoomKey{command.BroadcastLog("chat")}
	for _, u := range testUsers {
		logs = append(logs, command.InboxLog("chat", u))
	}
	for _, k := range logs {
		r, err := s.Room(k)
		if err != nil {
			t.Fatalf("log: %v", err)
		}
		if r == nil {
			continue
		}
		entries, err := s.EntriesAsSent(k, 0, 1<<60, 1<<30, 1<<30)
		if err != nil {
			t.Fatalf("entries: %v", err)
		}
		checkRoom(t, s, r, entries)
	}
	counts := map[string]int{}
	if err := s.Sessions(func(x *Session) bool {
		counts[x.ID.User]++
		if _, err := s.Session(x.ID); err != nil {
			t.Fatalf("session: %v", err)
		}
		return true
	}); err != nil {
		t.Fatalf("sessions: %v", err)
	}
	for _, u := range testUsers {
		tx := s.begin()
		if n := tx.counts("chat", u).Sessions; n != counts[u] {
			t.Fatalf("%s has %d sessions, counted %d", u, counts[u], n)
		}
		tx.close()
	}
}

// checkRoom compares a room's head with its entries, as returned by each read method.
func checkRoom(t fataler, s *Store, r *Room, entries []*Entry) {
	t.Helper()
	h := r.Head
	if len(h.Holes) > 0 {
		return // Verify checks rooms with holes, which imports create here
	}
	if uint64(len(entries)) != h.Seq+1-h.First {
		t.Fatalf("room %s has %d entries, head says %d..%d", r.Key.Room, len(entries), h.First, h.Seq)
	}
	total := h.Gone
	for i, e := range entries {
		total += e.size()
		if e.Seq != h.First+uint64(i) || e.Total != total || i > 0 && (e.Pos <= entries[i-1].Pos || e.TS < entries[i-1].TS) {
			t.Fatalf("room %s: entry %+v after head %+v", r.Key.Room, e, h)
		}
	}
	if total != h.Total {
		t.Fatalf("room %s: total %d, want %d", r.Key.Room, h.Total, total)
	}
	for pos := uint64(0); pos <= s.Pos()+1; pos++ {
		want := h.Seq + 1
		for i := len(entries) - 1; i >= 0 && entries[i].Pos > pos; i-- {
			want = entries[i].Seq
		}
		if got, err := s.SeqAfter(r.Key, pos); err != nil || got != want {
			t.Fatalf("room %s: after pos %d comes %d, %v, want %d (head %+v)", r.Key.Room, pos, got, err, want, h)
		}
	}
	for from := h.First; from <= h.Seq; from++ {
		got, err := s.EntriesAsSent(r.Key, from, from+1, 5, 1<<20)
		if want := min(2, h.Seq+1-from); err != nil || uint64(len(got)) != want || got[0].Seq != from {
			t.Fatalf("entries from %d: %d, %v", from, len(got), err)
		}
		got, err = s.entriesBefore(r.Key, from+1, 3, 1<<20)
		if want := min(3, from+1-h.First); err != nil || uint64(len(got)) != want || got[len(got)-1].Seq != from {
			t.Fatalf("entries before %d: %d, %v, want %d", from+1, len(got), err, want)
		}
		if got, ok := s.Recent(nil, r.Key, from, h.Seq, 1, 1); ok && (len(got) != 1 || !bytes.Equal(got[0].JSON, entries[from-h.First].JSON)) {
			t.Fatalf("recent %d: %v", from, got)
		}
	}
}
