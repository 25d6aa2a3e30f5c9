//go:build real

package load

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/push/pushtest"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

// These tests print the figures of push. The mock runs in the same process, so its work is part of each figure.
// MADANG_FIGURES=1 runs them, and MADANG_FIGURES=small runs them with a tenth of the size.

// pushFigureSize skips the test unless figures are wanted, and returns the size for n.
func pushFigureSize(t *testing.T, n int) int {
	t.Helper()
	return figureSize(t, n, n/10)
}

// pushBench is a node with a mock of Web Push, and the only writer of its rooms.
type pushBench struct {
	t        *testing.T
	node     *testcluster.Node
	mock     *pushtest.WebPush
	arrivals chan pushtest.Push
}

func newPushBench(t *testing.T) *pushBench {
	b := &pushBench{t: t, mock: pushtest.NewWebPush(t), arrivals: make(chan pushtest.Push, 100_000)}
	b.mock.ReplyWith(func(p pushtest.Push) pushtest.Reply {
		b.arrivals <- p
		return pushtest.Reply{}
	})
	return b
}

// commitEach commits the commands that commands returns for 0 to n-1.
func (b *pushBench) commitEach(n int, commands func(i int) []command.Command) {
	log := command.NodeLog{Node: b.node.Node(), Level: b.node.Store().Level}
	var all sync.WaitGroup
	for i := range n {
		for _, c := range commands(i) {
			all.Add(1)
			log.Propose(c, func(r command.Result, err error) {
				if err != nil || r.Outcome != command.Done {
					b.t.Errorf("%T: %+v, %v", c, r, err)
				}
				all.Done()
			})
		}
		if i%256 == 255 {
			all.Wait()
		}
	}
	all.Wait()
}

func (b *pushBench) setTokens(users int) {
	b.commitEach(users, func(i int) []command.Command {
		user := fmt.Sprint("u", i)
		return []command.Command{&command.SetPush{Session: chat.SessionID(user, "phone"), Provider: "webpush", Token: b.mock.Token(user)}}
	})
}

// createRooms creates the rooms prefix0, prefix1 and so on, each with the first members of u0, u1 and so on.
func (b *pushBench) createRooms(prefix string, rooms, members int) {
	b.commitEach(rooms*members, func(i int) (all []command.Command) {
		k := chat.RoomKey(fmt.Sprint(prefix, i/members))
		if i%members == 0 {
			all = append(all, &command.RoomCreate{Room: k, By: command.Actor{User: "ann"}, Kind: command.Public})
		}
		return append(all, &command.Join{Room: k, By: command.Actor{User: fmt.Sprint("u", i%members)}})
	})
}

// sayIn returns a message for a room; more has further members of its envelope, each with a leading comma.
func sayIn(room, more string) []command.Command {
	return []command.Command{&command.Append{
		Room: chat.RoomKey(room), From: command.Actor{User: "ann"}, Type: "text", Tail: []byte(more + `,"data":{"text":"hello"}`),
	}}
}

func (b *pushBench) say(room, more string) {
	b.commitEach(1, func(int) []command.Command { return sayIn(room, more) })
}

func (b *pushBench) nextPush() pushtest.Push {
	select {
	case p := <-b.arrivals:
		return p
	case <-time.After(sim.Patience):
		b.t.Fatal("no push arrives")
		return pushtest.Push{}
	}
}

func TestFigurePushLatency(t *testing.T) {
	rooms := pushFigureSize(t, 1000)
	b := newPushBench(t)
	b.node = testcluster.Start(t, testcluster.Options{Set: b.mock.Set()})
	b.setTokens(1)
	b.createRooms("r", rooms, 1)
	var took []time.Duration
	for i := range rooms {
		b.say(fmt.Sprint("r", i), "")
		acknowledged := clock.Now()
		took = append(took, b.nextPush().At.Sub(acknowledged))
	}
	slices.Sort(took)
	t.Logf("acknowledgement to request in %d quiet rooms: p50 %v, p99 %v, longest %v", rooms, took[rooms/2], took[rooms*99/100], took[rooms-1])
}

func TestFigurePushToAllMembers(t *testing.T) {
	members := pushFigureSize(t, 10_000)
	b := newPushBench(t)
	b.node = testcluster.Start(t, testcluster.Options{Set: b.mock.Set()})
	b.setTokens(members)
	b.createRooms("r", 20, members) // the badge reads all rooms of a user
	chat.MustRequest(t, b.node, chat.Login(t, b.node, "ann"), "PATCH /rooms/r0", `{"notify":"all"}`)
	b.say("r0", "")
	began := clock.Now()
	users := map[string]bool{}
	for len(users) < members {
		users[b.nextPush().Device] = true
	}
	t.Logf("pushes to %d members with 20 rooms each: %v", members, clock.Since(began))
}

