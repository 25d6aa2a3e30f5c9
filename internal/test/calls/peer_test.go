package calls

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestDirectRoomDoesNotShowTheNextOwnerOfAName(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann := admin.as("ann")
		admin.expect("POST /users", `{"user":"bob","name":"The first"}`)
		ann.expect("POST /rooms/dm~ann~bob/messages", `{"data":"hello"}`)
		admin.expect("DELETE /users/bob?mode=erase", "")
		sim.Sleep(t, 10*time.Second)
		admin.expect("POST /users", `{"user":"bob","name":"The second"}`)
		ann.expect("GET /rooms", "", `"peer":{"user":"bob"}`)
		ann.expect("GET /rooms/dm~ann~bob", "", `"peer":{"user":"bob"}`)
	})
}
