package access_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/chattest"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func TestMayRead(t *testing.T) {
	rules, store := chattest.NewRules(t)
	for _, c := range []struct {
		room   string
		may    string // users of the list below who may read it
		joined string
	}{
		{"pub", "alice bob carol admin auditor guest~0 guest~1", "alice"},
		{"open", "alice bob carol admin auditor guest~0 guest~1", "alice"},
		{"shut", "alice bob carol admin auditor", "alice"},
		{"priv", "alice bob", "alice bob"}, // admins and auditors read it by $all/ and HTTP, which is audited
		{"dm~alice~bob", "alice bob", "alice bob"},
		{"fpub", "alice bob carol admin auditor guest~0 guest~1", "alice"},
		{"none", "", ""},
		{"inbox~alice", "alice", ""},
		{"inbox~guest~1", "", ""},
		{"broadcast~", "alice bob carol admin auditor", ""},
	} {
		for _, who := range []string{"alice", "bob", "carol", "admin", "auditor", "guest~0", "guest~1"} {
			id := chattest.As(strings.TrimSuffix(who, "guest~0"))
			may, err := rules.Access.MayRead(id, chattest.Key(c.room))
			if want := slices.Contains(strings.Fields(c.may), who); err != nil || may != want {
				t.Errorf("%s reads %s: %v %v, want %v", who, c.room, may, err, want)
			}
			joined, err := rules.Access.Joined(id, chattest.Key(c.room))
			if want := slices.Contains(strings.Fields(c.joined), who); err != nil || joined != want {
				t.Errorf("%s is in %s: %v %v, want %v", who, c.room, joined, err, want)
			}
		}
	}
	for scopes, want := range map[auth.Scope]bool{auth.ScopeSendAs | auth.ScopeRooms: false, auth.ScopeRead: true, auth.ScopeAdmin: true} {
		key1 := auth.Identity{Namespace: "chat", User: "svc~x", Service: true, Scopes: scopes}
		for _, room := range []string{"pub", "broadcast~"} {
			if may, err := rules.Access.MayRead(key1, chattest.Key(room)); err != nil || may != want {
				t.Errorf("a key with %v reads %s: %v %v, want %v", scopes, room, may, err, want)
			}
		}
		f, err := topic.ParseFilter("chat/broadcast/#")
		if err != nil {
			t.Fatal(err)
		}
		if p := rules.Access.Grant(key1, f); (p == nil) != want {
			t.Errorf("a key with %v is granted broadcasts: %v, want %v", scopes, p, want)
		}
	}
	store.Err = errors.New("disk on fire")
	if may, err := rules.Access.MayRead(chattest.As("alice"), chattest.Key("pub")); may || err == nil {
		t.Errorf("without a store: %v %v", may, err)
	}
	if may, err := (access.Access{Rooms: chattest.MemberFails{Rooms: store}}).Joined(chattest.As("alice"), chattest.Key("pub")); may || err == nil {
		t.Errorf("without members: %v %v", may, err)
	}
}

