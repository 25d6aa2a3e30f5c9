package live

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/storage"
)

// TestValues checks that a room has the newest value of each user until it ends.
func TestValues(t *testing.T) {
	v := NewValues()
	typing := func(user string) Key { return Key{room, "typing", user} }
	v.Put(typing("bob"), Value{Payload: []byte("1"), Until: 100, Own: true})
	v.Put(typing("ann"), Value{Payload: []byte("2"), Until: 200})
	v.Put(typing("bob"), Value{Payload: []byte("3"), Until: 100, Own: true})
	if in := v.In(room, 50); len(in) != 2 || in[0].User != "ann" || string(in[1].Payload) != "3" {
		t.Errorf("%+v", in)
	}
	v.EachLocal(room, 50, func(k Key, _ Value) {
		if k.User != "bob" {
			t.Errorf("%s is a user of another node", k.User)
		}
	})
	if in := v.In(room, 100); len(in) != 1 {
		t.Errorf("at the end of one value there are %+v", in)
	}
	if ended := v.Expire(100); len(ended) != 1 || ended[0] != (Ended{typing("bob"), true}) {
		t.Errorf("%+v have ended", ended)
	}
	if late := 200 + lateEnd.Milliseconds(); len(v.Expire(late-1)) != 0 || len(v.Expire(late)) != 1 {
		t.Error("the value of another node does not end a little later")
	}
	v.Put(Key{room, "seat", "ann"}, Value{Payload: []byte("x"), Until: 300})
	if ended := v.Expire(300); len(ended) != 0 {
		t.Errorf("the end of %+v would be published", ended)
	}
	if len(v.rooms)+len(v.counts)+v.bytes != 0 {
		t.Errorf("values are left: %+v", v)
	}
}

// TestValuesAreBounded checks that a user keeps a limited number of values.
func TestValuesAreBounded(t *testing.T) {
	v := NewValues()
	for i := range PerUser + 1 {
		v.Put(Key{room, "seat", "ann"}, Value{Payload: []byte("x"), Until: 1})
		v.Put(Key{storage.RoomKey{NS: "chat", Room: string(rune('a' + i))}, "seat", "ann"}, Value{Payload: []byte("x"), Until: 1})
	}
	if n := v.counts[storage.UserKey{NS: "chat", User: "ann"}]; n != PerUser {
		t.Errorf("%d values are kept", n)
	}
}

// TestLeave checks that the values of an interrupted connection are returned once, after the grace period.
func TestLeave(t *testing.T) {
	v := NewValues()
	l := Leaving{User: storage.UserKey{NS: "chat", User: "ann"}, Keys: []Key{{room, "seat", "ann"}}}
	if v.Leave(l, 0, 0) {
		t.Error("without a grace period, the values must end at once")
	}
	if !v.Leave(l, 0, time.Second) {
		t.Fatal("the values are not taken")
	}
	due := (time.Second + leavingSlack).Milliseconds()
	if early, left := v.TakeDueLeaves(due-1), v.TakeDueLeaves(due); len(early) != 0 || len(left) != 1 || len(v.TakeDueLeaves(due)) != 0 {
		t.Errorf("%+v, then %+v", early, left)
	}
}
