package calls

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	putOrder = "PUT /rooms/order"
	order    = `{"name":"Red bike","attributes":{"price":120},
		"members":[{"user":"bea","name":"Bea","picture":"https://shop.example/bea.png"},{"user":"sam"}]}`
	hello = `{"data":{"text":"hello"}}`
)

// shop is a node with the keys of a backend.
type shop struct {
	caller          // the key with the scopes rooms, users, send_as and read
	roomsKey caller // a key with the scope rooms alone
	admin    caller
	bea, sam caller
}

func shopOptions(t *testing.T, set ...string) (o testcluster.Options, key, roomsKey string) {
	key, line, _ := auth.NewServiceKey("shop", "chat", auth.ScopeRooms|auth.ScopeUsers|auth.ScopeSendAs|auth.ScopeRead)
	roomsKey, otherLine, _ := auth.NewServiceKey("rooms", "chat", auth.ScopeRooms)
	o.Set = append(set, "auth.service_keys_file="+writeFile(t, []byte(line+"\n"+otherLine)))
	return o, key, roomsKey
}

// asShop runs f on a node in which the backend has put the room order, with the members bea and sam.
func asShop(t *testing.T, f func(t *testing.T, s shop), set ...string) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, key, roomsKey := shopOptions(t, set...)
		c := caller{t, testcluster.Start(t, o), key}
		c.expect(putOrder, order, `"created":true`, `"changed":true`, `"managed":true`, `"kind":"private"`, `"members":2`)
		f(t, shop{c, c.with(roomsKey), c.as("admin"), c.as("bea"), c.as("sam")})
	})
}

func TestSamePutChangesNothing(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		before := s.sam.expect("GET /rooms", "", `"managed":true`, `"name":"Red bike"`, `"price":120`,
			`"peer":{"user":"bea","name":"Bea","avatar":"https://shop.example/bea.png"}`)
		changes := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "sam"})
		changes.Subscribe("chat/me/rooms")
		for _, body := range []string{order, `{}`, `{"members":[{"user":"sam"},{"user":"bea"}]}`} {
			s.expect(putOrder, body, `"created":false`, `"changed":false`, `"head":0`, `"price":120`, `"members":2`)
		}
		s.sam.expect("GET /rooms", "", before)
		s.expect(putOrder, `{"attributes":{"paid":true}}`, `"changed":true`, `"paid":true,"price":120`, `"head":0`)
		expectText(t, string(changes.Next().Payload), `"paid":true`)
		s.expect(putOrder, `{"members":[{"user":"bea","name":"Bea Kim"},{"user":"sam"}]}`, `"changed":true`, `"head":0`)
		expectText(t, string(changes.Next().Payload), `"name":"Bea Kim","avatar":"https://shop.example/bea.png"`)
	})
}

func TestManagedRoomFollowsItsList(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		s.admin.expect("PATCH /namespace", `{"accept_invitations":true}`)
		s.bea.expect("POST /rooms/order/messages", hello)
		sam := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "sam"})
		sam.Subscribe("chat/rooms/order/msg/text")
		s.expect(putOrder, `{"members":[{"user":"bea"},{"user":"kim"}]}`, `"members":2`)
		s.sam.expect("GET /rooms/order/messages", "", code("not_member"))
		s.as("kim").expect("GET /rooms/order/messages", "", "hello")
		s.bea.expect("GET /rooms", "", `"peer":{"user":"kim"}`)
		s.bea.expect("POST /rooms/order/messages", hello)
		chat.ExpectNothing(t, sam)

		s.expect("POST /rooms/order/invite", `{"user":"lou"}`, "!pending")
		s.bea.expect("GET /rooms", "", `"members":3`, "!peer")
		s.admin.expect("POST /rooms/order/ban", `{"user":"kim"}`)
		s.bea.expect("GET /rooms", "", `"peer":{"user":"lou"}`)
		s.expect(putOrder, `{"members":[{"user":"bea"},{"user":"kim"}]}`, `"members":1`, `"banned":["kim"]`)
		s.as("kim").expect("GET /rooms/order/messages", "", code("banned"))
		s.expect(putOrder, `{"members":[]}`, `"members":0`)
	})
}

