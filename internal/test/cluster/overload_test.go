package cluster

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const loadText = "part of the load"

// logCosts gives the raft logs of a cluster a capacity, since simulated time knows no CPU time.
type logCosts struct {
	perSync, perMessage atomic.Int64
	uneven              atomic.Pointer[func(sync int) time.Duration] // adds to the numbered sync of each disk
}

type costlyDisk struct {
	vfs.FS
	costs *logCosts
}

func (d costlyDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return d.wrap(name)(d.FS.Create(name, category))
}

func (d costlyDisk) OpenReadWrite(name string, c vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	return d.wrap(name)(d.FS.OpenReadWrite(name, c, o...))
}

func (d costlyDisk) wrap(name string) func(vfs.File, error) (vfs.File, error) {
	return func(f vfs.File, err error) (vfs.File, error) {
		if err != nil || !strings.HasSuffix(name, ".wal") {
			return f, err
		}
		return &costlySegment{File: f, costs: d.costs}, nil
	}
}

type costlySegment struct {
	vfs.File
	costs    *logCosts
	unsynced atomic.Int64 // messages
	syncs    atomic.Int64
}

func (f *costlySegment) WriteAt(p []byte, offset int64) (int, error) {
	f.unsynced.Add(int64(bytes.Count(p, []byte(loadText))))
	return f.File.WriteAt(p, offset)
}

func (f *costlySegment) Sync() error {
	if delay := f.costs.uneven.Load(); delay != nil {
		<-time.After((*delay)(int(f.syncs.Add(1))))
	}
	<-time.After(time.Duration(f.costs.perSync.Load() + f.unsynced.Swap(0)*f.costs.perMessage.Load()))
	return f.File.Sync()
}

// options returns the options of nodes with these costs.
func (c *logCosts) options(set ...string) testcluster.Options {
	return testcluster.Options{
		Set: append(set, withoutRates.Set...), Memory: true,
		Faults: func(disk vfs.FS) vfs.FS { return costlyDisk{disk, c} },
	}
}

// clear must run before the nodes stop. A stop waits for mutexes, which would hold simulated time.
func (c *logCosts) clear() {
	c.perSync.Store(0)
	c.perMessage.Store(0)
	c.uneven.Store(nil)
}

// startSlowNode starts a node that commits 200 messages of the load a second, so that one turn takes 80 ms.
func startSlowNode(t *testing.T, set ...string) *testcluster.Node {
	costs := new(logCosts)
	n := testcluster.Start(t, costs.options(set...))
	t.Cleanup(costs.clear)
	costs.perMessage.Store(int64(5 * time.Millisecond))
	return n
}

// offerLoad lets users share a rate of messages for a time, whatever the nodes acknowledge. Its result waits for all
// acknowledgements, and returns how long the whole load took.
func offerLoad(t *testing.T, n *testcluster.Node, users, perSecond int, d time.Duration) func() time.Duration {
	var clients []*mqtttest.Client
	for i := range users {
		o := mqtttest.Options{User: fmt.Sprint("heavy", i), Hears: 5 * time.Minute}
		clients = append(clients, mqtttest.Dial(t, n.At(), o))
	}
	var running sync.WaitGroup
	began := time.Now()
	for i := range perSecond * int(d/time.Second) {
		running.Go(func() {
			const tick = 50 * time.Millisecond // Each distinct time costs the simulation a round.
			<-time.After((time.Duration(i) * time.Second / time.Duration(perSecond)).Truncate(tick))
			ack, err := clients[i%users].TryPublish(mqtttest.Message(chat.SendTopic("lobby"), loadText, 1))
			if err != nil || ack.ReasonCode != 0 {
				t.Errorf("message %d of the load: %#x, %v", i, ack.ReasonCode, err)
			}
		})
	}
	return func() time.Duration {
		running.Wait()
		return time.Since(began)
	}
}

func hasAlert(n *testcluster.Node, name string) bool {
	return strings.Contains(fmt.Sprint(n.Alerts()), name)
}

