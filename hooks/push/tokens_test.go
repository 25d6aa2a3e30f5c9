package push

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

func TestSuspensionLastsAnHour(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		var s suspensions
		token := &storage.Push{Provider: "fcm", Token: "t"}
		s.add("chat", token)
		sim.Sleep(t, time.Hour-time.Millisecond)
		if !s.has("chat", token) || s.has("shop", token) || s.has("chat", &storage.Push{Provider: "fcm", Token: "new"}) {
			t.Error("only the token itself must be suspended, for the whole hour")
		}
		if sim.Sleep(t, time.Millisecond); s.has("chat", token) {
			t.Error("the token is suspended after an hour")
		}
	})
}
