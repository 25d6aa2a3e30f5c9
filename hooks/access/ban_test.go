package access_test

import (
	"errors"
	"testing"

	"github.com/madang-chat/madang/chat/chattest"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// later is a store whose log time is ahead of its newest entry.
type later struct {
	*chattest.Rooms
	by int64
}

func (l later) Now() int64 { return l.Rooms.Now() + l.by }

// A banned user may not read the room until the log time reaches the end of the ban, which BanEnds returns.
func TestBanEnds(t *testing.T) {
	rules, store := chattest.NewRules(t)
	a := rules.Access
	if end, err := a.BanEnds(chattest.As("carol"), chattest.Key("pub"), 0); end != 0 || err != nil {
		t.Errorf("nobody is banned: %d, %v", end, err)
	}
	for user, seconds := range map[string]int64{"carol": 60, "dave": 0} {
		c := &command.Moderate{Room: chattest.Key("pub"), By: command.Actor{User: "alice"}, Act: command.ActBan, User: user, Seconds: seconds}
		if r := store.Log.Apply(c); r.Outcome != command.Done {
			t.Fatalf("%+v", r)
		}
	}
	m, err := store.Member(chattest.Key("pub"), "carol")
	if err != nil || m.Banned == 0 {
		t.Fatalf("%+v, %v", m, err)
	}
	for user, want := range map[string]int64{"carol": m.Banned, "dave": 0, "bob": 0} {
		if end, err := a.BanEnds(chattest.As(user), chattest.Key("pub"), m.Banned-1); end != want || err != nil {
			t.Errorf("the ban of %s ends at %d, %v; want %d", user, end, err, want)
		}
		if end, err := a.BanEnds(chattest.As(user), chattest.Key("pub"), m.Banned); end != 0 || err != nil {
			t.Errorf("a ban of %s that has ended ends at %d, %v", user, end, err)
		}
		for _, by := range []int64{0, 50_000, 60_000} {
			may, err := access.Access{Rooms: later{store, by}}.MayRead(chattest.As(user), chattest.Key("pub"))
			if want := user == "bob" || user == "carol" && by == 60_000; may != want || err != nil {
				t.Errorf("%s reads %d ms later: %v, %v", user, by, may, err)
			}
		}
	}
	for _, k := range []storage.RoomKey{chattest.Key("none"), chattest.Key("inbox~carol"), chattest.Key("broadcast~")} {
		if end, err := a.BanEnds(chattest.As("carol"), k, 0); end != 0 || err != nil {
			t.Errorf("%v: %d, %v", k, end, err)
		}
	}
	if _, err := (access.Access{Rooms: chattest.MemberFails{Rooms: store}}).BanEnds(chattest.As("carol"), chattest.Key("pub"), 0); err == nil {
		t.Error("without members there is no error")
	}
	store.Err = errors.New("disk on fire")
	if _, err := a.BanEnds(chattest.As("carol"), chattest.Key("pub"), 0); err == nil {
		t.Error("without a store there is no error")
	}
}