func TestOverloadDelaysOnlyItsCause(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const capacity, duration = 200, 12 * time.Second
		n := startSlowNode(t, "limits.ack_wait=4s") // A heavy user waits far longer than that.
		finish := offerLoad(t, n, 150, 3*capacity, duration)
		sim.Sleep(t, 3*time.Second)
		for i := range 4 {
			began := time.Now()
			light := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("light", i), Keep: true, ClientID: "phone"})
			light.Subscribe("chat/me/reply")
			sim.ExpectTime(t, "the start of a stored session", began, 0, 2*time.Second)

			began = time.Now()
			if err := light.Ping(); err != nil {
				t.Fatal(err)
			}
			light.Publish(mqtttest.Message("chat/me/rpc/history", `{"params":{"room":"lobby","limit":1}}`, 1))
			light.Next()
			sim.ExpectTime(t, "a ping and a read", began, 0, 50*time.Millisecond)

			light.Say("lobby", "hello")
			sim.ExpectTime(t, "a message over MQTT", began, 0, time.Second)

			web := webtest.Login(t, n.Addr("web"), fmt.Sprint("web", i), "x")
			began = time.Now()
			web.Must(t, "POST /rooms/lobby/messages", map[string]any{"data": "hello"})
			sim.ExpectTime(t, "a message over HTTP", began, 0, time.Second)
		}
		if took, limit := finish(), 3*duration*10/9; took > limit {
			t.Errorf("the load takes %v; at 0.9 of the capacity it would take %v", took, limit)
		}
		if !hasAlert(n, "overloaded") {
			t.Errorf("no alert names the overload: %v", n.Alerts())
		}
		sim.Sleep(t, 75*time.Second)
		if hasAlert(n, "overloaded") {
			t.Error("the alert outlasts the overload")
		}
	})
}

func TestFloodOverHTTPTakesTurnsToo(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startSlowNode(t)
		backend := webtest.Login(t, n.Addr("web"), "admin", "x")
		light := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
		var flood sync.WaitGroup
		defer flood.Wait()
		for range 1600 {
			flood.Go(func() {
				if status, body := backend.Send(t, "POST /rooms/lobby/messages", `{"data":"`+loadText+`"}`); status != 201 {
					t.Errorf("a message of the flood: %d %s", status, body)
				}
			})
		}
		sim.Sleep(t, 4*time.Second)
		began := time.Now()
		light.Say("lobby", "hello")
		sim.ExpectTime(t, "the message of another user", began, 0, time.Second)
		began = time.Now()
		backend.Must(t, "POST /rooms/lobby/ban", map[string]any{"user": "troll"})
		sim.ExpectTime(t, "a ban", began, 0, time.Second)
	})
}

func TestWaitingMessagesKeepTheirOrderAndOutlastTheirSocket(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startSlowNode(t)
		sensor := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "sensor"})
		sensor.Subscribe("chat/me/reply")
		sensor.Say("meters", "ready")
		finish := offerLoad(t, n, 50, 500, 2*time.Second)
		sim.Sleep(t, 2*time.Second)
		send := func(topic, payload string, times int) {
			for i := range times {
				message := mqtttest.Message(topic, strings.ReplaceAll(payload, "N", fmt.Sprint(i)), 0)
				if _, err := sensor.Send(message); err != nil {
					t.Fatal(err)
				}
			}
		}
		began := time.Now()
		send(chat.SendTopic("meters"), "first N", 2)
		send("chat/me/rpc/mod.announce", `{"params": {"room": "meters", "text": "the call"}}`, 1)
		if err := sensor.Ping(); err != nil {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "a ping behind waiting messages", began, 0, 50*time.Millisecond)
		if reply := sensor.Next().Payload; !bytes.Contains(reply, []byte(`"seq":4,`)) {
			t.Errorf("the announcement does not follow the three messages: %s", reply)
		}
		sim.ExpectTime(t, "a call behind waiting messages", began, 0, 5*time.Second)

		send(chat.SendTopic("meters"), "second N", 2)
		sensor.Cut()
		finish()
		_, page := webtest.Login(t, n.Addr("web"), "sensor", "x").Send(t, "GET /rooms/meters/messages", "")
		for _, text := range []string{"first 0", "first 1", "second 0", "second 1"} {
			_, rest, found := bytes.Cut(page, []byte(text))
			if !found {
				t.Fatalf("%q is missing, or out of order", text)
			}
			page = rest
		}
	})
}

// A long commit time is no overload, so the window must grow with it.
func TestWindowKeepsUpWithLongCommits(t *testing.T) {
	t.Parallel()
	const duration = 12 * time.Second
	for name, c := range map[string]struct {
		impair func(*testcluster.Cluster, *logCosts)
		lag    time.Duration // of the last acknowledgement
	}{
		"slow syncs": {func(_ *testcluster.Cluster, costs *logCosts) {
			costs.perSync.Store(int64(300 * time.Millisecond))
		}, 2 * time.Second},
		"distant nodes": {func(c *testcluster.Cluster, _ *logCosts) {
			for _, n := range c.Followers() {
				c.MoveAway(n, 2*roundTrip)
			}
		}, time.Second},
		"an election": {func(c *testcluster.Cluster, _ *logCosts) { c.Isolate(c.Leader()) }, 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				costs := new(logCosts)
				cluster := testcluster.StartCluster(t, 3, 0, costs.options())
				defer costs.clear()
				follower := cluster.Followers()[0]
				finish := offerLoad(t, follower, 20, 300, duration)
				sim.Sleep(t, time.Second)
				c.impair(cluster, costs)
				if lag := finish() - duration; lag > c.lag {
					t.Errorf("the last message is acknowledged %v after the load's end, want at most %v", lag, c.lag)
				}
				if hasAlert(follower, "overloaded") {
					t.Error("an alert reports an overload")
				}
				cluster.Heal()
			})
		})
	}
}

