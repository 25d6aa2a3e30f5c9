package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/identity"
)

// The agent has no display name, and does all that an agent can do in a conversation. The visitor subscribes to all
// topics before and after that, and makes each call of visitors that reads.
func TestVisitorNeverGetsALogin(t *testing.T) {
	withMail(t, func(t *testing.T, s *deskShop, box *postbox) {
		const agent, secret = "dana.lee@home.example", "dana.lee"
		s.call("admin", "POST /rooms/desk/invite", object{"user": agent})
		s.call(agent, "PATCH /users/"+agent, object{"attributes": object{"avatar": "/avatars/shop/" + agent + "/1"}})
		s.setDuty(agent)
		c := s.newTalk()
		topics, room := ns+"/rooms/"+c.room.Room, "/rooms/"+c.room.Room
		early := c.panel()
		early.Subscribe(topics+"/#", ns+"/me/#")
		question := c.say(c.visitor)
		c.await(object{"status": "waiting"}, object{"status": "waiting"})
		c.leaveAddress(box, "kim@example.com")
		c.change(agent, object{"status": "open", "operator": agent})
		c.await(object{"status": "open"}, object{"status": "open"}, agent+":operator")

		as := mqtttest.Flavour{Version: 5}
		inbox := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: as, User: ns + "/" + agent, ClientID: secret})
		inbox.Subscribe(topics + "/#")
		inbox.Publish(mqtttest.Message(topics+"/send", "One moment", 1))
		inbox.Publish(mqtttest.Message(topics+"/live/mood/"+agent, "1", 1))
		answer := c.send(agent, "text", object{"text": "Here it is"})
		for _, m := range []object{
			{"type": "edit", "target": answer.Seq, "data": "Here", "mentions": []string{agent}},
			{"type": "reaction", "target": question.Seq, "data": object{"emoji": "👍"}},
			{"thread": question.Seq, "data": "in a thread"},
			{"files": []string{chat.Upload(t, s.node, s.token(agent), c.room.Room, "label")}},
			{"type": "delete", "target": question.Seq, "data": object{}},
		} {
			s.call(agent, "POST "+room+"/messages", m)
		}
		s.call(agent, "POST "+room+"/announce", object{"text": "We close soon"})
		s.call(agent, "PUT "+room+"/state/order", object{"data": 1})
		s.call(agent, "POST "+room+"/streams", object{"cid": "s"})
		s.call(agent, "POST "+room+"/read", object{"seq": answer.Seq})

		got := map[string]string{"the mail": fmt.Sprint(box.after(mailAfter+time.Second, 1))}
		late := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: as, User: "-", Password: s.token(c.visitor)})
		late.Subscribe("$since/0/"+topics+"/#", ns+"/me/#", ns+"/me/changes")
		params := map[string]object{
			"history": {"view": "log"}, "members": {"limit": 1}, "state.get": {"key": "status"},
		}
		for _, row := range s.node.Calls().Rows() {
			if row.Method != "GET" || access.CheckVisitorCall(identity.Identity{}, row.Name) != nil {
				continue
			}
			p, path := object{}, strings.NewReplacer("{room}", c.room.Room, "{key}", "status").Replace(row.Path)+"?"
			for name, value := range params[row.Name] {
				p[name] = value
				if !strings.Contains(row.Path, "{"+name+"}") {
					path += fmt.Sprint(name, "=", value)
				}
			}
			if strings.Contains(row.Path, "{room}") {
				p["room"] = c.room.Room
			}
			got[row.Name] = chat.Request(t, s.node, s.token(c.visitor), "GET "+path, "").Body
			late.Publish(mqtttest.Message(ns+"/me/rpc/"+row.Name, s.encode(object{"id": row.Name, "params": p}), 1))
		}
		got["timeline"] = s.call(c.visitor, "GET "+room+"/messages?view=timeline", nil)
		got["sync"] = s.call(c.visitor, "POST /sync", object{"rooms": object{c.room.Room: 0}})
		sim.Sleep(t, 3*time.Second)
		for name, client := range map[string]*mqtttest.Client{"live": early, "replay": late} {
			for client.Waiting() > 0 {
				pk := client.Next()
				got[name] += fmt.Sprintf("%s %v %s\n", pk.TopicName, pk.Properties.User, pk.Payload)
			}
		}
		for way, body := range got {
			if at := strings.Index(body, secret); at >= 0 {
				t.Errorf("%s has the login: …%.200s", way, body[max(at-150, 0):])
			}
		}

		var status struct {
			Data struct{ Operator struct{ ID string } }
		}
		s.check(json.Unmarshal([]byte(got["state.get"]), &status))
		for _, way := range []string{"history", "members", "sync", "live", "replay"} {
			if id := status.Data.Operator.ID; id == "" || !strings.Contains(got[way], `"user":"`+id+`"`) {
				t.Errorf("%s lacks the alias %q: %s", way, id, got[way])
			}
		}
		for _, guess := range []string{"/members?q=dana", "/members?after=d", "/messages?mention=" + agent} {
			if code, _ := chat.Request(t, s.node, s.token(c.visitor), "GET "+room+guess, "").Code(); code != "forbidden" {
				t.Errorf("%s: %q", guess, code)
			}
		}
		if own := s.call(agent, "GET "+room+"/messages", nil); !strings.Contains(own, agent) {
			t.Errorf("an agent must get logins: %s", own)
		}
	})
}
