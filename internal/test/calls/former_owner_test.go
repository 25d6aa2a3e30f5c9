package calls

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
)

// passNameOn deletes a user, and returns the next person with that name.
func (c caller) passNameOn(user, mode string) caller {
	c.t.Helper()
	c.expect("DELETE /users/"+user+"?mode="+mode, "")
	sim.Eventually(c.t, "the deletion ends", func() bool {
		return strings.Contains(c.expect("GET /users/"+user, ""), "done_at")
	})
	c.expect("POST /users", `{"user":"`+user+`"}`)
	sim.Sleep(c.t, time.Second)
	return c.as(user)
}

func TestOlderExportGivesTheNextOwnerOfANameNothing(t *testing.T) {
	for mode, texts := range map[string][]string{
		"erase":     {"!first words", "!better words", "!his topic", "!reply of his", `!"files"`, `!"replies"`},
		"anonymise": {"better words", "his topic", "reply of his", `"files"`},
	} {
		t.Run(mode, func(t *testing.T) {
			asAdmin(t, func(t *testing.T, admin caller) {
				ann, bob := admin.as("ann"), admin.as("bob")
				bob.expect("POST /rooms", `{"room":"r","kind":"private","members":["ann"]}`)
				file := chat.Upload(t, bob.node, bob.token, "r", "his notes")
				bob.expect("POST /rooms/r/messages", `{"data":{"text":"first words"},"files":["`+file+`"]}`, `"seq":2`)
				bob.expect("POST /rooms/r/messages", `{"type":"edit","target":2,"data":{"text":"better words"}}`)
				ann.expect("POST /rooms/r/messages", `{"data":{"text":"her words"},"mentions":["bob"]}`)
				bob.expect("POST /rooms/r/messages", `{"type":"reaction","target":4,"data":{"emoji":"👍"}}`)
				bob.expect("POST /rooms/r/messages", `{"data":{"text":"reply of his"},"reply_to":4}`)
				bob.expect("PUT /rooms/r/state/topic", `{"data":"his topic"}`)
				export := admin.expect("GET /rooms/r/export", "")

				next := admin.passNameOn("bob", mode)
				admin.expect("POST /rooms/again/import", export, `"done":true`, `"left_out":["bob"]`)
				next.expect("GET /rooms/again/messages", "", code("not_member"))
				next.expect("GET /users/bob/export", "", "!again")
				next.expect("GET /me/files", "", `"used":0`)
				views := ann.expect("GET /rooms/again/messages", "") + ann.expect("GET /rooms/again/state/topic", "", "!bob")
				expectTexts(t, "what ann sees", views, append(texts, "her words", "!first words", "!👍", "!bob")...)
				admin.expect("GET /rooms/again/export", "", "!bob")

				// A newer export means the new owner.
				admin.expect("POST /rooms/again/invite", `{"user":"bob"}`)
				next.expect("POST /rooms/again/messages", `{"data":{"text":"new words"}}`)
				admin.expect("POST /rooms/third/import", admin.expect("GET /rooms/again/export", ""), "!left_out")
				next.expect("GET /rooms/third/messages", "", "new words", `"user":"bob"`)
			})
		})
	}
}

func TestImportedDirectRoomStaysClosedToTheNextOwnerOfAName(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		const room = "/rooms/dm~ann~bob"
		ann := admin.as("ann")
		ann.expect("POST "+room+"/messages", `{"data":{"text":"between us"}}`)
		before := admin.expect("GET "+room+"/export", "")
		next := admin.passNameOn("bob", "anonymise")
		after := admin.expect("GET "+room+"/export", "")
		for _, export := range []string{before, after} {
			admin.expect("DELETE "+room, "")
			admin.expect("POST "+room+"/import", export, `"done":true`)
			ann.expect("GET "+room+"/messages", "", "between us")
			next.expect("GET "+room+"/messages", "", code("not_member"))
		}
	})
}
