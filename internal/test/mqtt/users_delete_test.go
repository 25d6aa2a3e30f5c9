package mqtt

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestDeletedUsers deletes a user. The user and the name must disappear from all nodes and all messages, even if nodes
// restart meanwhile.
func TestDeletedUsers(t *testing.T) {
	t.Parallel()
	for _, mode := range []command.DeleteMode{command.Anonymise, command.Erase} {
		sim.Run(t, string(mode), func(t *testing.T) {
			o, keys := withKeys(t, "auth.register=open", "rooms.auto_create=public", "limits.messages_per_second=0")
			c := testcluster.StartCluster(t, 3, 0, o)
			for _, u := range []string{"ann", "bob"} {
				chat.MustRequest(t, c.Nodes[0], "", "POST /users", `{"user":"`+u+`","password":"pw"}`)
			}
			var clients []*mqtttest.Client
			for i, n := range c.Nodes {
				sim.Eventually(t, "the node knows the users", func() bool { return loginAs(t, n, "ann", "pw") != "" && loginAs(t, n, "bob", "pw") != "" })
				clients = append(clients, mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", Password: "pw", ClientID: fmt.Sprint(i), Keep: i != 0}))
			}
			ann, bob := loginAs(t, c.Nodes[0], "ann", "pw"), loginAs(t, c.Nodes[0], "bob", "pw")
			rooms := []string{"dm~ann~bob"}
			for i := range 20 {
				rooms = append(rooms, fmt.Sprint("r", i))
			}
			for i, r := range rooms {
				clients[i%3].Say(r, "ann was here")
				if i > 0 {
					chat.MustRequest(t, c.Nodes[0], bob, "POST /rooms/"+r+"/join", "")
				}
			}
			chat.Fill(t, clients[0], "r1", 0, 600)
			chat.MustRequest(t, c.Nodes[0], ann, "PUT /rooms/r0/state/score", `{"data":{"home":1}}`)
			reader := mqtttest.Dial(t, c.Nodes[1].At(), mqtttest.Options{User: "bob", Password: "pw", ClientID: "reader"})
			reader.Subscribe("chat/rooms/r0/head")
			if got := string(reader.Next().Payload); !strings.Contains(got, `"user":"ann"`) || !strings.Contains(got, "ann was here") {
				t.Error(got)
			}
			chat.MustRequest(t, c.Nodes[0], bob, "POST /rooms/r1/messages", `{"data":{"text":"bob was here"}}`)
			chat.MustRequest(t, c.Nodes[0], ann, "DELETE /users/ann?mode="+string(mode), "")
			sim.Eventually(t, "the room's head is told without the name", func() bool { return !strings.Contains(string(reader.Next().Payload), `"ann"`) })
			reader.Disconnect()
			c.Leader().Restart() // another node may take over the leadership and must continue
			for _, cl := range clients {
				cl.Ended()
			}
			c.Meet()
			for _, n := range c.Nodes {
				sim.Eventually(t, "the deletion is done", func() bool {
					u, err := n.Store().User("chat", "ann")
					return err == nil && u != nil && u.Deleted == mode && u.Deletion == nil
				})
				for _, r := range rooms {
					k := storage.RoomKey{NS: "chat", Room: r}
					st, err := n.Store().Room(k)
					if err != nil || st == nil {
						t.Fatalf("%s: %v", r, err)
					}
					entries, err := n.Store().View(k).Page(1, st.Head.Seq, 10_000, 64<<20)
					if err != nil || uint64(len(entries)) != st.Head.Seq {
						t.Fatalf("%s: %d of %d entries, %v", r, len(entries), st.Head.Seq, err)
					}
					for _, e := range entries {
						text := string(e.JSON)
						if e.User == "ann" || strings.Contains(text, `"ann"`) || mode == command.Erase && strings.Contains(text, "ann was") {
							t.Fatalf("%s: %s", r, text)
						}
						if e.Seq == 1 && !strings.Contains(text, `"from":{"user":"deleted~","deleted":true}`) {
							t.Fatalf("%s: %s", r, text)
						}
					}
					if v, err := n.Store().State(k, "score"); err != nil || v != nil && strings.Contains(string(v.JSON), `"ann"`) || (v == nil) != (r != "r0") {
						t.Errorf("%s: state %+v, %v", r, v, err)
					}
					if m, err := n.Store().Member(k, "ann"); m.Role != "" || err != nil {
						t.Errorf("%s: a member still: %+v, %v", r, m, err)
					}
					if m, err := n.Store().Member(k, "bob"); m.Role == "" || err != nil {
						t.Errorf("%s: the other one is no member: %+v, %v", r, m, err)
					}
				}
				if list, err := n.Store().UserRooms("chat", "ann", "", 99); len(list) > 0 || err != nil {
					t.Errorf("rooms of the user: %v, %v", list, err)
				}
				if left, err := n.Store().ClientsOf("chat", "ann", 9); len(left) > 0 || err != nil {
					t.Errorf("sessions %v, %v", left, err)
				}
				for _, tok := range []string{ann, ""} {
					if r := chat.Request(t, n, tok, "GET /whoami", ""); r.Status != 401 {
						t.Errorf("%q: %v", tok, r)
					}
				}
				if r := chat.Request(t, n, bob, "GET /users/ann", ""); r.Status != 404 {
					t.Error(r)
				}
			}
			if got := chat.MustRequest(t, c.Nodes[1], keys["all"], "GET /rooms/r1/messages?limit=1", ""); !strings.Contains(got, "bob was here") {
				t.Error(got)
			}
			if r := chat.Request(t, c.Nodes[0], "", "POST /users", `{"user":"ann","password":"pw"}`); r.Status != http.StatusConflict {
				t.Errorf("the name again: %v", r)
			}
			if got := chat.MustRequest(t, c.Nodes[0], keys["users"], "GET /users/ann", ""); !strings.Contains(got, `"deleted":"`+string(mode)+`"`) {
				t.Error(got)
			}
			chat.MustRequest(t, c.Nodes[0], keys["users"], "POST /users", `{"user":"ann","password":"pw2"}`)
			if again := loginAs(t, c.Nodes[0], "ann", "pw2"); again == "" || chat.Request(t, c.Nodes[0], again, "POST /rooms/dm~ann~bob/messages", `{"data":{"text":"x"}}`).Status != 403 {
				t.Error("the new one has what the old one had")
			}
		})
	}
}
