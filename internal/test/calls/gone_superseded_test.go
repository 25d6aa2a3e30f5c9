package calls

import (
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// supersede writes texts that begin with MARKold in a room, and then edits or replaces them. It returns further ways to
// read them.
func (w *goneWorld) supersede(room string) (more []read) {
	post := func(p params) uint64 {
		p["room"] = room
		return w.must(w.call("message.post", user, p))
	}
	edit := func(seq uint64, word string) {
		post(params{"type": "edit", "target": seq, "data": params{"text": word}, "meta": params{"a": word + "meta"}})
	}
	edited := post(params{"data": params{"text": "MARKoldtext"}, "meta": params{"a": "MARKoldmeta"}})
	post(params{"data": params{"text": "an answer"}, "thread": edited, "reply_to": edited})
	edit(edited, "MARKoldedit")
	edit(edited, "MARKnewest")
	replaced := post(params{"data": params{"text": "MARKoldposition"}, "collapse_key": "k"})
	edit(replaced, "MARKoldcorrection")
	for _, seq := range []uint64{edited, replaced} {
		w.must(w.call("mod.pin", "admin", params{"room": room, "seq": seq}))
		more = append(more,
			read{call: "history", by: "bob", params: params{"room": room, "around": seq, "view": "log"}},
			read{call: "history", by: "bob", params: params{"room": room, "thread": seq}},
			read{call: "events", by: "bob", params: params{"room": room, "after": seq - 1, "wait": 1}},
		)
	}
	// Without the newest message, the replaced one would be the preview of the room.
	newest := post(params{"data": params{"text": "gone"}, "collapse_key": "k"})
	w.must(w.call("mod.delete", user, params{"room": room, "seq": newest}))
	if r := w.call("report", "bob", params{"room": room, "seq": replaced, "reason": "spam"}); r.Status != 404 {
		w.t.Errorf("the report of a replaced message: %v", r)
	}
	return more
}

// TestSupersededTextCannotBeRead reads from memory, and after a restart from the disk.
func TestSupersededTextCannotBeRead(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		n := testcluster.Start(t, testcluster.Options{Set: []string{"auth.admins=admin," + crier}})
		w := &goneWorld{t: t, c: &testcluster.Cluster{Nodes: []*testcluster.Node{n}}, tokens: map[string]string{}}
		w.write()
		wakes := []func() string{w.sleeper("memory"), w.sleeper("disk")}
		more := []read{{call: "room.export", by: "bob", params: params{"room": "r"}}}
		for _, room := range rooms[1:] { // zelda is muted in the first
			more = append(more, w.supersede(room)...)
		}
		old := []string{"MARKoldtext", "MARKoldmeta", "MARKoldedit", "MARKoldposition", "MARKoldcorrection"}
		for _, wake := range wakes {
			session := wake()
			w.require("a stored session", session, []string{"MARKnewest", "MARKnewestmeta"})
			all := append(w.readAll(true, more...), answer{read{call: "a stored session"}, session})
			w.forbid("after edits and replacements", all, regexp.MustCompile(`MARKold`), func(a answer, _ string) bool {
				return a.by == "admin" && strings.HasSuffix(a.call, ".export")
			})
			w.require("the export of an admin", w.call("room.export", "admin", params{"room": "r"}).Body, old)
			w.require("the export of the author", w.call("user.export", user, params{"user": user}).Body, old)
			n.Stop()
			n.Restart()
		}
	})
}
