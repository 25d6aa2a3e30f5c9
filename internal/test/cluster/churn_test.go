package cluster

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// churner is a device that connects and disconnects.
type churner struct {
	o     mqtttest.Options
	c     *mqtttest.Client
	rooms map[string]bool
}

// follower tracks who is present in a room by the messages it gets.
type follower struct {
	c      *mqtttest.Client
	room   string
	v      uint64
	online map[string]bool
	counts string
}

// hear applies the messages that have arrived.
func (f *follower) hear(t testing.TB) {
	t.Helper()
	for f.c.Waiting() > 0 {
		f.take(t, f.c.Next())
	}
}

func (f *follower) take(t testing.TB, pk packets.Packet) {
	t.Helper()
	if pk.TopicName == "chat/rooms/"+f.room+"/occupancy" {
		f.counts = string(pk.Payload)
		return
	}
	var m struct {
		Mode, Event, User string
		V                 uint64
		Online            []struct{ User string }
	}
	if err := json.Unmarshal(pk.Payload, &m); err != nil {
		t.Fatalf("%s: %v", pk.Payload, err)
	}
	switch {
	case m.Mode != "":
		f.online = map[string]bool{}
		for _, o := range m.Online {
			f.online[o.User] = true
		}
	case m.V != f.v+1:
		t.Fatalf("v %d after %d", m.V, f.v)
	case m.Event == "leave":
		delete(f.online, m.User)
	default:
		f.online[m.User] = true
	}
	f.v = m.V
}

// TestPresenceIsWhatTheSocketsSay checks presence after many changes. Devices connect, disconnect, lose their
// connection, subscribe, unsubscribe and change nodes, and links between nodes fail. Afterwards every node and every
// follower must agree with the open sockets.
func TestPresenceIsWhatTheSocketsSay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		churn(t, c, 5, func() {})
	})
}

// TestPresenceAfterAnHourOfChurn does the same with pauses between the changes: for two minutes, and in the full form
// for more than an hour. Some interrupted devices return within the grace, some after it.
func TestPresenceAfterAnHourOfChurn(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		rng := rand.New(rand.NewPCG(3, 4))
		began := clock.Now()
		churn(t, c, scale.Of(2, 8), func() { sim.Sleep(t, time.Duration(rng.IntN(scale.Of(2_000, 17_000)))*time.Millisecond) })
		if passed := clock.Since(began); passed < scale.Of(2*time.Minute, time.Hour) {
			t.Errorf("it took only %v", passed)
		}
	})
}

// churn runs the given number of rounds. It calls pause before each change.
func churn(t *testing.T, c *testcluster.Cluster, rounds int, pause func()) {
	t.Helper()
	rooms := []string{"r", "s"}
	for _, room := range rooms {
		chat.OpenRoom(t, c.Nodes, room)
	}
	var followers []*follower
	for i, n := range c.Nodes {
		for _, room := range rooms {
			f := &follower{room: room, c: mqtttest.Dial(t, n.At(), mqtttest.Options{
				Flavour: mqtttest.Flavours[i], User: "watcher", ClientID: fmt.Sprint(room, i),
			})}
			f.c.Subscribe("chat/rooms/"+room+"/presence", "chat/rooms/"+room+"/occupancy")
			followers = append(followers, f)
		}
	}
	rng := rand.New(rand.NewPCG(1, 2))
	var all []*churner
	for i := range 24 {
		o := mqtttest.Options{
			Flavour: mqtttest.Flavours[i%4], User: fmt.Sprint("u", i/2), ClientID: fmt.Sprint("d", i%2), Keep: i%3 == 0,
		}
		if i%8 == 7 {
			o = mqtttest.Options{Flavour: o.Flavour}
		}
		all = append(all, &churner{o: o, rooms: map[string]bool{}})
	}
	subscribe := func(x *churner) {
		room := rooms[rng.IntN(2)]
		if f := "chat/rooms/" + room + "/msg/#"; x.rooms[room] {
			x.c.Unsubscribe(f)
			delete(x.rooms, room)
		} else {
			x.c.Subscribe(f)
			x.rooms[room] = true
		}
	}
	for range rounds {
		for range 60 {
			pause()
			x := all[rng.IntN(len(all))]
			switch k := rng.IntN(10); {
			case x.c == nil, k < 2: // it may be connected: then the older connection ends
				again := x.c != nil && x.o.User != ""
				if x.c != nil && !again {
					continue // a guest has no device id to take over
				}
				now := mqtttest.Dial(t, c.Nodes[rng.IntN(3)].At(), x.o)
				if again {
					x.c.Ended()
				}
				if x.c = now; !now.Connack.SessionPresent {
					clear(x.rooms)
				}
			case k < 4:
				x.c.Cut()
				x.c = nil
				if !x.o.Keep {
					clear(x.rooms)
				}
			case k < 6:
				x.c.Disconnect()
				x.c = nil
			default:
				subscribe(x)
			}
		}
		followers := c.Followers()
		c.Cut(followers[0], followers[1]) // the log still works without this link
		for range 20 {                    // the nodes exchange these changes when the link is back
			if x := all[rng.IntN(len(all))]; x.c != nil {
				subscribe(x)
			}
		}
		c.Heal()
		c.Meet()
	}
	agree(t, c.Nodes, followers, all)
	for _, x := range all {
		if x.c != nil {
			x.c.Disconnect()
			x.c = nil
		}
	}
	agree(t, c.Nodes, followers, all)
}