func TestGrant(t *testing.T) {
	rules, store := chattest.NewRules(t)
	for _, c := range []struct {
		token, filter string
		code          problem.Code // "" = granted
	}{
		{"alice", "chat/rooms/pub/#", ""},
		{"alice", "chat/rooms/none/msg/+", ""}, // the room may be created later
		{"carol", "chat/rooms/priv/#", ""},     // delivers nothing until carol joins
		{"carol", "chat/rooms/dm~alice~bob/#", problem.Forbidden},
		{"bob", "chat/rooms/dm~alice~bob/#", ""},
		{"alice", "chat/rooms/+/msg/#", ""},
		{"alice", "chat/#", ""},
		{"alice", "#", ""},
		{"alice", "chat/me/#", ""},
		{"alice", "chat/users/alice/inbox", ""},
		{"alice", "chat/users/bob/inbox", problem.Forbidden},
		{"alice", "chat/broadcast/#", ""},
		{"alice", "chat/rooms/pub/send", problem.Forbidden},
		{"alice", "other/rooms/pub/#", problem.Forbidden},
		{"other/alice", "chat/rooms/pub/#", problem.Forbidden},
		{"other/alice", "other/rooms/pub/#", ""},
		{"alice", "$all/#", problem.Forbidden},
		{"admin", "$all/#", ""},
		{"auditor", "$all/chat/rooms/priv/#", ""},
		{"alice", "$SYS/#", problem.Forbidden},
		{"auditor", "$SYS/#", problem.Forbidden},
		{"admin", "$SYS/#", ""},
		{"other/admin", "$SYS/#", problem.Forbidden},
		{"alice", "sensors/#", problem.Forbidden}, // another namespace, like any first level
		{"alice", "sensors/kitchen", problem.Unsupported},
		{"alice", "$last/10/chat/rooms/pub/#", ""},

		{"", "chat/rooms/pub/#", ""},
		{"", "chat/rooms/open/msg/text", ""},
		{"", "+/rooms/pub/#", ""},
		{"", "chat/me/error", ""},
		{"", "chat/me/#", ""},
		{"", "chat/#", ""}, // delivers only topics under me: a guest has joined no room
		{"", "chat/rooms/+/#", problem.Forbidden},
		{"", "chat/rooms/none/#", problem.Forbidden},
		{"", "chat/rooms/shut/#", problem.Forbidden},
		{"guest~1", "chat/rooms/priv/#", problem.Forbidden},
		{"guest~1", "chat/rooms/open/#", ""},
		{"guest~1", "chat/rooms/dm~alice~bob/#", problem.Forbidden},
		{"guest~1", "chat/rooms/open/receipts", problem.Forbidden},
		{"guest~1", "chat/users/guest~1/inbox", problem.Forbidden},
		{"guest~1", "chat/broadcast/#", problem.Forbidden},
		{"guest~1", "$all/#", problem.Forbidden},
		{"guest~1", "$SYS/#", problem.Forbidden},
		{"guest~1", "$since/0/chat/rooms/pub/#", ""},
	} {
		f, bad := topic.ParseFilter(c.filter)
		if bad != nil {
			t.Fatalf("%s: %v", c.filter, bad)
		}
		got := problem.Code("")
		if p := rules.Access.Grant(chattest.As(c.token), f); p != nil {
			got = p.Code
		}
		if got != c.code {
			t.Errorf("%q subscribes to %s: %q, want %q", c.token, c.filter, got, c.code)
		}
	}
	store.Err = errors.New("disk on fire")
	f, bad := topic.ParseFilter("chat/rooms/pub/#")
	if bad != nil {
		t.Fatal(bad)
	}
	if p := rules.Access.Grant(chattest.As(""), f); p == nil || p.Code != problem.Internal {
		t.Errorf("without a store: %v", p)
	}
	if p := rules.Access.Grant(chattest.As("alice"), f); p != nil {
		t.Errorf("a user's grant needs no store: %v", p)
	}
}

// Calls and subscriptions get the same verdict. A subscription delivers only with Allowed.
func TestReadGivesTheReason(t *testing.T) {
	rules, store := chattest.NewRules(t)
	for _, user := range []string{"dave", "admin"} {
		ban := &command.Moderate{Room: chattest.Key("open"), By: command.Actor{User: "alice"}, Act: command.ActBan, User: user}
		if r := store.Log.Apply(ban); r.Outcome != command.Done {
			t.Fatalf("%+v", r)
		}
	}
	for _, c := range []struct {
		who, room string
		verdict   access.Verdict
		role      storage.Role
	}{
		{"alice", "pub", access.Allowed, command.RoleOwner},
		{"carol", "pub", access.Allowed, ""},
		{"guest~1", "pub", access.Allowed, command.RoleGuest},
		{"guest~1", "shut", access.ClosedToGuests, ""},
		{"guest~1", "priv", access.ClosedToGuests, ""},
		{"bob", "priv", access.Allowed, command.RoleMember},
		{"carol", "priv", access.NotMember, ""},
		{"admin", "priv", access.Audited, ""},
		{"auditor", "dm~alice~bob", access.Audited, ""},
		{"dave", "open", access.Banned, ""},
		{"admin", "open", access.Allowed, ""},
		{"admin", "none", access.NoRoom, ""},
		{"alice", "inbox~alice", access.Allowed, ""},
		{"admin", "inbox~alice", access.NoRoom, ""},
		{"guest~1", "broadcast~", access.NoRoom, ""},
	} {
		id, k := chattest.As(c.who), chattest.Key(c.room)
		if r, err := rules.Access.Read(id, k); err != nil || r.Verdict != c.verdict || r.Role != c.role {
			t.Errorf("%s reads %s: %+v, %v; want verdict %d and role %q", c.who, c.room, r, err, c.verdict, c.role)
		}
		if may, err := rules.Access.MayRead(id, k); err != nil || may != (c.verdict == access.Allowed) {
			t.Errorf("%s subscribes to %s: %v, %v", c.who, c.room, may, err)
		}
	}
}

// MayRead is on the path of delivery. It allocates nothing, and in a public room without bans it reads no member.
func TestMayReadIsCheap(t *testing.T) {
	_, store := chattest.NewRules(t)
	for room, access := range map[string]access.Access{"pub": {Rooms: chattest.MemberFails{Rooms: store}}, "priv": {Rooms: store}} {
		id, k := chattest.As("bob"), chattest.Key(room)
		allocs := testing.AllocsPerRun(100, func() {
			if may, err := access.MayRead(id, k); !may || err != nil {
				t.Fatalf("bob reads %s: %v, %v", room, may, err)
			}
		})
		if allocs != 0 {
			t.Errorf("MayRead allocates %v times in %s", allocs, room)
		}
	}
}
