package shard_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/shard"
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
		w.change(shard.Served)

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
		expectUnknownUsers(t, w, admin, "ann", "bob")
		sim.Sleep(t, 70*time.Second) // nodes commit the last activity up to a minute late
		expectUnknownUsers(t, w, admin, "ann", "bob")
		for _, c := range readers {
			if c.Waiting() > 0 {
				t.Errorf("the next owner gets %s", c.Next().TopicName)
			}
		}
	})
}

// eachCatchUp runs a test whose cluster sends a lagging node its log, and one that sends it a snapshot. catchUp ends
// the isolation of w.old.
func eachCatchUp(t *testing.T, test func(t *testing.T, w *world, admin webtest.Caller, catchUp func())) {
	short := testcluster.Options{ShortLog: true, Set: []string{"cluster.trailing_logs=4", "cluster.snapshot_threshold=8"}}
	for name, o := range map[string]testcluster.Options{"log": {}, "snapshot": short} {
		t.Run(name, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				o := o
				o.Set = append([]string{"rooms.live_ttl=10m"}, o.Set...)
				w := newWorld(t, 3, o)
				leader := w.cluster.Leader()
				w.admin = at(w.admin, leader)
				test(t, w, w.admin, func() {
					if o.ShortLog {
						for range 200 { // also more entries than the leader caches
							say(t, w.admin, "more than the log keeps")
						}
						sim.EventuallyWithBackoff(t, "the log has lost what the node needs", func() bool {
							return leader.Node().Stats().LogFirst > w.old.Node().Stats().LogLast+1
						})
					}
					applied, _ := leader.Store().Applied()
					snapshots := w.old.Node().Stats().SnapshotsReceived
					w.cluster.Heal()
					sim.EventuallyWithBackoff(t, "the node has caught up", func() bool {
						own, _ := w.old.Store().Applied()
						return own >= applied
					})
					sim.Settle()
					if got := w.old.Node().Stats().SnapshotsReceived > snapshots; got != o.ShortLog {
						t.Fatalf("the node has received a snapshot: %v", got)
					}
				})
			})
		})
	}
}

func TestLaggingNodeKeepsNothingOfADeletedNamespace(t *testing.T) {
	eachCatchUp(t, func(t *testing.T, w *world, _ webtest.Caller, catchUp func()) {
		leader := w.cluster.Leader()
		ann := mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "shop/ann", ClientID: "phone"})
		ann.Publish(mqtttest.Message("shop/rooms/r/live/place/ann", `"at home"`, 1))
		w.cluster.Isolate(w.old)
		w.change(shard.Deleted)
		isDropped := func() bool { return leader.Store().Placement("shop").IsDropped }
		sim.EventuallyWithBackoff(t, "the deletion is done", isDropped)
		w.change(shard.Served)
		admin := w.login(leader, "shop/admin")
		say(t, admin, "first")
		readers := []*mqtttest.Client{mqtttest.Dial(t, leader.At(), mqtttest.Options{Flavour: v5, User: "shop/admin"})}
		readers[0].Subscribe("shop/rooms/r/live/#")
		catchUp()
		readers = append(readers, mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "shop/admin"}))
		readers[1].Subscribe("shop/rooms/r/live/#")

		if recent := w.old.Store().RecentEntries("shop")["r"]; recent != 1 && w.old.Node().Stats().SnapshotsReceived == 0 {
			t.Errorf("the new room has %d recent entries", recent)
		}
		for _, wait := range []time.Duration{time.Second, 70 * time.Second} {
			sim.Sleep(t, wait)
			expectUnknownUsers(t, w, admin, "ann")
		}
		for _, c := range readers {
			if c.Waiting() > 0 {
				t.Errorf("the next owner gets %s", c.Next().TopicName)
			}
		}
	})
}

func TestLaggingNodeDeliversNothingToAFormerOwner(t *testing.T) {
	eachCatchUp(t, func(t *testing.T, w *world, _ webtest.Caller, catchUp func()) {
		leader := w.cluster.Leader()
		say(t, w.login(w.old, "shop/ann"), "of the first owner")
		var formers []*mqtttest.Client
		for range 50 { // the more there are, the longer their check takes
			c := mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "shop/ann"})
			c.Subscribe("shop/rooms/r/msg/#")
			formers = append(formers, c)
		}
		w.cluster.Isolate(w.old)
		w.change(shard.Deleted)
		isDropped := func() bool { return leader.Store().Placement("shop").IsDropped }
		sim.EventuallyWithBackoff(t, "the deletion is done", isDropped)
		w.change(shard.Served)
		next := w.login(leader, "shop/ann")
		for range 3 {
			say(t, next, "of the next owner")
		}
		catchUp()
		for _, c := range formers {
			for c.Waiting() > 0 {
				if got := c.Next(); strings.Contains(string(got.Payload), "next owner") {
					t.Fatalf("a former owner gets %s", got.Payload)
				}
			}
		}
	})
}

// expectUnknownUsers checks that no node has events or presence of the users.
func expectUnknownUsers(t *testing.T, w *world, admin webtest.Caller, users ...string) {
	t.Helper()
	for _, n := range w.nodes {
		for _, op := range []string{"GET /users/{user}/events", "GET /users/{user}/presence"} {
			want := at(admin, n).Must(t, op, map[string]any{"user": "nobody"})
			for _, user := range users {
				got := at(admin, n).Must(t, op, map[string]any{"user": user})
				got["user"], want["user"] = "", ""
				if fmt.Sprint(got) != fmt.Sprint(want) {
					t.Errorf("%s for %s: %v, want %v", op, user, got, want)
				}
			}
		}
	}
}

func TestLaggingNodeKeepsNoLiveValueOfANameThatIsUsedAgain(t *testing.T) {
	const place = "chat/rooms/r/live/place/bob"
	for name, useAgain := range map[string]func(*testing.T, webtest.Caller){
		"room": func(t *testing.T, admin webtest.Caller) {
			admin.Must(t, "DELETE /rooms/r", nil)
			say(t, admin, "this creates a missing room")
		},
		"user": func(t *testing.T, admin webtest.Caller) {
			admin.Must(t, "DELETE /users/bob", map[string]any{"mode": "erase"})
			sim.EventuallyWithBackoff(t, "the name is used again", func() bool {
				status, _ := admin.Ask(t, "POST /users", map[string]any{"user": "bob", "password": "x"})
				return status < http.StatusMultipleChoices
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachCatchUp(t, func(t *testing.T, w *world, admin webtest.Caller, catchUp func()) {
				w.login(w.old, "bob").Must(t, "POST /publish", map[string]any{"topic": place, "payload": "at home"})
				w.cluster.Isolate(w.old)
				useAgain(t, admin)
				catchUp()
				cat := mqtttest.Dial(t, w.old.At(), mqtttest.Options{Flavour: v5, User: "cat"})
				cat.Subscribe(place)
				sim.Settle()
				if cat.Waiting() > 0 {
					t.Errorf("a new reader gets %q", cat.Next().Payload)
				}
			})
		})
	}
}
