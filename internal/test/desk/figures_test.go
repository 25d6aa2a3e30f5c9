package desk

import (
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/support"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestFigureTickets prints the times of the job on three nodes with real sockets and disks. MADANG_FIGURES=1 runs it.
func TestFigureTickets(t *testing.T) {
	skipWithoutFigures(t)
	cluster := testcluster.StartCluster(t, 3, 0, options())
	s := openShop(t, cluster.Followers()[0])
	var toTicket, toStatus []time.Duration
	for range 100 {
		c := s.newTalk()
		c.panel()
		toTicket = append(toTicket, s.timeUntil(func() { c.publish("text", object{"text": "Hello"}) }, func() bool { return c.ticket() != nil }))
		c.await(object{"status": "waiting"}, object{"status": "waiting"})
		toStatus = append(toStatus, s.timeUntil(
			func() { c.change("ann", object{"status": "open", "operator": "ann"}) }, func() bool { return c.status()["status"] == "open" }))
		c.change("ann", object{"status": "closed"})
	}
	logTimes(t, "first message to ticket", toTicket)
	logTimes(t, "claim to status", toStatus)
}

// TestFigureNewLeader prints how long a new leader needs for 20,000 conversations. The first leader has no desk, so the second
// can find the unanswered ones only by reading all. It has just restarted, so its caches are empty.
func TestFigureNewLeader(t *testing.T) {
	skipWithoutFigures(t)
	const conversations, unanswered = 20_000, 200
	o := options()
	o.File = writeFile(t, "support: [{namespace: other}]")
	cluster := testcluster.StartCluster(t, 3, 0, o)
	old := cluster.Leader()
	commitEach(t, old, conversations, func(i int) []command.Command {
		if i%(conversations/unanswered) == 0 {
			return append(closedConversation(i), messageIn(i, hooks.VisitorPrefix+idOf(i)))
		}
		return closedConversation(i)
	})
	sim.Eventually(t, "the lists of the users are complete", func() bool {
		done, err := old.Store().Delivered(old.Store().LastOutbox())
		return err == nil && done
	})
	s := &shop{t: t}
	s.check(os.WriteFile(o.File, []byte("support: [{namespace: shop}]"), 0o600))
	for _, n := range cluster.Followers() {
		n.Restart()
	}
	if cluster.Leader() != old {
		t.Fatal("the leader has changed too early; run the measurement again")
	}
	cluster.Isolate(old)
	s.node = cluster.LeaderOf(old)
	took := s.timeUntil(func() {}, func() bool {
		n, err := support.CountTickets(s.node.Store(), ns)
		return err == nil && n == unanswered
	})
	t.Logf("a new leader has the %d tickets of %d conversations after %v", unanswered, conversations, took.Round(time.Millisecond))
}

func skipWithoutFigures(t *testing.T) {
	t.Helper()
	if os.Getenv("MADANG_FIGURES") == "" {
		t.Skip("set MADANG_FIGURES=1")
	}
}

// timeUntil returns the time from the start of an action until the store of the shop's node shows its result.
func (s *shop) timeUntil(action func(), isDone func() bool) time.Duration {
	watch := s.node.Store().WatchFor(func(c *storage.Changes) bool { return len(c.States) > 0 })
	defer watch.Close()
	began := time.Now()
	for action(); !isDone(); {
		select {
		case <-watch.Wake():
		case <-time.After(sim.Patience):
			s.t.Fatal("the job does not answer")
		}
	}
	return time.Since(began)
}

func logTimes(t *testing.T, what string, times []time.Duration) {
	t.Helper()
	slices.Sort(times)
	t.Logf("%s: median %v, longest %v", what, times[len(times)/2].Round(time.Millisecond), times[len(times)-1].Round(time.Millisecond))
}

func idOf(i int) string { return fmt.Sprintf("%016d", i) }

func messageIn(i int, user string) *command.Append {
	return &command.Append{
		Room: storage.RoomKey{NS: ns, Room: hooks.TalkPrefix + idOf(i)}, From: command.Actor{User: user, Admin: user == "ann"},
		Type: "text", Tail: []byte(`,"data":{"text":"Where is my parcel?"}`),
	}
}

// closedConversation returns the commands of a conversation with a question, an answer and a close.
func closedConversation(i int) []command.Command {
	visitor, by := hooks.VisitorPrefix+idOf(i), command.Actor{User: hooks.SupportUser, Admin: true}
	question := messageIn(i, visitor)
	return []command.Command{
		&command.RoomCreate{Room: question.Room, By: by, Kind: command.Private, Members: []string{visitor}},
		&command.SetState{Room: question.Room, From: by, Key: "status", Data: []byte(`{"status":"closed","seq":3}`)},
		question, messageIn(i, "ann"),
	}
}

// commitEach commits the commands that commands returns for 0 to n-1.
func commitEach(t *testing.T, node *testcluster.Node, n int, commands func(i int) []command.Command) {
	t.Helper()
	log := command.NodeLog{Node: node.Node(), Level: node.Store().Level}
	var all sync.WaitGroup
	for i := range n {
		for _, c := range commands(i) {
			all.Add(1)
			log.Propose(c, func(r command.Result, err error) {
				if err != nil || r.Outcome != command.Done {
					t.Errorf("%T: %+v, %v", c, r, err)
				}
				all.Done()
			})
		}
		if i%500 == 0 {
			all.Wait()
		}
	}
	all.Wait()
}
