package calls

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// changesDesk reports whether a batch has changed a room or a state key of the desk's namespace.
func changesDesk(c *storage.Changes) bool {
	for k := range c.Rooms {
		if k.NS == ns && k.IsRoom() {
			return true
		}
	}
	for k := range c.States {
		if k.Room.NS == ns {
			return true
		}
	}
	return false
}

// killLeaderAt runs an action, and kills the leader as it applies the nth command that follows from it. The action itself is the
// first. It returns false if there were fewer commands.
func (s *deskShop) killLeaderAt(cluster *testcluster.Cluster, n int, action func()) bool {
	sim.Settle()
	leader := cluster.Leader()
	s.node = cluster.Followers()[0]
	var applied atomic.Int64
	watch := leader.Store().WatchFor(func(c *storage.Changes) bool {
		if changesDesk(c) && applied.Add(1) == int64(n) {
			cluster.Isolate(leader)
		}
		return false
	})
	action()
	sim.Settle()
	watch.Close()
	if applied.Load() < int64(n) {
		return false
	}
	cluster.LeaderOf(leader)
	cluster.Kill(leader)
	leader.Begin()
	return true
}

// The leader dies after each step of each action. Each question gets a ticket and an alert, and each close and rating one record.
func TestLeaderDiesAfterEachStep(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, options())
		s := openShop(t, cluster.Nodes[0])
		total := 0
		for n, kills := 1, 1; kills > 0; n++ {
			kills = 0
			do := func(action func()) {
				if s.killLeaderAt(cluster, n, action) {
					kills++
				}
			}
			c := s.newTalk()
			var first, answer, second sentMail
			do(func() { first = c.say(c.visitor) })
			c.await(object{"status": "waiting", "from": first.Seq}, object{"status": "waiting", "place": 1})
			c.expectRecords("waiting", mentions("ann", "bob"))
			do(func() { c.change("ann", object{"status": "open", "operator": "ann"}) })
			c.awaitOperator("ann")
			do(func() { c.change("ann", object{"operator": "bob"}) })
			c.awaitOperator("bob")
			c.expectRecords("handed", mentions("bob"))
			answer = c.say("bob")
			do(func() { c.change("bob", object{"status": "closed"}) })
			c.await(nil, object{"status": "closed", "seq": answer.Seq})
			do(func() { c.send(c.visitor, "rating", object{"score": 5}) })
			c.await(nil, object{"rated": true})
			c.expectRecords("rated", object{"operator": "bob"})

			second = c.say(c.visitor)
			c.await(object{"from": second.Seq}, object{"status": "waiting"})
			unseen := c.say(c.visitor)
			do(func() { c.change("ann", object{"status": "closed", "head": second.Seq}) })
			c.await(object{"status": "waiting", "from": unseen.Seq}, object{"status": "waiting", "seq": second.Seq})
			do(func() { c.change("ann", object{"status": "spam"}) })
			c.await(nil, object{"status": "closed", "seq": unseen.Seq})
			c.expectRecords("closed", object{"from": first.Seq, "answered": answer.TS}, object{"from": second.Seq}, object{"status": "spam"})
			c.note("a note")
			do(func() { c.change("ann", object{"status": "erase"}) })
			c.awaitErased()
			total += kills
		}
		if t.Logf("%d leaders were killed", total); total < 30 {
			t.Error("the job has more steps than that")
		}
	})
}

func TestOneOperatorWinsEachClaim(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, options())
		s := openShop(t, cluster.Leader())
		operators := []string{"ann", "bob", "cyd"}
		s.setDuty(operators...)
		for range scale.Of(40, 200) {
			c := s.waitingTalk()
			ticket, ver := s.state(deskRoom, c.key())
			answers := make([]chat.Reply, len(operators))
			var claiming sync.WaitGroup
			for i, user := range operators {
				ticket["status"], ticket["operator"] = "open", user
				token, body := s.token(user), s.encode(object{"data": ticket, "if_ver": ver})
				claiming.Go(func() { answers[i] = chat.Request(t, cluster.Nodes[i], token, "PUT /rooms/desk/state/"+c.key(), body) })
			}
			claiming.Wait()
			var winners []string
			for i, r := range answers {
				if r.Status == http.StatusOK {
					winners = append(winners, operators[i])
				} else if r.Status != http.StatusConflict {
					t.Fatalf("the claim of %s: %v", operators[i], r)
				}
			}
			if len(winners) != 1 {
				t.Fatalf("the claims got %v", answers)
			}
			c.awaitOperator(winners[0])
		}
	})
}
