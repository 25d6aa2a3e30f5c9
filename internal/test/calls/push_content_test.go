package calls

import (
	"bytes"
	"testing"
	"time"
)

func TestReplacedTextStaysOutOfThePush(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "bob")
		for _, c := range []struct {
			push, body string
			hasEntry   bool
		}{
			{`"Your code"`, "bob: ann: Your code", false},
			{`{"en":"Your turn"}`, "bob: ann: Your turn", false},
			{`true`, "bob: ann: New message", true},
		} {
			seq := w.post("ann", "r", `{"data":{"text":"hunter2"},"meta":{"push":`+c.push+`}}`)
			p := w.expect(time.Minute, c.body)[0]
			if bytes.Contains(p.Raw, []byte("hunter2")) != c.hasEntry || p.Payload.Seq != seq {
				t.Errorf("meta.push %s: %s", c.push, p.Raw)
			}
		}
	})
}
