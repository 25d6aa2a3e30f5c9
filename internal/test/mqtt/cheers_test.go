package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// tallied reads tallies until they add up to hearts, and returns the number of tallies.
func tallied(t *testing.T, c *mqtttest.Client, hearts uint64) (tallies int) {
	t.Helper()
	for got := uint64(0); got < hearts; tallies++ {
		var x struct{ Cheer map[string]uint64 }
		pk := c.Next()
		if err := json.Unmarshal(pk.Payload, &x); err != nil {
			t.Fatalf("%s: %v", pk.Payload, err)
		}
		if got += x.Cheer["heart"]; got > hearts {
			t.Fatalf("%d hearts of %d", got, hearts)
		}
	}
	return tallies
}

// TestCheers checks that many cheers, on one node and on three, give each reader only a few tallies and add nothing to
// the log.
func TestCheers(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, all []*testcluster.Node) {
		chat.OpenRoom(t, all, "r")
		var readers []*mqtttest.Client
		for i, n := range all {
			as := mqtttest.Flavours[i%len(mqtttest.Flavours)]
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprint("reader", i), ClientID: "r"})
			c.Subscribe("chat/rooms/r/tally")
			readers = append(readers, c)
		}
		var fans []*mqtttest.Client
		for i, n := range all {
			as := mqtttest.Flavours[(i+1)%len(mqtttest.Flavours)]
			fans = append(fans, mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprint("fan", i), ClientID: "f"}))
		}
		// Other nodes learn a moment later that a node has readers. They do not report earlier cheers to it.
		seen := map[string]bool{}
		sim.Eventually(t, "every reader hears every node", func() bool {
			for i, c := range fans {
				c.Publish(mqtttest.Message(fmt.Sprint("chat/rooms/r/cheer/ready", i), "", 0))
			}
			for i, c := range readers {
				for c.Waiting() > 0 {
					var x struct{ Cheer map[string]uint64 }
					if err := json.Unmarshal(c.Next().Payload, &x); err != nil {
						t.Fatal(err)
					}
					for name := range x.Cheer {
						seen[fmt.Sprint(i, name)] = true
					}
				}
			}
			return len(seen) == len(readers)*len(fans)
		})
		const each = 200
		began := clock.Now()
		for _, c := range fans {
			for k := range each {
				c.Publish(mqtttest.Message("chat/rooms/r/cheer/heart", "", byte(k%2)))
			}
		}
		for _, c := range readers {
			// The cheers of another node can miss the first tally.
			if n := tallied(t, c, uint64(each*len(all))); n > min(len(all), 2) && sim.IsActive() {
				t.Errorf("%d tallies", n)
			}
		}
		sim.ExpectTime(t, "all cheers are tallied", began, 0, time.Duration(min(len(all), 2))*time.Second)
		if got := chat.HeadSeq(t, all[0], "r"); got != 0 {
			t.Errorf("the log has %d entries", got)
		}
	})
}

// TestReactionsOfALargeRoom checks that reactions are not entries in a room with more than a hundred members or users
// online. They are in the tally and in the message that history returns.
func TestReactionsOfALargeRoom(t *testing.T) {
	t.Parallel()
	for _, large := range []string{"members", "online"} {
		t.Run(large, func(t *testing.T) {
			t.Parallel()
			chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) { reactInALargeRoom(t, nodes, large) })
		})
	}
}

func reactInALargeRoom(t *testing.T, nodes []*testcluster.Node, large string) {
	const many, reacting = 101, 50
	owner := chat.OpenRoom(t, nodes, "r")
	if large == "members" {
		for i := range many {
			chat.Call(t, owner, "room.invite", fmt.Sprintf(`{"room":"r","user":"u%d"}`, i))
		}
	}
	owner.Say("r", "react to this")
	at := chat.HeadSeq(t, nodes[0], "r")
	for _, n := range nodes {
		sim.Eventually(t, "every node has it", func() bool { return chat.HeadSeq(t, n, "r") == at })
	}
	last := nodes[len(nodes)-1]
	reader := mqtttest.Dial(t, last.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "reader", ClientID: "r"})
	reader.Subscribe("chat/rooms/r/tally")
	var clients []*mqtttest.Client
	for i := range many {
		c := mqtttest.Dial(t, nodes[i%len(nodes)].At(), mqtttest.Options{Flavour: mqtttest.Flavours[i%2], User: fmt.Sprint("u", i), ClientID: "c"})
		if large == "online" {
			c.Subscribe(chat.MsgFilter("r"))
		}
		clients = append(clients, c)
	}
	if large == "online" {
		for _, n := range nodes {
			sim.Eventually(t, "every node knows that many are online", func() bool {
				return strings.Contains(chat.Request(t, n, chat.Login(t, n, "owner"), "GET /rooms/r/presence", "").Body, `"mode":"count"`)
			})
		}
	}
	for _, c := range clients[:reacting] {
		c.Publish(mqtttest.Message("chat/rooms/r/send/reaction", fmt.Sprintf(`{"target":%d,"data":{"emoji":"👍","on":true}}`, at), 1))
	}
	for {
		var x struct {
			Reactions map[string]map[string]uint64
		}
		if err := json.Unmarshal(reader.Next().Payload, &x); err != nil {
			t.Fatal(err)
		}
		if x.Reactions[fmt.Sprint(at)]["👍"] == reacting {
			break
		}
	}
	if got := chat.HeadSeq(t, last, "r"); got != at {
		t.Errorf("%d reactions are entries", got-at)
	}
	sim.Eventually(t, "the owner's node has all reactions", func() bool {
		f, err := nodes[0].Store().Fold(chat.RoomKey("r"), at)
		return err == nil && len(f.Reactions) == 1 && f.Reactions[0].N == reacting
	})
	var page struct {
		Messages []struct{ Reactions map[string]uint64 }
	}
	if err := json.Unmarshal(chat.Call(t, owner, "history", `{"room":"r"}`), &page); err != nil || page.Messages[0].Reactions["👍"] != reacting {
		t.Errorf("%+v, %v", page, err)
	}
}
