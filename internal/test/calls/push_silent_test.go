package calls

import (
	"testing"
	"time"
)

func TestSilentMessageMakesNoPush(t *testing.T) {
	inWorld(t, func(_ *testing.T, w *world) {
		const silent = `{"data":"handshake","silent":true,"meta":{"push":true}}`
		w.room("r", "bob")
		w.call("ann", "POST /rooms/r/messages", silent)
		w.expect(10 * time.Second)
		w.call("ann", "POST /rooms/r/messages", `{"data":"hello"}`)
		w.call("ann", "POST /rooms/r/messages", silent)
		w.expect(10*time.Second, "bob: ann: hello")
	})
}