func TestMembersCannotGovernAManagedRoom(t *testing.T) {
	asShop(t, func(_ *testing.T, s shop) {
		s.admin.expect("PATCH /namespace", `{"invite":"members"}`)
		s.admin.expect("PATCH /rooms/order", `{"notify":"all"}`)
		for _, call := range [][2]string{
			{putOrder, `{"name":"Mine"}`},
			{"PATCH /rooms/order", `{"attributes":{"price":1}}`},
			{"PATCH /rooms/order", `{"before_send":"off"}`},
			{"DELETE /rooms/order", ""},
			{"POST /rooms/order/invite", `{"user":"eve"}`},
			{"POST /rooms/order/kick", `{"user":"sam"}`},
			{"POST /rooms/order/leave", ""},
			{"POST /rooms/order/role", `{"user":"bea","role":"owner"}`},
			{"POST /rooms/order/announce", `{"text":"Paid"}`},
			{"PUT /rooms/order/state/paid", `{"data":true}`},
			{"GET /rooms/order/export", ""},
		} {
			s.bea.expect(call[0], call[1], code("forbidden"))
		}
		s.as("eve").expect("POST /rooms/order/join", "", code("forbidden"))
		s.expect("PATCH /rooms/order", `{"kind":"public"}`, code("conflict"))
		s.expect("POST /rooms/order/role", `{"user":"bea","role":"owner"}`, code("conflict"))

		s.sam.expect("POST /rooms/order/messages", hello)
		s.bea.expect("POST /rooms/order/messages/1/report", `{"reason":"spam"}`)
		s.bea.expect("PUT /rooms/order/push", `{"notify":"none"}`)
		s.bea.expect("PATCH /me/rooms/order", `{"hidden":true}`, `"hidden":true`)
		s.expect("POST /rooms/order/messages", `{"type":"paid","data":{"text":"Paid"}}`)
		s.bea.expect("GET /rooms", "", `"room":"order"`, `"user":"svc~shop"`, `!"hidden"`)
	})
}

func TestKeysActInManagedRoomsByTheirScopes(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		key := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "-", Password: s.token})
		key.Subscribe("chat/rooms/order/msg/#")
		s.bea.expect("POST /rooms/order/messages", hello)
		expectText(t, string(key.Next().Payload), "hello")
		s.expect("PUT /rooms/order/state/paid", `{"data":true}`)
		s.expect("POST /rooms/order/freeze", "{}", code("forbidden"), "moderate")
		s.roomsKey.expect("GET /rooms/order/messages", "", code("forbidden"), "read")
		s.roomsKey.expect("POST /rooms/order/messages", hello, code("forbidden"), "send_as")
		s.roomsKey.expect(putOrder, `{"members":[{"user":"bea"},{"user":"sam"}]}`, `"changed":false`, "!hello")

		s.bea.expect("POST /rooms", `{"room":"own"}`)
		s.expect("POST /rooms/own/messages", hello, code("not_member"))
	})
}

func TestWrongPutNamesItsFieldAndChangesNothing(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		s.bea.expect("POST /rooms", `{"room":"own"}`)
		s.admin.expect("DELETE /users/gone?mode=anonymise", "")
		with := func(member string) string {
			return `{"name":"New","members":[{"user":"kim","name":"Kim"},` + member + `]}`
		}
		many := strings.Repeat(`{"user":"x"},`, 99) + `{"user":"x"}`
		s.expect("PUT /rooms/own", with(`{"user":"sam"}`), code("conflict"), "is not managed")
		s.expect("PUT /rooms/dm~bea~sam", "{}", code("bad_payload"), "room: ")
		s.expect(putOrder, with(`{"user":"a b"}`), code("bad_payload"), "members[1].user")
		s.expect(putOrder, with(`{"user":"kim"}`), code("bad_payload"), "members[1].user", "twice")
		s.expect(putOrder, with(many), code("bad_payload"), "members must have at most 100")
		s.expect(putOrder, with(`{"user":"gone"}`), code("not_found"), "Members: ", "gone", "was deleted")
		s.expect(putOrder, `{"attributes":{"a":"`+strings.Repeat("x", 5000)+`"},"members":[{"user":"kim","name":"Kim"}]}`,
			code("limit"), "attributes")
		s.roomsKey.expect(putOrder, with(`{"user":"sam"}`), code("forbidden"), "members[0]", "scope users")

		s.expect("GET /users/kim", "", code("not_found"))
		s.sam.expect("GET /rooms", "", `"name":"Red bike"`, `"head":0`, `"peer":{"user":"bea"`, `!"own"`)
		s.bea.expect("GET /rooms/own", "", `"role":"owner"`, "!managed")
	})
}

