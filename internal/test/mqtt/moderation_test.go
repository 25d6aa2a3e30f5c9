package mqtt

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestModeration checks bans, removals and freezes. They end live and stored subscriptions at once. Every route
// explains its refusals, and the connection stays open.
func TestModeration(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		owner := chat.Caller(t, n, as, "owner-"+as.String())
		chat.Call(t, owner, "room.create", `{"room":"`+room+`","kind":"private"}`)
		for _, u := range []string{"ann", "bob", "cat"} {
			chat.Call(t, owner, "room.invite", `{"room":"`+room+`","user":"`+u+`"}`)
		}
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String()})
		ann.Subscribe(chat.MsgFilter(room), "chat/me/error")
		stored := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true}
		bob := mqtttest.Dial(t, n.At(), stored)
		bob.Subscribe(chat.MsgFilter(room))
		bob.Disconnect()
		will := mqtttest.Message(chat.SendTopic(room), "the will of one who is banned", 1)
		cat := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "cat", ClientID: as.String(), Keep: true, Will: &will})

		refusal := func(what, code string) {
			t.Helper()
			ack := ann.Publish(mqtttest.Message(chat.SendTopic(room), "no", 1))
			if v5 := as.Version == mqtttest.V5; v5 && ack.ReasonCode < 0x80 {
				t.Errorf("%s: acknowledged with %#x", what, ack.ReasonCode)
			}
			pk := ann.Next()
			if e := string(pk.Payload); pk.TopicName != "chat/me/error" || !strings.Contains(e, `"code":"`+code+`"`) {
				t.Errorf("%s: %s %s", what, pk.TopicName, e)
			}
		}
		event := func(name string) {
			t.Helper()
			if e := chat.Parse(t, ann.Next()); e.Type != "system" || !strings.Contains(string(e.Data), `"event":"`+name+`"`) {
				t.Errorf("%s: %+v %s", name, e, e.Data)
			}
		}
		chat.Call(t, owner, "mod.mute", `{"room":"`+room+`","user":"ann","seconds":600}`)
		event("muted")
		refusal("muted", "muted")
		chat.Call(t, owner, "mod.unmute", `{"room":"`+room+`","user":"ann"}`)
		event("unmuted")
		chat.Call(t, owner, "mod.slow", `{"room":"`+room+`","seconds":600}`)
		event("slow")
		ann.Say(room, "one")
		chat.Collect(t, ann, room, chat.HeadSeq(t, n, room), 1)
		refusal("slow mode", "slow_mode")
		chat.Call(t, owner, "mod.freeze", `{"room":"`+room+`"}`)
		event("frozen")
		refusal("frozen", "room_frozen")
		chat.Call(t, owner, "mod.unfreeze", `{"room":"`+room+`"}`)
		event("unfrozen")

		before := chat.HeadSeq(t, n, room)
		for _, u := range []string{"ann", "bob", "cat"} {
			chat.Call(t, owner, "mod.ban", `{"room":"`+room+`","user":"`+u+`"}`)
		}
		cat.Cut() // its will is due
		owner.Say(room, "not for the banned")
		refusal("banned", "banned")
		back := mqtttest.Dial(t, n.At(), stored)
		if !back.Connack.SessionPresent {
			t.Error("the stored session is gone")
		}
		owner.Say(room, "nor this")
		chat.ExpectNothing(t, back)
		chat.ExpectNothing(t, ann)
		if got := chat.HeadSeq(t, n, room); got != before+5 { // three bans, two messages
			t.Errorf("%d entries were appended", got-before)
		}
		if r := chat.TryCall(t, chat.Caller(t, n, as, "bob"), "history", `{"room":"`+room+`"}`); r.Error.Code != "banned" {
			t.Errorf("history: %+v", r)
		}

		// A user whose access returns gets the messages from then on.
		chat.Call(t, owner, "mod.unban", `{"room":"`+room+`","user":"ann"}`)
		chat.Call(t, owner, "room.invite", `{"room":"`+room+`","user":"ann"}`)
		event("invited")
		owner.Say(room, "welcome back")
		if e := chat.Parse(t, ann.Next()); e.Text() != "welcome back" {
			t.Errorf("%+v", e)
		}
		if !ann.Alive() || !back.Alive() {
			t.Error("a connection ended")
		}
	})
}

