package transfer

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The audit record of a hold has the seq of the room's newest entry, which is not an action of the admin.
func TestUserExportHasNoActionForHold(t *testing.T) {
	r := newRig(t)
	r.Log.Apply(&command.RaiseLevel{Level: since.Newest})
	r.Must("admin", "room.create", `{"room":"club","kind":"public"}`)
	r.post("admin", "club", `{"data":{"text":"hello"}}`)
	r.Must("admin", "room.hold", `{"room":"club"}`)
	r.Must("admin", "room.release", `{"room":"club"}`)
	export, err := r.ExportUser(as("admin"), as("admin").User)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := export.WriteTo(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	if got := out.String(); strings.Count(got, "hello") != 1 || strings.Contains(got, `{"action":`) {
		t.Error(got)
	}
}