func TestBlockStopsAManagedRoomOfTwo(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		bea := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "bea"})
		bea.Subscribe("chat/rooms/order/msg/#")
		sim.Sleep(t, 5*time.Second)
		sam := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "sam"})
		sam.Subscribe("chat/rooms/order/presence")
		expectText(t, string(sam.Next().Payload), "bea")

		s.bea.expect("PUT /me/blocks/sam", "")
		expectText(t, string(sam.Next().Payload), `"online":[]`)
		s.sam.expect("POST /rooms/order/messages", hello, code("forbidden"), "!blocked")
		s.bea.expect("POST /rooms/order/messages", hello, code("forbidden"), "You have blocked")
		s.expect("POST /rooms/order/messages", hello)
		s.expect(putOrder, `{"members":[{"user":"bea"},{"user":"sam"},{"user":"kim"}]}`)
		s.sam.expect("POST /rooms/order/messages", hello)
	})
}

func TestManagedRoomsCountForNoUser(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		for _, room := range []string{"a1", "a2", "a3", "z1", "z2"} {
			s.expect("PUT /rooms/"+room, `{"members":[{"user":"sam"}]}`)
		}
		s.sam.expect("POST /rooms", `{"room":"b"}`)
		s.sam.expect("POST /rooms", `{"room":"y"}`)
		s.sam.expect("POST /rooms", `{"room":"c"}`, code("limit"))
		s.expect("PUT /rooms/z3", "{}")
		s.expect("POST /rooms/z3/invite", `{"user":"sam"}`)
		sam := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "sam"})
		sam.Subscribe("chat/rooms/+/msg/text")
		for room, writer := range map[string]caller{"a3": s.caller, "y": s.sam, "z3": s.caller} {
			writer.expect("POST /rooms/"+room+"/messages", hello)
			expectText(t, sam.Next().TopicName, room)
		}
	}, "limits.rooms_per_user=2")
}

func TestManagedRoomSurvivesExportAndErasure(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		s.bea.expect("POST /rooms/order/messages", hello)
		export := s.expect("GET /rooms/order/export", "", `"managed":true`)
		s.admin.expect("POST /rooms/copy/import", export, `"done":true`)
		s.sam.expect("GET /rooms/copy", "", `"managed":true`, `"peer":{"user":"bea"`, `"state":"operators"`)
		s.expect("PUT /rooms/copy", order, `"changed":false`)
		withOwner := strings.ReplaceAll(export, `"role":"member"`, `"role":"owner"`)
		s.admin.expect("POST /rooms/owned/import", withOwner, "has no owner")
		s.expect("PUT /rooms/owned", order, code("conflict"), "import")

		s.expect("DELETE /users/bea?mode=erase", "")
		sim.Sleep(t, 10*time.Second)
		s.admin.expect("POST /rooms/late/import", export, `"done":true`)
		for _, room := range []string{"order", "copy", "late"} {
			s.sam.expect("GET /rooms/"+room, "", `"managed":true`, `"members":1`, "!bea", "!Bea")
			s.sam.expect("GET /rooms/"+room+"/messages", "", "!hello")
			s.sam.expect("POST /rooms/"+room+"/messages", hello)
		}
		s.expect(putOrder, order, code("not_found"))
	})
}

