package calls

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// TestHome checks that one call has all that a first screen shows, and that rooms.list continues its rooms.
func TestHome(t *testing.T) {
	r := newRig(t, nil)
	r.log.Apply(&command.RaiseLevel{Level: since.Newest})
	for _, room := range []string{"a", "b", "c"} {
		r.must("ann", "room.create", fmt.Sprintf(`{"room":%q}`, room))
	}
	say := func(by, room string) {
		t.Helper()
		if _, err := r.Post(t.Context(), as(by), PostInput{Room: room, Body: []byte("hi")}); err != nil {
			t.Fatal(err)
		}
	}
	r.must("ann", "user.set", `{"user":"ann","name":"Ann"}`)
	r.must("ann", "room.invite", `{"room":"b","user":"bob"}`)
	say("ann", "a")
	say("ann", "c")
	say("bob", "b")
	say("bob", "dm~ann~bob")
	r.must("bob", "contacts.add", `{"user":"ann"}`)
	r.must("ann", "contacts.add", `{"user":"cat"}`) // not a request to ann

	var home struct {
		User     struct{ User, Name string }
		Rooms    []struct{ Room string }
		Requests []struct{ User, Status string }
		Inbox    struct{ Unread int }
		Unread   int
		Next     string
		More     bool
	}
	if err := json.Unmarshal([]byte(r.must("ann", "home", `{"limit":2}`)), &home); err != nil {
		t.Fatal(err)
	}
	rest := r.must("ann", "rooms.list", fmt.Sprintf(`{"sort":"newest","after":%q}`, home.Next))
	next := home.Next
	home.Next = ""
	if got, want := fmt.Sprintf("%+v", home), "{User:{User:ann Name:Ann} Rooms:[{Room:dm~ann~bob} {Room:b}] "+
		"Requests:[{User:bob Status:requested}] Inbox:{Unread:1} Unread:2 Next: More:true}"; got != want || next == "" {
		t.Errorf("got %s\nwant %s, with next", got, want)
	}
	var list struct{ Rooms []struct{ Room string } }
	if err := json.Unmarshal([]byte(rest), &list); err != nil {
		t.Fatal(err)
	}
	if d := cmp.Diff("[{c} {a}]", fmt.Sprint(list.Rooms)); d != "" {
		t.Error(d)
	}
	for _, who := range []string{"", "svc~bot:users"} {
		if _, bad := r.call(who, "home", `{}`); bad == nil || bad.Code != problem.GuestReadOnly && bad.Code != problem.Forbidden {
			t.Errorf("%q: %+v", who, bad)
		}
	}
}
