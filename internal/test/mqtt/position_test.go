package mqtt

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// accountedFor returns the seqs that a client has received by now, as entries or within gaps.
func accountedFor(t *testing.T, c *mqtttest.Client) map[uint64]bool {
	t.Helper()
	sim.Settle()
	seqs := map[uint64]bool{}
	for c.Waiting() > 0 {
		var got struct {
			Seq, From, To json.RawMessage
			Gap           bool
		}
		number := func(raw json.RawMessage) (n uint64) {
			if err := json.Unmarshal(raw, &n); err != nil {
				t.Fatal(err)
			}
			return n
		}
		if err := json.Unmarshal(c.Next().Payload, &got); err != nil {
			t.Fatal(err)
		}
		if got.Seq != nil {
			seqs[number(got.Seq)] = true
		}
		for seq := uint64(1); got.Gap && seq <= number(got.To); seq++ {
			seqs[seq] = seqs[seq] || seq >= number(got.From)
		}
	}
	return seqs
}

// TestPositionOutlastsALossOfAccess lets a session miss a message, and then lose and regain its access. Whatever
// happens in between, the session must get the message or a gap.
func TestPositionOutlastsALossOfAccess(t *testing.T) {
	t.Parallel()
	for _, steps := range []string{
		"kick invite connect",
		"kick connect cut invite connect",
		"kick connect invite",
		"kick connect wait crash invite connect",
		"ban connect cut unban invite connect",
		"kick connect deafen invite cut connect",
	} {
		for _, rooms := range []string{"r", "+"} {
			sim.Run(t, steps+" "+rooms, func(t *testing.T) {
				n := testcluster.Start(t, testcluster.Options{Memory: true})
				ann := chat.Login(t, n, "ann")
				chat.MustRequest(t, n, ann, "POST /rooms", `{"room":"r","kind":"private","members":["bob"]}`)
				o := mqtttest.Options{User: "bob", ClientID: "b", Keep: true, Manual: true}
				c := mqtttest.Dial(t, n.At(), o)
				c.Subscribe(chat.MsgFilter(rooms), "chat/me/sync")
				c.Disconnect()
				sim.Settle()
				chat.MustRequest(t, n, ann, "POST /rooms/r/messages", `{"data":{"text":"missed"}}`)
				missed := chat.HeadSeq(t, n, "r")
				for step := range strings.FieldsSeq(steps) {
					switch step {
					case "connect":
						c = mqtttest.Dial(t, n.At(), o)
					case "deafen":
						c.Pause()
					case "cut":
						c.Cut()
					case "wait":
						sim.Sleep(t, 15*time.Second)
					case "crash":
						n.Crash()
					default:
						chat.MustRequest(t, n, ann, "POST /rooms/r/"+step, `{"user":"bob"}`)
					}
					sim.Sleep(t, time.Second)
				}
				if got := accountedFor(t, c); !got[missed] {
					t.Errorf("entry %d is neither delivered nor declared: %v", missed, got)
				}
			})
		}
	}
}

// TestRepeatsAfterABriefConnection ends a connection before it has got again what a crashed node had sent.
func TestRepeatsAfterABriefConnection(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Memory: true, Set: []string{"limits.window=2"}})
		sim.Eventually(t, "the store has the newest rules", func() bool { return n.Store().Level() >= 8 })
		o := mqtttest.Options{User: "bob", ClientID: "b", Keep: true}
		c := mqtttest.Dial(t, n.At(), o)
		c.Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"}), "r", 0, 10)
		chat.Collect(t, c, "r", 1, 10)
		n.Crash()
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"}).Say("other", "moves the position")

		o.Manual = true
		c = mqtttest.Dial(t, n.At(), o)
		c.Next()
		c.Cut()
		sim.Settle()
		o.Manual = false
		c = mqtttest.Dial(t, n.At(), o)
		for seq := uint64(0); seq < 10; {
			pk := c.Next()
			seq = chat.Parse(t, pk).Seq
			if !pk.FixedHeader.Dup {
				t.Errorf("entry %d comes again without DUP", seq)
			}
		}
	})
}
