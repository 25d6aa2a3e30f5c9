package presence

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/wire"
)

// TestPages sends a long table in many pages. Lost pages are sent again.
func TestPages(t *testing.T) {
	w := newWorld(t, 2)
	w.nodes[0].table.pageSize = maxPage
	const many = 3000
	for i := range many {
		id := deviceID(strings.Repeat("u", 30)+fmt.Sprint(i), "d")
		w.connect(0, id, false)
		w.set(0, id, fmt.Sprint("room", i/10), true)
	}
	w.meet(0, 1)
	pages := 0
	for ; w.carry(0, 1, pages%3); pages++ {
	}
	if pages < 10 {
		t.Errorf("%d pages", pages)
	}
	o := w.nodes[1].table.remotes["n0"]
	if len(o.users) != many || len(o.rooms) != many/10 {
		t.Fatalf("%d users and %d rooms were told in %d pages", len(o.users), len(o.rooms), pages)
	}
	for i := range many { // while the other node gets no pages
		w.end(0, deviceID(strings.Repeat("u", 30)+fmt.Sprint(i), "d"), Closed)
	}
	w.links[[2]int{0, 1}].up = false
	for range 10 {
		w.carry(0, 1, 0)
	}
	w.settle()
	w.empty()
}

func FuzzReceive(f *testing.F) {
	w := newWorld(f, 2)
	for i := range 3 {
		id := deviceID(fmt.Sprint("u", i), "d")
		w.connect(0, id, false)
		w.set(0, id, "r", true)
	}
	w.meet(0, 1)
	f.Add(w.links[[2]int{0, 1}].meeting.Page())
	f.Fuzz(func(t *testing.T, page []byte) {
		tb := New("n1", 1, testGrace)
		tb.NodeChanged(NodeState{"n0", 1, true})
		tb.Receive(page)
		tb.Watch(roomKey("r"))
		tb.Advance(1000)
		r := pageReader{wire.Reader{Rest: page}}
		if _, err := r.header(); err != nil {
			return
		}
		for {
			it, ok, err := r.next()
			if err != nil || !ok {
				return
			}
			// Encoding a decoded item and decoding it again must give the same item.
			var b []byte
			if it.room.Room != "" {
				b = appendRoom(nil, it.room, &it.roomPart)
			} else {
				b = appendUser(nil, it.user, it.userPart)
			}
			again, ok, err := (&pageReader{wire.Reader{Rest: b}}).next()
			if err != nil || !ok || fmt.Sprint(again) != fmt.Sprint(it) {
				t.Fatalf("%+v became %+v, %v", it, again, err)
			}
		}
	})
}