// Each room gets one message that mentions one member. The first messages warm the connection up.
func TestFigurePushRoundAtMentions(t *testing.T) {
	large := pushFigureSize(t, 10_000)
	const rooms = 20
	b := newPushBench(t)
	b.node = testcluster.Start(t, testcluster.Options{Set: b.mock.Set()})
	b.setTokens(large)
	sizes := []struct {
		name    string
		members int
	}{{"warm", 200}, {"small", 200}, {"large", large}}
	for _, size := range sizes {
		b.createRooms(size.name, rooms, size.members)
	}
	for _, size := range sizes {
		var took []time.Duration
		var allocations []uint64
		for i := range rooms {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			began := clock.Now()
			b.say(fmt.Sprint(size.name, i), fmt.Sprintf(`,"mentions":["u%d"]`, i))
			took = append(took, b.nextPush().At.Sub(began))
			runtime.ReadMemStats(&after)
			allocations = append(allocations, after.Mallocs-before.Mallocs)
		}
		slices.Sort(took)
		slices.Sort(allocations)
		t.Logf("%s, %d members: message, round and push take %v and %d allocations (medians)", size.name, size.members, took[rooms/2], allocations[rooms/2])
	}
}

// acknowledgementsPerSecond lets 64 clients publish to the rooms for a while, each with one message in flight.
func (b *pushBench) acknowledgementsPerSecond(rooms int, d time.Duration) float64 {
	var acknowledged atomic.Int64
	var all sync.WaitGroup
	end := clock.Now().Add(d)
	for client := range 64 {
		c := mqtttest.Dial(b.t, b.node.At(), mqtttest.Options{User: fmt.Sprint("writer", client), ClientID: "w"})
		all.Go(func() {
			defer c.Disconnect()
			for i := client * rooms / 64; clock.Now().Before(end); i++ {
				if _, err := c.TryPublish(mqtttest.Message(chat.SendTopic(fmt.Sprint("r", i%rooms)), "hello", 1)); err != nil {
					b.t.Error(err)
					return
				}
				acknowledged.Add(1)
			}
		})
	}
	all.Wait()
	return float64(acknowledged.Load()) / d.Seconds()
}

func liveHeapBytes() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

// The service never answers. Each room has 99 members with a token. So the jobs nearly reach their limit, and rounds continue.
func TestFigurePushWithDeadProviders(t *testing.T) {
	rooms, loadTime := pushFigureSize(t, 2000), 4*time.Second
	b := newPushBench(t)
	b.mock.ReplyWith(func(pushtest.Push) pushtest.Reply { return pushtest.Reply{Hang: true} })
	configure := func(contact string) string {
		path := t.TempDir() + "/madang.yaml"
		if err := os.WriteFile(path, fmt.Appendf(nil, "push: {contact: %q, allow_private: true, ca_file: %q}\n", contact, b.mock.CAFile), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	b.node = testcluster.Start(t, testcluster.Options{File: configure(""), Set: []string{
		"limits.messages_per_second=0", "limits.room_messages_per_second=0", "limits.address_messages_per_second=0", "limits.connect_rate=0",
	}})
	b.setTokens(99)
	b.createRooms("r", rooms, 99)
	b.acknowledgementsPerSecond(rooms, loadTime/3)
	before := b.acknowledgementsPerSecond(rooms, loadTime)

	b.node.ReloadWith(configure("mailto:ops@example.com"))
	sim.Eventually(t, "the feed is on", func() bool { _, _, on := b.node.Store().Feed(); return on })
	filling := b.acknowledgementsPerSecond(rooms, 2*loadTime)
	dead := b.acknowledgementsPerSecond(rooms, loadTime)
	sent := b.node.Metric(`madang_push_total{provider="webpush",result="sent"}`)
	withJobs := liveHeapBytes()
	b.node.ReloadWith(configure(""))
	sim.Eventually(t, "the feed is off", func() bool { _, _, on := b.node.Store().Feed(); return !on })
	sim.Eventually(t, "the jobs are freed", func() bool { return withJobs-liveHeapBytes() > 50*99*int64(rooms) }) // bytes; each takes more
	jobs := withJobs - liveHeapBytes()
	after := b.acknowledgementsPerSecond(rooms, loadTime)
	if sent > 0 || len(b.mock.Requests()) == 0 {
		t.Errorf("the dead service got %d requests, and accepted %v", len(b.mock.Requests()), sent)
	}
	without := (before + after) / 2
	t.Logf("acknowledgements per second without push: %.0f before, %.0f after", before, after)
	t.Logf("with a dead service: %.0f (%+.1f %%) while the jobs are made, then %.0f (%+.1f %%)", filling, 100*filling/without-100, dead, 100*dead/without-100)
	t.Logf("%d jobs take %.1f MiB", 99*rooms, float64(jobs)/(1<<20))
}

// The message is acknowledged by the old leader. Its push is in flight when that leader dies.
func TestFigurePushAfterLeaderIsKilled(t *testing.T) {
	pushFigureSize(t, 0)
	b := newPushBench(t)
	cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: b.mock.Set()})
	b.node = cluster.Leader()
	b.setTokens(1)
	b.createRooms("r", 1, 1)
	b.mock.ReplyWith(func(p pushtest.Push) pushtest.Reply {
		b.arrivals <- p
		return pushtest.Reply{Hang: true}
	})
	b.say("r0", "")
	b.nextPush()
	killed := clock.Now()
	cluster.Kill(b.node)
	t.Logf("from the death of the leader to the next push: %v", b.nextPush().At.Sub(killed))
}
