package features

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestLiveValueEndsWithItsRoomAndItsWriter(t *testing.T) {
	for name, deletion := range map[string]string{"room": "DELETE /rooms/r", "writer": "DELETE /users/ann?mode=erase"} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, testcluster.Options{}, func(t *testing.T, r room) {
				const place = "chat/rooms/r/live/place/ann"
				r.expect("ann", "POST /publish", `{"topic":"`+place+`","payload":"at home"}`, `"id"`)
				r.dial("bob", place).Next()
				r.expect("admin", deletion, "", `!"code"`)
				sim.Settle()
				r.expect("cat", "POST /rooms/r/messages", `{"data":"this creates a missing room"}`, `"seq"`)
				cat := r.dial("cat", place)
				sim.Settle()
				if cat.Waiting() > 0 {
					t.Errorf("a new reader gets %q", cat.Next().Payload)
				}
			})
		})
	}
}
