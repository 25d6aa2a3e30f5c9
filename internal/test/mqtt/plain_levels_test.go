package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestOneLimitOfTopicLevels tries the deepest topic, and one with a level more, in each place that takes a topic.
func TestOneLimitOfTopicLevels(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const key = "limits.topic_levels"
		n := start(t, "limits.ack_wait=5s")
		deepest := strings.Repeat("a/", 31) + "z"
		beyond := "a/" + deepest
		all := dial(t, n, options{Flavour: v5}).on("a/#", 1)
		exact := dial(t, n, options{Flavour: v5}).on(deepest, 1)
		member := dial(t, n, options{Flavour: v5}).on("$share/g/"+deepest, 1)
		arrives := func(payload string) {
			t.Helper()
			for _, c := range []client{all, exact, member} {
				c.expect(message(deepest, payload, 1))
			}
		}

		c := dial(t, n, options{Flavour: v5})
		if ack := c.SubscribeAs(nil, filter{Filter: beyond}); ack.ReasonCodes[0] != 0x97 || !strings.Contains(ack.Properties.ReasonString, key) {
			t.Errorf("SUBACK %x %q", ack.ReasonCodes, ack.Properties.ReasonString)
		}
		c.refused(message(beyond, "", 1), key)
		c.send(message(deepest, "publish", 1))
		arrives("publish")

		dial(t, n, options{Flavour: v5, Will: new(message(beyond, "will", 1))}).Cut()
		dial(t, n, options{Flavour: v5, Will: new(message(deepest, "will", 1))}).Cut()
		arrives("will")

		ann := chat.Login(t, n, "ann")
		if r := chat.Request(t, n, ann, "POST /publish", `{"qos":1,"topic":"`+beyond+`"}`); r.Status != 403 || !strings.Contains(r.Body, key) {
			t.Error(r)
		}
		chat.MustRequest(t, n, ann, "POST /publish", `{"qos":1,"payload":"http","topic":"`+deepest+`"}`)
		arrives("http")

		old := dial(t, n, options{})
		old.send(message(deepest, "3.1.1", 1))
		arrives("3.1.1")
		id, err := old.Send(message(beyond, "", 1))
		old.must(err)
		if old.Ended(); old.Answered(id) {
			t.Error("a client of MQTT 3.1.1 gets a PUBACK for a message that is dropped")
		}
		all.expectNoMore()
	})
}