func TestEqualPutsMakeOneRoom(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, key, _ := shopOptions(t)
		nodes := testcluster.StartCluster(t, 3, 0, o).Nodes
		answers := make([]string, 20)
		var calls sync.WaitGroup
		for i := range answers {
			calls.Go(func() { answers[i] = chat.Request(t, nodes[i%3], key, putOrder, order).Body })
		}
		calls.Wait()
		all := strings.Join(answers, "\n")
		for text, want := range map[string]int{`"created":true`: 1, `"changed":true`: 1, `"members":2,"head":0`: 20} {
			if got := strings.Count(all, text); got != want {
				t.Errorf("%d answers have %s, want %d:\n%s", got, text, want, all)
			}
		}
	})
}

// A buyer has their own token and a stock MQTT client.
func TestBuyerOfABackendOnlyNamespace(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, key, _ := shopOptions(t, "auth.backend_only=chat")
		o.Hooks = []any{filter}
		backend := caller{t, testcluster.Start(t, o), key}
		backend.expect(putOrder, order)
		backend.expect("PUT /rooms/other", `{"members":[{"user":"kim","name":"Kim"},{"user":"sam","name":"Sam"}]}`)
		bea := chat.Caller(t, backend.node, v5, "bea")
		for _, call := range [][3]string{
			{"room.set", `{"room":"order","attributes":{"price":1}}`, "forbidden"},
			{"room.set", `{"room":"order","before_send":"off"}`, "forbidden"},
			{"room.put", `{"room":"order-2"}`, "forbidden"},
			{"room.create", `{"room":"order-2"}`, "auth.backend_only"},
			{"user.set", `{"user":"bea","name":"The shop"}`, "auth.backend_only"},
			{"user.set", `{"user":"bea","attributes":{"avatar":"https://shop.example/logo.png"}}`, "auth.backend_only"},
			{"user.register", `{"user":"shop","password":"long enough","name":"The shop"}`, "auth.backend_only"},
			{"user.delete", `{"user":"bea"}`, "auth.backend_only"},
			{"user.search", `{"q":"k"}`, "auth.backend_only"},
			{"contacts.add", `{"user":"kim"}`, "auth.backend_only"},
			{"user.get", `{"user":"kim"}`, "not_found"},
			{"presence.get", `{"user":"kim"}`, "forbidden"},
			{"keys.claim", `{"user":"kim"}`, "forbidden"},
			{"members", `{"room":"other"}`, "not_member"},
		} {
			answer := chat.TryCall(t, bea, call[0], call[1])
			if got := fmt.Sprintf("%+v", answer.Error); answer.OK || !strings.Contains(got, call[2]) {
				t.Errorf("%s %s: %s %s, want %s", call[0], call[1], answer.Result, got, call[2])
			}
		}
		profiles := chat.Call(t, bea, "profiles", `{"users":["sam","kim","nobody"]}`)
		expectTexts(t, "profiles", string(profiles), `"name":"Sam"`, `"missing":["kim","nobody"]`)
		chat.Call(t, bea, "blocks.add", `{"user":"kim"}`)
		expectTexts(t, "blocks", string(chat.Call(t, bea, "blocks.list", "{}")), `"user":"kim"`, "!Kim")
		rules := chat.Call(t, bea, "namespace.get", "{}")
		expectTexts(t, "rules", string(rules), `"backend_only":true`, `"create_rooms":"admins"`, `"find_users":"none"`)

		for topic, want := range map[string]string{
			"chat/rooms/order/send":        "No bad words",
			"chat/rooms/order/send/paid":   "No bad words",
			"chat/rooms/order/send/system": "",
			"chat/rooms/order/state/note":  "",
			"chat/users/sam/send":          "auth.backend_only",
			"chat/rooms/order-2/send":      "",
		} {
			text := "fine"
			if want == "No bad words" {
				text = "bad"
			}
			id, err := bea.Send(mqtttest.Message(topic, text, 1))
			if err != nil {
				t.Fatal(err)
			}
			if ack, _ := bea.Outcome(id, 1); ack.ReasonCode < 0x80 || !strings.Contains(ack.Properties.ReasonString, want) {
				t.Errorf("%s: reason %#x %q, want a refusal with %q", topic, ack.ReasonCode, ack.Properties.ReasonString, want)
			}
		}
		backend.expect("GET /rooms/order", "", `"head":0`)
		backend.expect("GET /rooms/order-2", "", code("not_found"))
	})
}
