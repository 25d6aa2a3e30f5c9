//go:build real

package load

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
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

func (b *pushBench) say(room string) {
	b.commitEach(1, func(int) []command.Command {
		return []command.Command{&command.Append{
			Room: chat.RoomKey(room), From: command.Actor{User: "ann"}, Type: "text", Tail: []byte(`,"data":{"text":"hello"}`),
		}}
	})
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
		b.say(fmt.Sprint("r", i))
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
	b.say("r0")
	began := clock.Now()
	users := map[string]bool{}
	for len(users) < members {
		users[b.nextPush().Device] = true
	}
	t.Logf("pushes to %d members with 20 rooms each: %v", members, clock.Since(began))
}
