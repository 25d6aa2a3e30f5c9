package transfer

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// An export names no deleted user: neither as creator of the room nor in bans and mentions. It can be imported.
func TestExportWithoutDeletedUsers(t *testing.T) {
	r := newRig(t)
	r.Must("ann", "room.create", `{"room":"club","kind":"public"}`)
	r.Must("bob", "room.join", `{"room":"club"}`)
	r.Must("ann", "mod.role", `{"room":"club","user":"bob","role":"owner"}`)
	r.Must("bob", "mod.ban", `{"room":"club","user":"eve"}`)
	r.post("ann", "club", `{"data":{"text":"hello"}}`)
	r.post("bob", "club", `{"data":{"text":"look"},"mentions":["ann","bob"]}`)
	before := r.export(t, "bob", "club")
	for _, name := range []string{`"owner":"ann"`, `"mentions":["ann","bob"]`, `"user":"eve"`} {
		if !strings.Contains(before, name) {
			t.Errorf("no %s in %s", name, before)
		}
	}
	for _, user := range []string{"ann", "eve"} {
		got := r.Must("admin", "user.delete", `{"user":"`+user+`","mode":"erase"}`)
		if got != `{"user":"`+user+`","mode":"erase","deleting":true}` {
			t.Error(got)
		}
		u, err := r.Log.Store.User("chat", user)
		if err != nil {
			t.Fatal(err)
		}
		room, err := r.Log.Store.Room(key("club"))
		if err != nil {
			t.Fatal(err)
		}
		page := &command.DeletePage{Key: u.Key, Run: u.Deletion.Run, Leave: []string{"club"}, Room: "club", Done: true}
		for seq := uint64(1); seq <= room.Head.Seq+1; seq++ {
			page.Entries = append(page.Entries, seq)
		}
		if res := r.Log.Apply(page); res.Outcome != command.Done {
			t.Fatalf("%+v", res)
		}
	}
	after := r.export(t, "bob", "club")
	if strings.Contains(after, `"ann"`) || strings.Contains(after, `"eve"`) || !strings.Contains(after, `"mentions":["`+storage.DeletedUser+`","bob"]`) {
		t.Error(after)
	}
	if got, err := r.ImportRoom(t.Context(), as("admin"), "copy", strings.NewReader(after)); err != nil || !got.Done {
		t.Errorf("%+v, %v", got, err)
	}
	got := r.Must("admin", "user.get", `{"user":"ann"}`)
	if !strings.Contains(got, `"deleted":"erase","removed":{"rooms":1,"messages":1,"states":0,"done_at":`) {
		t.Error(got)
	}
}