// TestDeletedMessages deletes a message. Connected readers are notified, and later readers get a stub.
func TestDeletedMessages(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String()})
		ann.Say(room, "a secret")
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: as.String()})
		reader.Subscribe("$since/0/" + chat.MsgFilter(room))
		chat.Collect(t, reader, room, 1, 1)
		ann.Publish(mqtttest.Message("chat/rooms/"+room+"/send/delete", `{"target":1,"data":{}}`, 1))
		if pk := reader.Next(); !strings.Contains(string(pk.Payload), `"type":"delete"`) || !strings.Contains(string(pk.Payload), `"target":1`) {
			t.Errorf("told %s", pk.Payload)
		}
		reader.Subscribe("$since/0/" + chat.MsgFilter(room))
		pk := reader.Next()
		if s := string(pk.Payload); strings.Contains(s, "secret") || !strings.Contains(s, `"deleted":true`) || !strings.Contains(s, `"seq":1`) {
			t.Errorf("later: %s", s)
		}
	})
}

// TestDirectRoom checks that users/{user}/send creates the direct room for both users.
func TestDirectRoom(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		a, b := "a-"+as.String(), "b-"+as.String()
		bob := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: b, ClientID: "1"})
		bob.Subscribe("chat/rooms/+/msg/#")
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: a, ClientID: "1"})
		ann.Subscribe("chat/rooms/+/msg/#")
		ann.Publish(mqtttest.Message("chat/users/"+b+"/send", "hello", 1))
		room := "dm~" + a + "~" + b
		for _, c := range []*mqtttest.Client{ann, bob} {
			if e := chat.Parse(t, c.Next()); e.Room != room || e.Seq != 1 || e.Text() != "hello" || e.From.Role != "member" {
				t.Errorf("%+v", e)
			}
		}
		bob.Publish(mqtttest.Message("chat/users/"+a+"/send/note", "and you", 1))
		if e := chat.Parse(t, ann.Next()); e.Room != room || e.Seq != 2 || e.Type != "note" {
			t.Errorf("%+v", e)
		}
		eve := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "eve", ClientID: "1"})
		for _, topic := range []string{chat.SendTopic(room), "chat/rooms/dm~" + b + "~x/send"} {
			if ack := eve.Publish(mqtttest.Message(topic, "psst", 1)); as.Version == mqtttest.V5 && ack.ReasonCode < 0x80 {
				t.Errorf("%s: %#x", topic, ack.ReasonCode)
			}
		}
		if got := chat.HeadSeq(t, n, room); got != 2 {
			t.Errorf("head %d", got)
		}
	})
}

// entriesOf returns the entries of a room from a seq on.
func entriesOf(t testing.TB, n *testcluster.Node, room string, from uint64) (out []chat.Entry) {
	t.Helper()
	es, err := n.Store().View(storage.RoomKey{NS: "chat", Room: room}).Page(from, 1<<60, 1<<20, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range es {
		var x chat.Entry
		if err := json.Unmarshal(e.JSON, &x); err != nil {
			t.Fatal(err)
		}
		out = append(out, x)
	}
	return out
}

// TestLiveWillOfABannedUser checks that a live will is not sent if its user was banned after the CONNECT.
func TestLiveWillOfABannedUser(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		owner := chat.Caller(t, n, as, "owner-"+as.String())
		chat.Call(t, owner, "room.create", `{"room":"`+room+`","kind":"public"}`)
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: as.String()})
		reader.Subscribe("chat/rooms/" + room + "/live/#")
		for _, u := range []string{"bob", "cat"} {
			will := mqtttest.Message("chat/rooms/"+room+"/live/note/"+u, "the last word of "+u, 1)
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: u, ClientID: as.String(), Will: &will})
			if u == "bob" {
				chat.Call(t, owner, "mod.ban", `{"room":"`+room+`","user":"bob"}`)
			}
			c.Cut()
			if u == "cat" {
				if pk := reader.Next(); string(pk.Payload) != "the last word of cat" {
					t.Errorf("%s", pk.Payload)
				}
			}
		}
		chat.ExpectNothing(t, reader)
	})
}
