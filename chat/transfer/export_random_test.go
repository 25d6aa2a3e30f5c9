package transfer

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// An export can be imported, whatever happened in the room before. The export of the imported room equals the first
// one.
func TestExportRoundTripOfAnything(t *testing.T) {
	n := 0
	from, to := newRig(t), newRig(t)
	from.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	to.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	rapid.Check(t, func(t *rapid.T) {
		n++
		room := &randomRoom{T: t, rig: from, name: fmt.Sprint("room", n)}
		for _, u := range []string{"ann", "bob", "cat", "dan"} {
			room.users = append(room.users, fmt.Sprint(u, n))
		}
		room.fill()
		setTime(from, from)
		first := from.export(t, "admin", room.name)
		room.expire()
		if d := cmp.Diff(withoutTime(t, first), withoutTime(t, from.export(t, "admin", room.name))); d != "" {
			t.Fatal("after expired messages were removed:", d)
		}
		setTime(from, to)
		if got, err := to.ImportRoom(context.Background(), as("admin"), room.name, strings.NewReader(first)); err != nil || !got.Done {
			t.Fatalf("%+v, %v\n%s", got, err, first)
		}
		if d := cmp.Diff(withoutTime(t, first), withoutTime(t, to.export(t, "admin", room.name))); d != "" {
			t.Fatal(d)
		}
		setTime(to, from) // so that the same messages have expired on both nodes
		for _, view := range []string{"log", "chat"} {
			if d := cmp.Diff(messages(t, from, room.name, view), messages(t, to, room.name, view)); d != "" {
				t.Fatalf("view %s: %s", view, d)
			}
		}
	})
}

// setTime sets the log time of a node to that of another node.
func setTime(of, on *rig) {
	on.Log.Now = of.Log.Now
	on.Log.Apply(&command.Marks{})
}

// messages returns the history of a room without deleted messages: an export does not say when a deleted message
// expires.
func messages(t *rapid.T, r *rig, room, view string) (out []map[string]any) {
	var page struct{ Messages []map[string]any }
	answer := r.Must("admin", "history", `{"room":"`+room+`","limit":100,"view":"`+view+`"}`)
	if err := json.Unmarshal([]byte(answer), &page); err != nil {
		t.Fatal(err)
	}
	for _, m := range page.Messages {
		if m["deleted"] == nil {
			out = append(out, m)
		}
	}
	return out
}

// withoutTime removes the time of the export from its first line.
func withoutTime(t *rapid.T, export string) string {
	first, rest, _ := strings.Cut(export, "\n")
	var head map[string]any
	if err := json.Unmarshal([]byte(first), &head); err != nil {
		t.Fatal(err)
	}
	delete(head, "at")
	b, err := json.Marshal(head)
	if err != nil {
		t.Fatal(err)
	}
	return string(b) + "\n" + rest
}

// randomRoom fills a room with random actions of users, operators and admins.
type randomRoom struct {
	*rapid.T
	*rig

	name  string
	users []string // the first user owns the room
}

func (r *randomRoom) Fatal(args ...any) { r.T.Fatal(args...) }

func (r *randomRoom) fill() {
	kind := rapid.SampledFrom([]string{"public", "private"}).Draw(r.T, "kind")
	r.do(r.users[0], "room.create", `"name":"A \"room\"","kind":"`+kind+`"`)
	r.do(r.users[0], "room.invite", `"user":"`+r.users[1]+`"`)
	for range rapid.IntRange(0, 40).Draw(r.T, "steps") {
		by := rapid.SampledFrom(r.users).Draw(r.T, "by")
		switch rapid.IntRange(0, 9).Draw(r.T, "step") {
		case 0, 1, 2, 3, 4, 5:
			r.post(by)
		case 6, 7:
			r.moderate(by)
		case 8:
			r.rig.Log.Lock()
			r.rig.Log.Now += rapid.Int64Range(0, 100_000).Draw(r.T, "pause")
			r.rig.Log.Unlock()
		case 9:
			r.deleteUser(rapid.SampledFrom(r.users[1:]).Draw(r.T, "deleted"))
		}
	}
	if rapid.Bool().Draw(r.T, "retention") {
		r.rig.Log.Apply(&command.Trim{Room: key(r.name), Upto: uint64(rapid.IntRange(0, 10).Draw(r.T, "trim")), MaxCount: 1})
	}
}

// expire removes the expired messages, as the leader does.
func (r *randomRoom) expire() {
	room, err := r.rig.Log.Store.Room(key(r.name))
	if err == nil {
		err = r.rig.Log.Store.ExpiredMessages(room, r.rig.Log.Now, func(seqs []uint64) bool {
			return r.rig.Log.Apply(&command.ExpireMessages{Room: room.Key, Seqs: seqs}).Outcome == command.Done
		})
	}
	if err != nil {
		r.T.Fatal(err)
	}
}

// do makes a call in the room. It ignores refusals.
func (r *randomRoom) do(by, method, params string) {
	_, _ = r.Call(by, method, `{"room":"`+r.name+`",`+params+`}`)
}

