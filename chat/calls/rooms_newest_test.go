package calls

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Rooms with the newest messages come first. The pages of a list have each room once, while messages arrive, while a
// room is created, and while the store rises to the floor.
func TestRoomsByNewestMessage(t *testing.T) {
	for _, level := range []int{1, 2} {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			r := newRigAt(t, level, nil)
			var want []string // newest first
			create := func(room string) {
				r.must("ann", "room.create", `{"room":"`+room+`"}`)
				want = slices.Insert(want, 0, room)
			}
			say := func(room string) {
				r.post("ann", room, "hi")
				want = slices.Insert(slices.DeleteFunc(want, func(x string) bool { return x == room }), 0, room)
			}
			for i := range 9 {
				create(fmt.Sprint("r", i))
			}
			for _, i := range []int{3, 7, 1, 4, 3} {
				say(fmt.Sprint("r", i))
			}
			first, after, got := slices.Clone(want), "", []string{}
			for page := 0; ; page++ {
				p, err := r.RoomsList(context.Background(), as("ann"), RoomsListInput{Sort: sortNewest, Limit: 2, After: after})
				if err != nil || (p.Unread != nil) != (page == 0) {
					t.Fatalf("%+v, %v", p, err)
				}
				for _, x := range p.Rooms {
					got = append(got, x.Room)
				}
				if after = p.Next; !p.More {
					break
				}
				r.log.Apply(&command.RaiseLevel{Level: since.Floor})
				say(first[0])
				say(first[len(first)-1-page])
				create(fmt.Sprint("new", page))
			}
			if !slices.Equal(got, first) {
				t.Errorf("pages have %v, want %v", got, first)
			}
			p, err := r.RoomsList(context.Background(), as("ann"), RoomsListInput{Sort: sortNewest, Limit: 3})
			if err != nil || len(p.Rooms) != 3 || p.Rooms[0].Room != want[0] || p.Rooms[1].Room != want[1] || p.Rooms[2].Room != want[2] {
				t.Errorf("%+v, %v, want %v", p, err, want)
			}
		})
	}
}

func TestRoomsByNewestMessageRefuses(t *testing.T) {
	r := newRig(t, nil)
	for params, want := range map[string]string{
		`{"sort":"name"}`: "id or newest", `{"sort":"newest","public":true}`: "your own rooms",
		`{"sort":"newest","after":"r1"}`: "next from the previous page", `{"sort":"newest","after":"1.x.r1"}`: "next from the previous page",
	} {
		if _, p := r.call("ann", "rooms.list", params); p == nil || p.Code != problem.BadPayload || !strings.Contains(p.Error(), want) {
			t.Errorf("%s: %v", params, p)
		}
	}
}

// The inbox counts neither mentions in messages that can no longer be read, nor the user's own actions.
func TestUnreadInbox(t *testing.T) {
	r := newRig(t, nil)
	r.must("ann", "room.create", `{"room":"r","kind":"public"}`)
	r.must("bob", "room.join", `{"room":"r"}`) // entry 1
	want := func(what string, unread int) {
		t.Helper()
		if got := r.must("bob", "inbox", `{}`); !strings.Contains(got, fmt.Sprintf(`"unread":%d,`, unread)) {
			t.Errorf("%s: %s, want %d unread", what, got, unread)
		}
	}
	post := func(body string) {
		t.Helper()
		if _, err := r.Post(context.Background(), as("ann"), PostInput{Room: "r", ContentType: "application/json", Body: []byte(body)}); err != nil {
			t.Fatal(err)
		}
	}
	mention := func(more string) {
		t.Helper()
		post(`{"data":{"text":"@bob"},"mentions":["bob"]` + more + `}`)
	}
	mention("")
	mention("")
	mention(`,"collapse_key":"k"`)
	mention(`,"collapse_key":"k"`)
	mention(`,"ttl":1`)
	want("mentioned", 4)
	post(`{"type":"delete","target":2,"data":{}}`)
	want("one deleted", 3)
	r.must("bob", "contacts.add", `{"user":"cat"}`)
	want("an own action", 3)
	r.log.Now += 1000
	r.must("cat", "contacts.add", `{"user":"bob"}`)
	want("one expired, and a request", 3)
	if got := r.must("bob", "read", `{"room":"inbox~bob","seq":2}`); !strings.Contains(got, `"unread":2`) {
		t.Errorf("after reading two: %s", got)
	}
	r.must("ann", "room.delete", `{"room":"r"}`)
	want("the room deleted", 2) // the request and the deletion
}
