package calls

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

func newFilesRig(t *testing.T) *rig {
	t.Helper()
	r := newRig(t, func(c *Config) { c.Files = func() bool { return true } })
	return r.rooms()
}

// upload records a file of alice in the room priv.
func (r *rig) upload(content string) command.FileInfo {
	r.t.Helper()
	f := command.FileInfo{ID: command.NewFileID(), Name: "cat.jpg", Content: contentOf(content)}
	if res := r.log.Apply(&command.AddFile{Room: key("priv"), From: command.Actor{User: "alice"}, File: f}); res.Outcome != command.Done {
		r.t.Fatalf("upload: %+v", res)
	}
	return f
}

func contentOf(content string) command.Content {
	return command.Content{Type: "image/jpeg", Size: int64(len(content)), SHA256: sha256.Sum256([]byte(content))}
}

// postJSON posts an envelope of alice to the room priv.
func (r *rig) postJSON(body string) (Posted, error) {
	return r.Post(r.t.Context(), as("alice"), PostInput{Room: "priv", ContentType: "application/json", Body: []byte(body)})
}

func (r *rig) mustPostJSON(body string) Posted {
	r.t.Helper()
	posted, err := r.postJSON(body)
	if err != nil {
		r.t.Fatalf("%s: %v", body, err)
	}
	return posted
}

func TestEveryViewHasTheFilesUntilTheMessageIsDeleted(t *testing.T) {
	r := newFilesRig(t)
	f := r.upload("bytes")
	body := `{"cid":"c","data":"look","files":["` + f.ID + `"]}`
	r.mustPostJSON(body) // seq 2
	r.mustPostJSON(`{"type":"edit","target":2,"data":"look again","meta":{}}`)
	if head := r.must("bob", "rooms.list", `{}`); !strings.Contains(head, `"file":"image/jpeg"`) {
		t.Errorf("the list of rooms: %s", head)
	}
	r.mustPostJSON(`{"thread":2,"data":"nice"}`)
	expect := func(want bool) {
		t.Helper()
		for _, c := range [][2]string{
			{"history", `{"room":"priv"}`},
			{"history", `{"room":"priv","view":"log"}`},
			{"history", `{"room":"priv","view":"timeline"}`},
			{"search", `{"room":"priv","q":"again"}`},
			{"threads.list", `{"room":"priv"}`},
		} {
			if got := r.must("bob", c[0], c[1]); strings.Contains(got, `"files":[`+string(f.AppendJSON(nil))+`]`) != want {
				t.Errorf("%s, files wanted: %v: %s", c, want, got)
			}
		}
	}
	expect(true)
	r.mustPostJSON(`{"type":"delete","target":2,"data":{}}`)
	expect(false)
	if !r.mustPostJSON(body).Duplicate {
		t.Error("the repeat is stored again")
	}
}

func TestOnlyNewMessagesHaveFiles(t *testing.T) {
	r := newFilesRig(t)
	payload := []byte(`{"data":1,"files":["` + r.upload("bytes").ID + `"]}`)
	admin := as("alice")
	admin.Admin = true
	_, state := r.DraftState(admin, "priv", "k", payload, envelope.Options{})
	_, broadcast := r.DraftBroadcast(admin, "", payload, envelope.Options{})
	_, will := r.Draft(admin, "priv", "", payload, envelope.Options{Will: true})
	for _, err := range []error{state, broadcast, will} {
		if err == nil || rpc.ProblemFrom(err).Code != problem.BadPayload {
			t.Errorf("got %v", err)
		}
	}
	if cmd, err := r.Draft(admin, "priv", "", payload, envelope.Options{}); err != nil || len(cmd.Files) != 1 {
		t.Errorf("a message: %+v, %v", cmd, err)
	}
}
