package mqtt

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// overseer connects an admin and subscribes it to the filters.
func overseer(t *testing.T, n *testcluster.Node, as mqtttest.Flavour, keep bool, filters ...string) *mqtttest.Client {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "admin", ClientID: "eye", Keep: keep})
	c.Subscribe(filters...)
	return c
}

// TestEveryRoom checks that $all/ shows rooms that the reader has not joined: existing, new, private and direct ones.
func TestEveryRoom(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			ann := chat.Caller(t, n, as, "ann")
			chat.Call(t, ann, "room.create", `{"room":"old","kind":"private"}`)
			ann.Say("old", "before")
			admin := overseer(t, n, as, false, "$all/chat/rooms/+/msg/text")
			ann.Say("old", "1")
			chat.Call(t, ann, "room.create", `{"room":"new","kind":"private"}`)
			ann.Say("new", "2")
			ann.Publish(mqtttest.Message("chat/users/bob/send", "3", 1))
			var got []string
			for range 3 {
				pk := admin.Next()
				if pk.FixedHeader.Qos != 1 {
					t.Errorf("%s at QoS %d", pk.TopicName, pk.FixedHeader.Qos)
				}
				e := chat.Parse(t, pk)
				got = append(got, e.Room+" "+e.Text())
			}
			slices.Sort(got)
			if want := []string{"dm~ann~bob 3", "new 2", "old 1"}; !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			admin.Unsubscribe("$all/chat/rooms/+/msg/text")
			ann.Say("old", "4")
			chat.ExpectNothing(t, admin)
			// A $all/ filter that names its room, beside a filter without access.
			admin.Subscribe(chat.MsgFilter("old"), "$all/"+chat.MsgFilter("old"))
			ann.Say("old", "5")
			if e := chat.Parse(t, admin.Next()); e.Text() != "5" {
				t.Errorf("got %+v", e)
			}
			admin.Unsubscribe("$all/" + chat.MsgFilter("old"))
			ann.Say("old", "6")
			chat.ExpectNothing(t, admin)
		})
	}
}

// TestEveryRoomAfterReturn checks that a stored session with $all/ at QoS 0 gets the messages committed after its
// return, and the values of the rooms.
func TestEveryRoomAfterReturn(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{})
			ann := chat.Caller(t, n, as, "ann")
			chat.Call(t, ann, "room.create", `{"room":"old","kind":"private"}`)
			away := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "admin", ClientID: "eye", Keep: true})
			away.SubscribeAs(nil, filter{Filter: "$all/chat/rooms/+/msg/text"}, filter{Filter: "$all/chat/rooms/+/live/#"})
			away.Disconnect()
			ann.Say("old", "missed")
			n.Restart()
			ann = chat.Caller(t, n, as, "ann")
			admin := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "admin", ClientID: "eye", Keep: true})
			said := 0
			sim.Eventually(t, "the rooms are read", func() bool { // the rooms are looked up after the CONNACK
				ann.Say("old", "now")
				said++
				return admin.Waiting() > 0
			})
			first := chat.Parse(t, admin.Next())
			if first.Text() != "now" {
				t.Errorf("got %+v first", first)
			}
			for last := first.Seq; last < uint64(said)+1; last++ {
				if e := chat.Parse(t, admin.Next()); e.Seq != last+1 {
					t.Errorf("%d after %d", e.Seq, last)
				}
			}
			ann.Publish(mqtttest.Message("chat/rooms/old/live/typing/ann", "x", 0))
			if pk := admin.Next(); pk.TopicName != "chat/rooms/old/live/typing/ann" {
				t.Errorf("got %s", pk.TopicName)
			}
		})
	}
}

// TestEveryRoomNeedsTheRole checks that $all/ needs the role of an admin or auditor, and ends with it.
func TestEveryRoomNeedsTheRole(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		hash, err := auth.HashPassword([]byte("x"))
		if err != nil {
			t.Fatal(err)
		}
		file := filepath.Join(dir, "users")
		if err := os.WriteFile(file, []byte("ann:"+hash+"\nadmin:"+hash+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		n := testcluster.Start(t, testcluster.Options{Prod: true, Set: []string{"auth.users_file=" + file, "auth.auditors=admin"}})
		for _, as := range mqtttest.Flavours {
			ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String()})
			for _, f := range []string{"$all/#", "$all/chat/rooms/r/#"} {
				code := ann.SubscribeAs(nil, mqtttest.Filter{Filter: f}).ReasonCodes[0]
				if code < 0x80 {
					t.Errorf("%v: %s is granted to a user: %#x", as, f, code)
				}
			}
			auditor := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "admin", ClientID: as.String()})
			if code := auditor.SubscribeAs(nil, mqtttest.Filter{Filter: "$all/#", Qos: 1}).ReasonCodes[0]; code != 1 {
				t.Errorf("%v: $all/# is answered %#x to an auditor", as, code)
			}
		}
	})
}

// TestEveryRoomEndsWithARenewedToken checks that $all/ stops when the connection gets a token without the role.
func TestEveryRoomEndsWithARenewedToken(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		token := func(roles ...string) string {
			claims := jwt.MapClaims{"sub": "eve", "exp": time.Now().Add(time.Hour).Unix(), "roles": append(roles, "reader")}
			return issued(t, claims)
		}
		n := testcluster.Start(t, testcluster.Options{Set: []string{issuerKey(t)}})
		as := mqtttest.Flavour{Version: mqtttest.V5}
		ann := chat.Caller(t, n, as, "ann")
		chat.Call(t, ann, "room.create", `{"room":"secret","kind":"private"}`)
		eve := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "eve", Password: token("auditor"), ClientID: "eye"})
		eve.Subscribe("chat/me/reply", "$all/chat/rooms/+/msg/text")
		ann.Say("secret", "1")
		if e := chat.Parse(t, eve.Next()); e.Text() != "1" {
			t.Fatalf("got %+v", e)
		}
		chat.Call(t, eve, "auth.renew", `{"token":"`+token()+`"}`)
		ann.Say("secret", "2")
		chat.ExpectNothing(t, eve)
	})
}
