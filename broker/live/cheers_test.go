package live

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage"
)

var room = storage.RoomKey{NS: "chat", Room: "r"}

// TestCheersAreCountedOnce checks that two nodes both report every cheer exactly once, even if a slow link replaces
// messages by newer ones.
func TestCheersAreCountedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		nodes := [2]*Cheers{{}, {}}
		sent, reported := map[string]uint64{}, [2]map[string]uint64{{}, {}}
		under := [2]*Count{} // on the way to the other node: only the newest
		tick := func(i int, deliver bool) {
			for _, tl := range nodes[i].Tick() {
				for name, n := range tl.Cheers {
					reported[i][name] += n
				}
				if tl.Own != nil {
					under[i] = tl.Own
				}
			}
			if deliver && under[i] != nil {
				got, ok := decodeCount(under[i].Encode())
				if !ok {
					t.Fatal("the count cannot be read back")
				}
				nodes[1-i].Merge(room, "other", got)
				under[i] = nil
			}
		}
		for _, c := range nodes { // both nodes have readers and know each other's count
			if !c.Add(room, "hello", 1) {
				t.Fatal("the cheer is not counted")
			}
			sent["hello"]++
		}
		tick(0, true)
		tick(1, true)
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			i := rapid.IntRange(0, 1).Draw(t, "node")
			for range rapid.IntRange(0, 3).Draw(t, "cheers") {
				name := rapid.SampledFrom([]string{"heart", "star"}).Draw(t, "name")
				if !nodes[i].Add(room, name, 1) {
					t.Fatal("the cheer is not counted")
				}
				sent[name]++
			}
			tick(i, rapid.Bool().Draw(t, "delivered"))
		}
		for range 2 {
			tick(0, true)
			tick(1, true)
		}
		for i := range nodes {
			tick(i, false)
			for name, n := range sent {
				if reported[i][name] != n {
					t.Fatalf("node %d reported %d of %d %s", i, reported[i][name], n, name)
				}
			}
		}
	})
}

func TestCheersAreBounded(t *testing.T) {
	var c Cheers
	for i := range maxNames {
		if !c.Add(room, string(rune('a'+i/26))+string(rune('a'+i%26)), 1) {
			t.Fatal("the cheer is not counted")
		}
	}
	if ok := c.Add(room, "one.more", 1); !ok || len(c.rooms[room].own.names) != maxNames {
		t.Errorf("one more name: %v, %d are counted", ok, len(c.rooms[room].own.names))
	}
	for i := range maxRooms {
		c.roomLocked(storage.RoomKey{NS: "chat", Room: string(rune(i + 256))})
	}
	if c.Add(storage.RoomKey{NS: "chat", Room: "another"}, "heart", 1) {
		t.Error("any number of rooms is counted")
	}
	if !c.Add(storage.RoomKey{NS: "shop", Room: "r"}, "heart", 1) {
		t.Error("one namespace has taken all rooms")
	}
	for range quietTicks + 2 {
		c.Tick()
	}
	if len(c.rooms) != 0 {
		t.Errorf("%d quiet rooms are still known", len(c.rooms))
	}
	if !c.Add(room, "heart", 1) {
		t.Error("quiet rooms still count against the share")
	}
}

// TestOldCheersAreNoNews checks that a node with its first reader of a room does not report earlier cheers as new.
func TestOldCheersAreNoNews(t *testing.T) {
	var c Cheers
	c.Merge(room, "b", Count{id: 1, age: 100, names: map[string]uint64{"heart": 50}})
	c.Merge(room, "b", Count{id: 1, age: 101, names: map[string]uint64{"heart": 52}})
	c.Merge(room, "b", Count{id: 2, age: 1, names: map[string]uint64{"heart": 3}})
	c.Merge(room, "b", Count{id: 3, age: 9, names: map[string]uint64{"heart": 70}})
	c.Merge(room, "c", Count{id: 4, age: 1, initial: true, names: map[string]uint64{"heart": 80}})
	if got := c.Tick(); len(got) != 1 || got[0].Cheers["heart"] != 5 {
		t.Errorf("%+v", got)
	}
}

func FuzzDecodeCount(f *testing.F) {
	n := Count{id: 1, age: 2, names: map[string]uint64{"heart": 3}}
	f.Add(n.Encode())
	f.Fuzz(func(_ *testing.T, b []byte) { decodeCount(b) })
}
