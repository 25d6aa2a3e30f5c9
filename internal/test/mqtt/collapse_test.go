package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestCollapseKey sends several messages with one collapse_key. A connected client gets all of them. A client that was
// offline gets only the newest, and the number of skipped ones. History and search return only the newest; the log
// view has all.
func TestCollapseKey(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		rider := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "rider", ClientID: as.String()})
		rider.Say(room, "first")
		away := mqtttest.Options{Flavour: as, User: "away", ClientID: as.String(), Keep: true}
		c := mqtttest.Dial(t, n.At(), away)
		c.Subscribe(chat.MsgFilter(room), "chat/me/sync")
		c.Disconnect()
		live := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "live", ClientID: as.String()})
		live.Subscribe(chat.MsgFilter(room))
		for i := range 5 {
			// These messages get seqs 2 to 6.
			rider.Publish(mqtttest.Message(chat.SendTopic(room), fmt.Sprintf(`{"data":{"text":"at %d"},"collapse_key":"where"}`, i), 1))
		}
		rider.Say(room, "arrived") // seq 7
		chat.Collect(t, live, room, 2, 6)

		c = mqtttest.Dial(t, n.At(), away)
		for _, seq := range []uint64{6, 7} {
			if e := chat.Parse(t, c.Next()); e.Seq != seq {
				t.Errorf("seq %d, want %d", e.Seq, seq)
			}
		}
		var s struct {
			Skipped map[string]int
			Gap     bool
		}
		if err := json.Unmarshal(c.Next().Payload, &s); err != nil || s.Gap || s.Skipped["collapsed"] != 4 {
			t.Errorf("told %+v, %v", s, err)
		}
		asks := chat.Caller(t, n, as, "live")
		for what, want := range map[string]int{
			`history {"room":"` + room + `"}`:               3,
			`history {"room":"` + room + `","view":"log"}`:  3,
			`history {"room":"` + room + `","around":4}`:    3,
			`search {"room":"` + room + `","q":"at"}`:       1,
			`search {"room":"` + room + `","from":"rider"}`: 3,
		} {
			method, params, _ := strings.Cut(what, " ")
			sim.Eventually(t, what, func() bool { // the search index is updated a moment later
				var page struct{ Messages []struct{ Seq uint64 } }
				return json.Unmarshal(chat.Call(t, asks, method, params), &page) == nil && len(page.Messages) == want
			})
		}
		var sync struct {
			Rooms []struct{ Messages []struct{ Seq uint64 } }
		}
		if err := json.Unmarshal(chat.Call(t, chat.Caller(t, n, as, "live"), "sync", `{"rooms":{"`+room+`":1}}`), &sync); err != nil || len(sync.Rooms[0].Messages) != 2 {
			t.Errorf("sync: %+v, %v", sync, err)
		}
	})
}
