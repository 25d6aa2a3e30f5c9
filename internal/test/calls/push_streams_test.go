package calls

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

func TestStreamMakesTwoEntriesAndOnePush(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "bob")
		w.call("ann", "POST /rooms/r/streams", `{"mentions":["bob"],"meta":{"push":true}}`)
		ann := mqtttest.Dial(t, w.node.At(), mqtttest.Options{User: "ann"})
		for range 2000 {
			ann.Publish(mqtttest.Message("chat/rooms/r/stream", `{"seq":2,"text":"x"}`, 1))
		}
		w.expect(10 * time.Second)
		w.call("ann", "POST /rooms/r/streams/2/end", `{"text":"whole"}`)
		if pushes := w.take(10 * time.Second); len(pushes) != 1 || pushes[0].Payload.Seq != 2 || chat.HeadSeq(t, w.node, "r") != 3 {
			t.Errorf("pushes: %v", pushes)
		}
		w.call("ann", "POST /rooms/r/streams", "{}")
		w.call("ann", "POST /rooms/r/streams/4/end", `{"text":"whole"}`)
		w.expect(10*time.Second, "bob: ann: whole")
	})
}