// agree waits until the presence on all nodes and followers matches the devices.
func agree(t testing.TB, nodes []*testcluster.Node, followers []*follower, all []*churner) {
	t.Helper()
	users := map[string]int{}
	for _, x := range all {
		if x.c != nil && x.o.User != "" {
			users[x.o.User]++
		}
	}
	var why string
	for _, room := range []string{"r", "s"} {
		who, total, guests := map[string]int{}, 0, 0
		for _, x := range all {
			if x.c == nil || !x.rooms[room] {
				continue
			}
			total++
			if x.o.User == "" {
				guests++
			} else {
				who[x.o.User]++
			}
		}
		same := func() bool {
			for _, n := range nodes {
				p := n.Broker().RoomPresence(chat.RoomKey(room))
				got := map[string]int{}
				for _, o := range p.Online {
					got[o.User] = o.Devices
				}
				why = fmt.Sprintf("%s says %+v; there are %v, %d guests", n.Name(), p, who, guests)
				if !maps.Equal(got, who) || p.Connections != uint64(total) || p.Users != uint64(len(who)+guests) {
					return false
				}
				for u := range 12 {
					name := fmt.Sprint("u", u)
					want := calls.NewUserPresence(users[name], 0)
					if p := n.Broker().UserPresence("chat", name); p.Devices != want.Devices || p.Status != want.Status {
						why = fmt.Sprintf("%s says %+v of %s, who has %d", n.Name(), p, name, users[name])
						return false
					}
				}
			}
			for _, f := range followers {
				if f.hear(t); f.room != room {
					continue
				}
				why = fmt.Sprintf("a reader knows %v and %s; there are %v", f.online, f.counts, who)
				counts := fmt.Sprintf(`{"users":%d,"connections":%d}`, len(who)+guests, total)
				if len(f.online) != len(who) || f.counts != counts {
					return false
				}
				for user := range who {
					if !f.online[user] {
						return false
					}
				}
			}
			return true
		}
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(why)
			}
		})
		sim.Eventually(t, "all say what there is in "+room, same)
	}
}

// TestALostNodesUsersGoOffline checks that exactly the users of a lost node go offline, when the log says that it is
// lost. They are online again when the node is back.
func TestALostNodesUsersGoOffline(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		chat.OpenRoom(t, c.Nodes, "r")
		gone, stay := c.Followers()[0], c.Leader()
		each := scale.Of(30, 150)
		for i := range 2 * each {
			n := gone
			if i%2 == 1 {
				n = stay
			}
			d := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[i/2%4], User: fmt.Sprint("u", i), ClientID: "d", Keep: i%6 < 2})
			d.Subscribe("chat/rooms/r/#")
		}
		online := func(n *testcluster.Node) (of [2]int) {
			for i := range 2 * each {
				if n.Broker().UserPresence("chat", fmt.Sprint("u", i)).Devices > 0 {
					of[i%2]++
				}
			}
			return of
		}
		lost := func() bool {
			nodes, err := stay.Store().Nodes()
			if err != nil {
				t.Fatal(err)
			}
			for _, n := range nodes {
				if n.Name == gone.Name() {
					return !n.Up
				}
			}
			return false
		}
		sim.Eventually(t, "all are online", func() bool { return online(stay) == [2]int{each, each} && online(gone) == [2]int{each, each} })
		c.Isolate(gone)
		began := clock.Now()
		sim.Eventually(t, "the log says that the node is lost", func() bool {
			of, isLost := online(stay), lost()
			if of != [2]int{each, each} && !isLost {
				t.Fatalf("before the log says that the node is lost, %v are online", of)
			}
			return isLost
		})
		sim.ExpectTime(t, "the node is lost", began, 10*time.Second-700*time.Millisecond, 11*time.Second) // 10 s after its last answer
		sim.Eventually(t, "its users are offline, and no others", func() bool { return online(stay) == [2]int{0, each} })
		sim.Eventually(t, "the room knows it", func() bool {
			return stay.Broker().RoomPresence(chat.RoomKey("r")).Connections == uint64(each)
		})
		if of := online(gone); of != [2]int{each, each} {
			t.Errorf("the node that is cut off says %v", of)
		}
		c.Heal()
		sim.Eventually(t, "its users are back", func() bool { return online(stay) == [2]int{each, each} && online(gone) == [2]int{each, each} })
	})
}
