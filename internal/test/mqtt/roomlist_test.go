package mqtt

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// listedRoom returns a room as the call rooms.list has it, "" if the list does not have the room.
func listedRoom(t testing.TB, caller *mqtttest.Client, room string) string {
	t.Helper()
	var list struct{ Rooms []json.RawMessage }
	if err := json.Unmarshal(chat.Call(t, caller, "rooms.list", "{}"), &list); err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(list.Rooms, func(r json.RawMessage) bool { return strings.HasPrefix(string(r), `{"room":"`+room+`",`) })
	if i < 0 {
		return ""
	}
	return string(list.Rooms[i])
}

// TestMeRooms changes the list of rooms of a user in each way. All devices of the user get the changed room on me/rooms, as
// the list has it, and no other user does.
func TestMeRooms(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for i, as := range mqtttest.Flavours {
			sim.Step(t, as.String(), func(t *testing.T) {
				room, ann, bob, eve := "club-"+as.String(), "ann-"+as.String(), "bob-"+as.String(), "eve-"+as.String()
				owner := chat.Caller(t, nodes[i%len(nodes)], as, "owner-"+as.String())
				caller := chat.Caller(t, nodes[0], as, ann)
				var devices []*mqtttest.Client
				for d, n := range append(nodes, nodes[0]) {
					c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: ann, ClientID: fmt.Sprint("device", d)})
					c.Subscribe([]string{"chat/me/rooms", "chat/me/#"}[d%2])
					devices = append(devices, c)
				}
				other := mqtttest.Dial(t, nodes[0].At(), mqtttest.Options{Flavour: as, User: eve, ClientID: "e"})
				other.Subscribe("chat/me/rooms")

				expect := func(what, room string, parts ...string) {
					t.Helper()
					for d, c := range devices {
						pk := c.Next()
						for pk.TopicName == "chat/me/read" {
							pk = c.Next()
						}
						if pk.TopicName != "chat/me/rooms" || !strings.HasPrefix(string(pk.Payload), `{"room":"`+room+`",`) {
							t.Fatalf("%s: device %d got %s %s", what, d, pk.TopicName, pk.Payload)
						}
						for _, part := range parts {
							if !strings.Contains(string(pk.Payload), part) {
								t.Errorf("%s: device %d got %s without %s", what, d, pk.Payload, part)
							}
						}
						if removed := strings.Contains(string(pk.Payload), `"removed":true`); d == 0 {
							if row := listedRoom(t, caller, room); row != string(pk.Payload) && !(removed && row == "") {
								t.Errorf("%s: got %s, and the list has %s", what, pk.Payload, row)
							}
						}
					}
				}
				of := func(method, more string) {
					t.Helper()
					chat.Call(t, owner, method, fmt.Sprintf(`{"room":%q%s}`, room, more))
				}
				user := fmt.Sprintf(`,"user":%q`, ann)

				of("room.create", `,"kind":"public"`)
				chat.Call(t, caller, "room.join", fmt.Sprintf(`{"room":%q}`, room))
				expect("joined", room, `"role":"member"`, `"unread":0`)
				of("room.set", `,"name":"The Club","attributes":{"topic":"chess"}`)
				expect("new name", room, `"name":"The Club"`, `"attributes":{"topic":"chess"}`)
				of("mod.role", user+`,"role":"operator"`)
				expect("new role", room, `"role":"operator"`)
				owner.Say(room, "hello") // comes on head
				chat.Call(t, caller, "read", fmt.Sprintf(`{"room":%q,"seq":3}`, room))
				expect("read mark", room, `"read":3`, `"unread":0`, `"text":"hello"`)
				chat.Call(t, caller, "room.leave", fmt.Sprintf(`{"room":%q}`, room))
				expect("left", room, `"removed":true`)
				of("room.set", `,"name":"Without Ann"`)
				of("room.invite", user)
				expect("invited", room, `"name":"Without Ann"`)
				of("mod.kick", user)
				expect("removed", room, `"removed":true`)
				of("room.invite", user)
				expect("invited again", room, `"role":"member"`)
				of("mod.ban", user)
				expect("banned", room, `"removed":true`)
				of("mod.unban", user)
				of("room.invite", user)
				expect("invited after the ban", room, `"role":"member"`)
				of("room.delete", "")
				expect("deleted", room, `"removed":true`)

				writer := chat.Caller(t, nodes[len(nodes)-1], as, bob)
				writer.Publish(mqtttest.Message("chat/users/"+ann+"/send", "psst", 1))
				expect("direct room", "dm~"+ann+"~"+bob, `"kind":"direct"`, `"unread":1`)

				chat.Call(t, writer, "user.set", fmt.Sprintf(`{"user":%q,"name":"Bob"}`, bob))
				expect("new name of the other user", "dm~"+ann+"~"+bob, `"peer":{"user":"`+bob+`","name":"Bob"`)
				admin := chat.Caller(t, nodes[0], as, "admin")
				chat.Call(t, admin, "mod.ban", fmt.Sprintf(`{"room":"dm~%s~%s"%s}`, ann, bob, user))
				expect("banned from the direct room", "dm~"+ann+"~"+bob, `"removed":true`)
				chat.Call(t, admin, "mod.unban", fmt.Sprintf(`{"room":"dm~%s~%s"%s}`, ann, bob, user))
				expect("returned to the direct room", "dm~"+ann+"~"+bob, `"unread":1`)

				chat.ExpectNothing(t, other)
			})
		}
	})
}

// TestMeRoomsWithoutAGap checks how a client reconnects: it subscribes to me/rooms, then reads its list. Whatever
// changes meanwhile is in the list or comes afterwards.
func TestMeRoomsWithoutAGap(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		owner := chat.Caller(t, n, as, "owner")
		chat.Call(t, owner, "room.create", `{"room":"r","kind":"public"}`)
		chat.Call(t, owner, "room.invite", `{"room":"r","user":"ann"}`)
		const names = 200
		renamed := make(chan struct{})
		go func() {
			defer close(renamed)
			for i := 1; i <= names; i++ {
				if _, err := owner.Send(mqtttest.Message("chat/me/rpc/room.set", fmt.Sprintf(`{"params":{"room":"r","name":"name %03d"}}`, i), 1)); err != nil {
					t.Error(err)
					return
				}
				owner.Next() // the answer
			}
		}()
		var phones []*mqtttest.Client
		var newest []string
		for i := range 20 {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: fmt.Sprint(i)})
			c.Subscribe("chat/me/rooms", "chat/me/reply")
			c.Publish(mqtttest.Message("chat/me/rpc/rooms.list", `{}`, 1))
			phones, newest = append(phones, c), append(newest, "")
		}
		<-renamed
		for i, c := range phones {
			for !strings.Contains(newest[i], fmt.Sprintf("name %03d", names)) {
				newest[i] = string(c.Next().Payload)
			}
		}
	})
}