// An idle node can put any number of messages in one sync, however long that takes.
func TestWindowKeepsUpWithAnUnevenDisk(t *testing.T) {
	t.Parallel()
	const duration, ms = 12 * time.Second, time.Millisecond
	every := func(n int, d time.Duration) func(int) time.Duration {
		return func(sync int) time.Duration { return d * time.Duration(1-min(sync%n, 1)) }
	}
	for name, delay := range map[string]func(sync int) time.Duration{
		"every third sync is slow": every(3, 600*ms),
		"every other sync is slow": every(2, 400*ms),
		"a stall now and then":     every(60, 1500*ms),
		"random times": func(sync int) time.Duration {
			return time.Duration(rand.New(rand.NewPCG(1, uint64(sync))).ExpFloat64()*200) * ms
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				costs := new(logCosts)
				n := testcluster.Start(t, costs.options())
				defer costs.clear()
				finish := offerLoad(t, n, 50, 1000, duration)
				sim.Sleep(t, time.Second)
				costs.uneven.Store(&delay)
				if lag := finish() - duration; lag > 3*time.Second {
					t.Errorf("the last message is acknowledged %v after the load's end, want at most 3s", lag)
				}
			})
		})
	}
}

// While nothing commits, the window admits no more, and the backlog is gone soon after the quorum is back.
func TestWindowOutlastsALostQuorum(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const duration = 12 * time.Second
		cluster := testcluster.StartCluster(t, 3, 0, new(logCosts).options())
		n := cluster.Leader()
		finish := offerLoad(t, n, 20, 300, duration)
		sim.Sleep(t, time.Second)
		cluster.Isolate(n)
		sim.Sleep(t, 5*time.Second)
		if pending, _ := n.Node().Pending(); pending > 200 {
			t.Errorf("%v commands wait in the log", pending)
		}
		cluster.Heal()
		if lag := finish() - duration; lag > 100*time.Millisecond {
			t.Errorf("the last message is acknowledged %v after the load's end", lag)
		}
	})
}

// The delay that other nodes cause looks fixed to a follower. Its window must still not grow without end.
func TestFollowersOfASaturatedLeaderShareItsCapacity(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const capacity, duration = 500, 8 * time.Second
		costs := new(logCosts)
		cluster := testcluster.StartCluster(t, 3, 0, costs.options())
		defer costs.clear()
		costs.perMessage.Store(int64(time.Second / capacity))
		leader, follower := cluster.Leader(), cluster.Followers()[0]
		finish := []func() time.Duration{
			offerLoad(t, leader, 30, capacity, duration), offerLoad(t, follower, 30, capacity, duration),
		}
		for i := range 4 {
			sim.Sleep(t, 2*time.Second)
			for _, n := range cluster.Nodes {
				light := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("light", i)})
				began := time.Now()
				light.Say("lobby", "hello")
				sim.ExpectTime(t, "a message of a light user", began, 0, 3*time.Second)
			}
		}
		for _, wait := range finish {
			wait()
		}
	})
}

// The key has 20 times the rate of a user, and must still take turns like one.
func TestFloodingKeyTakesTurnsLikeAUser(t *testing.T) {
	t.Parallel()
	key, line, _ := auth.NewServiceKey("backend", "chat", auth.ScopeAdmin)
	keys := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(keys, []byte(line), 0o600); err != nil {
		t.Fatal(err)
	}
	slowestBeside := func(flooder mqtttest.Options) (slowest time.Duration) {
		sim.Always(t, func(t *testing.T) {
			n := startSlowNode(t, "auth.service_keys_file="+keys)
			light := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
			light.Say("lobby", "first")
			var flood sync.WaitGroup
			defer flood.Wait()
			for i := range 4 {
				flooder.ClientID, flooder.Hears = fmt.Sprint("flood", i), 5*time.Minute
				c := mqtttest.Dial(t, n.At(), flooder)
				for range 1000 {
					flood.Go(func() { _, _ = c.TryPublish(mqtttest.Message(chat.SendTopic("lobby"), loadText, 1)) })
				}
			}
			sim.Sleep(t, 4*time.Second)
			for range 30 {
				sim.Sleep(t, 170*time.Millisecond)
				began := time.Now()
				light.Say("lobby", "hello")
				slowest = max(slowest, time.Since(began))
			}
		})
		return slowest
	}
	ofUser := slowestBeside(mqtttest.Options{User: "bob"})
	ofKey := slowestBeside(mqtttest.Options{User: "-", Password: key})
	t.Logf("the slowest message takes %v beside a user, and %v beside a key", ofUser, ofKey)
	if ofKey == 0 || max(ofUser, ofKey) > time.Second {
		t.Error("a flood takes more than its turn")
	}
}
