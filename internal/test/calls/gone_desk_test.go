package calls

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The users of the desk shop. The operator zelda and the bot are erased.
const (
	deskAdmin = "shop/admin"
	leaver    = "shop/" + user
	colleague = "shop/bob"
	bot       = user + "bot"
)

// goneTalk is a conversation of the desk.
type goneTalk struct {
	*goneWorld
	support.VisitorLogin
}

// newTalk returns a conversation that the bot has answered, and that its visitor has then moved to the queue.
func (w *goneWorld) newTalk(question string) *goneTalk {
	c := &goneTalk{goneWorld: w}
	if status := chat.Post(w.t, w.node(), "/support/shop/visitor", "", "{}", &c.VisitorLogin); status != http.StatusOK {
		w.t.Fatalf("a new visitor: %d", status)
	}
	sim.Settle()
	c.say("text", params{"text": question})
	c.answer("shop/"+bot, "MARKbot")
	c.say("handover", params{})
	return c
}

func (c *goneTalk) say(typ string, data params) {
	client := c.dial(mqtttest.Options{User: "-", Password: c.Token, ClientID: "panel", Keep: true})
	defer client.Disconnect()
	payload, err := json.Marshal(params{"data": data})
	if err != nil || client.Publish(mqtttest.Message("shop/rooms/"+c.Room+"/send/"+typ, string(payload), 1)).ReasonCode != 0 {
		c.t.Fatalf("the visitor's %s is refused: %v", typ, err)
	}
	sim.Sleep(c.t, 2*time.Second) // the job updates a ticket once a second
}

func (c *goneTalk) answer(by, text string) {
	c.must(c.call("message.post", by, params{"room": c.Room, "data": params{"text": text}}))
}

func (c *goneTalk) id() string { return strings.TrimPrefix(c.Room, "talk.") }

func (c *goneTalk) note(by, text string) {
	c.must(c.call("message.post", by, params{"room": "desk", "type": "note", "data": params{"conversation": c.id(), "text": text}}))
}

// set changes the ticket, as the inbox does.
func (c *goneTalk) set(by, status, operator string) {
	in := params{"room": "desk", "key": "ticket." + c.id()}
	var ticket struct{ Data params }
	if err := json.Unmarshal([]byte(c.call("state.get", by, in).Body), &ticket); err != nil || ticket.Data == nil {
		c.t.Fatalf("no ticket: %v", err)
	}
	ticket.Data["status"], ticket.Data["operator"], in["data"] = status, operator, ticket.Data
	c.must(c.call("state.set", by, in))
	sim.Sleep(c.t, 2*time.Second)
}

// desk has the conversations of a desk at which zelda has worked.
type desk struct {
	*goneWorld

	closed, open *goneTalk // of zelda
	ofColleague  *goneTalk // zelda has handed it over
	unwanted     *goneTalk // it is erased
}

func (w *goneWorld) workAtDesk() *desk {
	sim.Eventually(w.t, "the desk exists", func() bool { return w.call("room.get", deskAdmin, params{"room": "desk"}).Status == http.StatusOK })
	for _, x := range []write{
		{"user.set", leaver, params{"user": user, "name": "MARKoperator"}},
		{"room.invite", deskAdmin, params{"room": "desk", "user": user}},
		{"room.invite", deskAdmin, params{"room": "desk", "user": "bob"}},
		{"state.set", deskAdmin, params{"room": "desk", "key": "settings", "data": params{"bot": bot, "greeting": "Hello"}}},
		{"state.set", leaver, params{"room": "desk", "key": "canned", "data": []params{{"key": "hi", "text": "Hello"}}}},
		{"state.set", leaver, params{"room": "desk", "key": "duty", "data": params{"bob": true, user: true}}},
	} {
		w.must(w.call(x.call, x.by, x.params))
	}
	d := &desk{w, w.newTalk("first"), w.newTalk("second"), w.newTalk("third"), w.newTalk("MARKvisitor")}
	for _, c := range []*goneTalk{d.closed, d.open, d.ofColleague} {
		c.set(leaver, "open", user)
		c.answer(leaver, "MARKanswer")
		c.note(leaver, "MARKdesknote")
		c.note(colleague, "a note of bob")
	}
	d.unwanted.note(colleague, "MARKaboutvisitor")
	d.closed.set(leaver, "closed", user)
	d.closed.say("rating", params{"score": 1})
	d.ofColleague.set(leaver, "open", "bob")
	d.ofColleague.answer(colleague, "an answer of bob")
	sim.Sleep(w.t, 2*time.Second)
	return d
}

// erase erases the operator, the bot and one conversation.
func (d *desk) erase() {
	d.unwanted.set(colleague, "erase", "")
	for _, u := range []string{user, bot} {
		d.must(d.call("user.delete", deskAdmin, params{"user": u, "mode": "erase"}))
	}
	for _, u := range []string{user, bot, d.unwanted.User} {
		d.awaitDeletion(deskAdmin, u)
	}
	sim.Settle()
}

// read returns all that the desk has.
func (d *desk) read() (all []answer) {
	reads := []read{
		{call: "inbox", by: colleague},
		{call: "home", by: colleague},
		{call: "search", by: colleague, params: params{"q": "mark", "desk": true}},
		{call: "user.export", by: deskAdmin, params: params{"user": "bob"}},
		{call: "user.export", by: deskAdmin, params: params{"user": d.open.User}},
	}
	for _, room := range []string{"desk", d.closed.Room, d.open.Room, d.ofColleague.Room} {
		reads = append(reads,
			read{call: "room.export", by: deskAdmin, params: params{"room": room}},
			read{call: "history", by: colleague, params: params{"room": room, "limit": 200, "view": "log"}})
	}
	for _, r := range reads {
		got := d.call(r.call, r.by, r.params)
		if all = append(all, answer{r, got.Body}); got.Status != http.StatusOK {
			d.t.Errorf("%s %v: %v", r.call, r.params, got)
		}
	}
	return all
}

// checkErasure erases, and checks that the desk has nothing of the erased users.
func (d *desk) checkErasure() {
	export := func() string { return d.call("user.export", deskAdmin, params{"user": d.unwanted.User}).Body }
	traces := regexp.MustCompile(`(?m)^\{"(active|device|notice|membership|entry)"`)
	before := ""
	for _, a := range d.read() {
		before += a.body
	}
	for _, want := range []string{`"operator":"zelda"`, `"bot":"zeldabot"`, `"zelda":true`, "MARKoperator", "MARKvisitor", "MARKaboutvisitor"} {
		if !strings.Contains(before, want) {
			d.t.Errorf("before the erasure, the desk lacks %s", want)
		}
	}
	if !traces.MatchString(export()) {
		d.t.Error("before the erasure, the visitor's export is empty")
	}
	d.erase()
	d.forbid("after the erasure", d.read(), regexp.MustCompile(user+"|MARK"), func(answer, string) bool { return false })
	if left := traces.FindAllString(export(), -1); left != nil {
		d.t.Errorf("the store keeps of the visitor: %q", left)
	}
}
