package calls

import (
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// writeHistory writes entries of each kind whose texts begin with word, and returns the seq of the first message. The newest
// message is an answer in its thread.
func (w *goneWorld) writeHistory(room, word string) uint64 {
	seq := w.must(w.call("message.post", user, params{
		"room": room, "data": params{"text": word}, "meta": params{"a": word + "meta"}, "mentions": []string{"bob"},
	}))
	w.changeMessage(room, seq, word)
	w.must(w.call("message.post", user, params{"room": room, "thread": seq, "data": params{"text": word + "answer"}}))
	w.must(w.call("mod.pin", "admin", params{"room": room, "seq": seq}))
	w.must(w.call("mod.announce", "admin", params{"room": room, "text": word + "announcement"}))
	w.must(w.call("mod.mute", "admin", params{"room": room, "user": "dan", "reason": word + "reason"}))
	return seq
}

func (w *goneWorld) changeMessage(room string, seq uint64, word string) {
	w.must(w.call("message.post", user, params{"room": room, "type": "edit", "target": seq, "data": params{"text": word + "edit"}}))
	w.must(w.call("message.post", user, params{"room": room, "type": "reaction", "target": seq, "data": params{"emoji": word + "reaction"}}))
}

// hideHistory writes a history in the rooms, lets hide take it from bob, and changes a hidden message. Then bob tries every
// way of reading.
func (w *goneWorld) hideHistory(word string, in []string, hide func(room string) chat.Reply) {
	device := strings.ToLower(word)
	wake := w.sleeper(device)
	named := mqtttest.Options{User: "bob", ClientID: device + "named", Keep: true}
	c := w.dial(named)
	c.Subscribe("chat/rooms/r/#")
	c.Disconnect()
	more := []read{
		{call: "room.export", by: "bob", params: params{"room": "r"}},
		{call: "mod.audit", by: "bob", params: params{"room": "r"}},
	}
	seqs := map[string]uint64{}
	for _, room := range in {
		seq := w.writeHistory(room, word)
		seqs[room] = seq
		more = append(more,
			read{call: "reactions", by: "bob", params: params{"room": room, "seq": seq}},
			read{call: "history", by: "bob", params: params{"room": room, "around": seq}},
			read{call: "history", by: "bob", params: params{"room": room, "after": 0, "view": "log"}},
			read{call: "history", by: "bob", params: params{"room": room, "thread": seq}},
			read{call: "history", by: "bob", params: params{"room": room, "view": "timeline"}},
			read{call: "search", by: "bob", params: params{"room": room, "q": "mark", "from_ts": 1}},
		)
	}
	words := []string{word + "meta", word + "edit", word + "reaction", word + "answer", word + "announcement", word + "reason"}
	w.require("before the history is hidden, reading", ofBob(w.readAll(true, more...)), words)

	var all []answer
	for _, room := range in {
		r := hide(room)
		w.must(r)
		all = append(all, answer{read{call: "the call that hides"}, r.Body})
	}
	live, shared := chat.Caller(w.t, w.node(), mqtttest.Flavours[1], "bob"), w.dial(mqtttest.Options{User: "bob", ClientID: "shared"})
	live.Subscribe("chat/rooms/+/msg/#")
	shared.Subscribe("chat/#")
	for _, room := range in {
		w.changeMessage(room, seqs[room], word+"late")
	}
	if _, err := live.Send(mqtttest.Message("chat/me/rpc/replay", `{"id":"again","params":{"room":"r","since":0}}`, 0)); err != nil {
		w.t.Fatal(err)
	}
	for name, c := range map[string]*mqtttest.Client{"a connection": shared, "replay": live} {
		body := w.drain(c)
		if !strings.Contains(body, `"data":{},"deleted":true`) || c == live && !strings.Contains(body, `"ok":true`) {
			w.t.Errorf("%s lacks the stub of the edit, or the answer to the call: %s", name, body)
		}
		all = append(all, answer{read{call: name}, body})
	}
	all = append(all, answer{read{call: "a stored session"}, wake() + w.drain(w.dial(named))})
	all = append(all, w.readAll(true, more...)...)
	w.forbid("after the history is hidden", all, regexp.MustCompile(word+`[a-z]*|"pinned":\[\d`), func(a answer, _ string) bool {
		return a.by != "bob" && a.by != ""
	})
	w.require("the export of an admin", w.call("room.export", "admin", params{"room": "r"}).Body, append(words, word+"lateedit"))
}

// ofBob returns the answers that bob has got.
func ofBob(all []answer) (bodies string) {
	for _, a := range all {
		if a.by == "bob" {
			bodies += a.body
		}
	}
	return bodies
}

// TestHiddenHistoryCannotBeRead lets bob clear rooms. Then he leaves and returns to rooms that hide their history.
func TestHiddenHistoryCannotBeRead(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		n := testcluster.Start(t, testcluster.Options{Memory: true, Set: []string{"auth.admins=admin," + crier}})
		w := &goneWorld{t: t, c: &testcluster.Cluster{Nodes: []*testcluster.Node{n}}, tokens: map[string]string{}}
		w.isAboutOneMember = true
		w.write()
		w.hideHistory("MARKcleared", rooms[1:], func(room string) chat.Reply { return w.call("room.clear", "bob", params{"room": room}) })
		w.hideHistory("MARKearlier", []string{"r", "large"}, func(room string) chat.Reply {
			w.must(w.call("room.set", "admin", params{"room": room, "kind": "private", "history": "joined"}))
			w.must(w.call("room.leave", "bob", params{"room": room}))
			w.must(w.call("room.invite", "admin", params{"room": room, "user": "bob"}))
			return w.call("mod.role", "admin", params{"room": room, "user": "bob", "role": "owner"})
		})
	})
}
