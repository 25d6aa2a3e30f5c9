package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestExportOfARoomWithoutEntriesImports(t *testing.T) {
	asAdmin(t, func(_ *testing.T, admin caller) {
		ann := admin.as("ann")
		ann.expect("POST /rooms/r/messages", `{"data":"in the first room"}`)
		admin.expect("DELETE /rooms/r", "")
		sim.Settle()
		ann.expect("POST /rooms", `{"room":"r"}`)
		admin.expect("POST /rooms/copy/import", admin.expect("GET /rooms/r/export", ""), `"done":true`)
		ann.expect("GET /rooms/copy", "", `"role":"owner"`)
	})
}

func TestExportOfControlCharactersImports(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		text := strings.Repeat("\x1b", 256<<10)
		chat.MustRequest(t, admin.node, admin.token, "POST /rooms/r/messages", text, "Content-Type: text/plain")
		admin.expect("POST /rooms/copy/import", admin.expect("GET /rooms/r/export", ""), `"done":true`)
	})
}

func TestExportOfADirectRoomWithAnOwnerImports(t *testing.T) {
	asAdmin(t, func(_ *testing.T, admin caller) {
		ann := admin.as("ann")
		ann.expect("POST /rooms/dm~ann~bob/messages", `{"data":"hello"}`)
		admin.expect("POST /rooms/dm~ann~bob/role", `{"user":"ann","role":"owner"}`)
		export := admin.expect("GET /rooms/dm~ann~bob/export", "")
		admin.expect("DELETE /rooms/dm~ann~bob", "")
		sim.Settle()
		admin.expect("POST /rooms/dm~ann~bob/import", export, `"done":true`)
		ann.expect("GET /rooms/dm~ann~bob", "", `"role":"member"`)
	})
}