func (r *randomRoom) post(by string) {
	body := rapid.SampledFrom([]string{
		`{"data":{"text":"hi"},"cid":"c"}`, `{"data":[1, 2],"type":"note","meta":{"a":{"b":null}}}`, `{"type":"file","data":"aGk="}`,
		`{"data":{"text":"re"},"reply_to":%d}`, `{"data":{"text":"in a thread"},"thread":%d}`,
		`{"data":{"text":"short answer"},"thread":%d,"ttl":5}`, `{"data":{"text":"new answer"},"thread":%d,"collapse_key":"k"}`,
		`{"data":{"text":"soon gone"},"ttl":5}`, `{"data":{"text":"c"},"collapse_key":"k"}`, `{"data":{"text":"you"},"mentions":["x"]}`,
		`{"type":"edit","target":%d,"data":{"text":"other"}}`, `{"type":"delete","target":%d,"data":{}}`,
		`{"type":"reaction","target":%d,"data":{"emoji":"x"}}`, `{"type":"reaction","target":%d,"data":{"emoji":"x","on":false}}`,
	}).Draw(r.T, "body")
	if strings.Contains(body, "%d") {
		body = fmt.Sprintf(body, rapid.IntRange(1, 20).Draw(r.T, "target"))
	}
	_, _ = r.tryPost(by, r.name, body)
}

func (r *randomRoom) moderate(by string) {
	user := rapid.SampledFrom(r.users).Draw(r.T, "user")
	c := rapid.SampledFrom([]struct{ method, params string }{
		{"room.join", `"role":"member"`},
		{"room.leave", `"user":"` + by + `"`},
		{"room.invite", `"user":"` + user + `"`},
		{"room.set", `"guest":"none","state":"operators"`},
		{"room.set", `"live_interval_ms":100,"state_interval_ms":200`},
		{"mod.ban", `"user":"` + user + `","seconds":50,"reason":"r"`},
		{"mod.ban", `"user":"` + user + `"`},
		{"mod.unban", `"user":"` + user + `"`},
		{"mod.mute", `"user":"` + user + `"`},
		{"mod.unmute", `"user":"` + user + `"`},
		{"mod.kick", `"user":"` + user + `"`},
		{"mod.role", `"user":"` + user + `","role":"operator"`},
		{"mod.role", `"user":"` + user + `","role":"owner"`},
		{"mod.pin", `"seq":3`},
		{"mod.pin", `"seq":4`},
		{"mod.delete", `"seq":3,"reason":"rude"`},
		{"mod.freeze", `"reason":"night"`},
		{"mod.unfreeze", `"reason":""`},
		{"mod.slow", `"seconds":1`},
		{"mod.min_level", `"level":0`},
		{"mod.no_repeats", `"on":true`},
		{"mod.announce", `"text":"news"`},
		{"state.set", `"key":"a","data":{"score":1}`},
		{"state.set", `"key":"b","data":[2]`},
		{"state.set", `"key":"a"`},
		{"read", `"seq":3`},
		{"read", `"seq":2,"delivered":5`},
	}).Draw(r.T, "call")
	if !strings.HasPrefix(c.method, "room.") && rapid.Bool().Draw(r.T, "as the owner") {
		by = r.users[0]
	}
	params := c.params
	switch c.method {
	case "room.join", "room.leave":
		_, _ = r.Call(by, c.method, `{"room":"`+r.name+`"}`)
		return
	}
	r.do(by, c.method, params)
}

// deleteUser deletes a user and removes the name from everything in the room, as the leader does.
func (r *randomRoom) deleteUser(user string) {
	mode := rapid.SampledFrom([]command.DeleteMode{command.Anonymise, command.Erase}).Draw(r.T, "mode")
	account := storage.UserKey{NS: "chat", User: user}
	admin := command.Actor{User: "admin", Admin: true}
	deleted := r.rig.Log.Apply(&command.DeleteUser{Key: account, By: admin, Mode: mode})
	if deleted.Outcome != command.Done || deleted.Present {
		return
	}
	all, err := r.rig.Log.Store.Deletions(1)
	if err != nil || len(all) != 1 {
		r.T.Fatalf("%d deletions, %v", len(all), err)
	}
	r.rig.Log.Apply(&command.DeletePage{
		Key: account, Run: all[0].Run, Leave: []string{r.name}, To: command.DeletedTo{Room: r.name},
	})
	page := &command.DeletePage{Key: account, Run: all[0].Run, Room: r.name, States: []string{"a", "b"}, Done: true}
	room, err := r.rig.Log.Store.Room(key(r.name))
	if err != nil || room == nil {
		r.T.Fatalf("%+v, %v", room, err)
	}
	for seq := room.Head.First; seq <= room.Head.Seq; seq++ {
		page.Entries = append(page.Entries, seq)
	}
	if res := r.rig.Log.Apply(page); res.Outcome != command.Done {
		r.T.Fatalf("%+v", res)
	}
}
