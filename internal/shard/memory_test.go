package shard_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/shard"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestDeletedNamespaceLeavesNothingInMemory(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t, 3, testcluster.Options{})
		connect := func(n *testcluster.Node, user string) *mqtttest.Client {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "shop/" + user, ClientID: n.Name()})
			c.Subscribe("shop/rooms/r/live/#", "shop/rooms/r/stream")
			return c
		}
		seq := w.login(w.old, "shop/ann").Must(t, "POST /rooms/r/streams", nil)["seq"]
		connect(w.cluster.Leader(), "bob")
		ann := connect(w.old, "ann")
		ann.Publish(mqtttest.Message("shop/rooms/r/stream", fmt.Sprintf(`{"seq":%v,"text":"secret"}`, seq), 1))
		sim.Sleep(t, 2*time.Second)
		ann.Publish(mqtttest.Message("shop/rooms/r/live/place/ann", `"at home"`, 1))
		ann.Cut() // her presence and her live value stay for the grace period
		sim.Settle()
		w.deleteShop()
		sim.Settle() // the last connections end
		w.change(shard.Served)
		sim.Settle() // each node clears its memory in the background

		admin := w.login(w.old, "shop/admin")
		say(t, admin, "first")
		if again := admin.Must(t, "POST /rooms/r/streams", nil)["seq"]; again != seq {
			t.Fatalf("the new stream has the number %v, and the old one had %v", again, seq)
		}
		sim.Sleep(t, time.Second)
		var readers []*mqtttest.Client
		for _, n := range w.nodes {
			readers = append(readers, connect(n, "admin"))
			if text := at(admin, n).Must(t, fmt.Sprint("GET /rooms/r/streams/", seq), nil)["text"]; text != "" {
				t.Errorf("the new stream has the text %q", text)
			}
			if recent := n.Store().RecentEntries("shop")["r"]; recent != 2 {
				t.Errorf("the new room has %d recent entries", recent)
			}
		}
		expectUnknownUsers := func() {
			for _, n := range w.nodes {
				for _, op := range []string{"GET /users/{user}/events", "GET /users/{user}/presence"} {
					want := at(admin, n).Must(t, op, map[string]any{"user": "nobody"})
					for _, user := range []string{"ann", "bob"} {
						got := at(admin, n).Must(t, op, map[string]any{"user": user})
						got["user"], want["user"] = "", ""
						if fmt.Sprint(got) != fmt.Sprint(want) {
							t.Errorf("%s for %s: %v, want %v", op, user, got, want)
						}
					}
				}
			}
		}
		expectUnknownUsers()
		sim.Sleep(t, 70*time.Second) // nodes commit the last activity up to a minute late
		expectUnknownUsers()
		for _, c := range readers {
			if c.Waiting() > 0 {
				t.Errorf("the next owner gets %s", c.Next().TopicName)
			}
		}
	})
}
