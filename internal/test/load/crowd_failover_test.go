//go:build real && linux

package load

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/process"
)

// failover kills one of three nodes while the users of all three write.
func failover(r *run) {
	r.startCluster()
	c, f := r.newCrowd("users", r.mode, r.nodes...), r.figures
	phones := c.arriveInOrder(0, r.users)
	spreadProbes(phones)
	finishChat := r.offer(30, randomMessage(phones))
	r.await("the first messages", func() bool { return c.count("acked") >= 30 })
	before := r.awaitLeader(0)
	i := slices.IndexFunc(r.nodes, func(n *crowdNode) bool { return (n.name == before.Leader) != r.killsFollower })
	victim := r.nodes[i]
	r.nodes = slices.Delete(r.nodes, i, i+1)
	a, b := r.nodes[0], r.nodes[1]
	a.throttle()
	b.throttle()
	f["users_of_killed_node"] = float64(len(onlineAt(victim, phones)))
	cpu, ended := a.cpu()+b.cpu(), c.count("ended")
	r.restartClock()
	victim.Kill()
	neededTerms := 0.0
	if !r.killsFollower {
		neededTerms = 1
		r.awaitLeader(before.Term)
	}
	defer func() {
		term := float64(max(a.status().Term, b.status().Term))
		f["further_terms"] = term - float64(before.Term) - neededTerms
		f["users_in"], f["lost_connections"] = float64(c.count("online")), float64(c.count("ended")-ended)
		f["peak_mb"], f["chat_p99_ms"] = max(a.megabytes("VmHWM"), b.megabytes("VmHWM")), c.takeP99("acked")
	}()
	r.await("the return of all users", func() bool {
		return c.count("online") == r.users && len(onlineAt(a, phones))+len(onlineAt(b, phones)) == r.users
	})
	f["seconds"], f["cpu_s"] = time.Since(r.began).Seconds(), a.cpu()+b.cpu()-cpu
	finishChat()
	var applied uint64
	r.await("the position of the log", func() bool {
		atA, atB := a.status().Applied, b.status().Applied
		applied = max(atA, atB)
		return min(atA, atB) > 0
	})
	r.await("both nodes at that position", func() bool { return min(a.status().Applied, b.status().Applied) >= applied })
	c.checkLedger()
}

func (r *run) startCluster() {
	shared := "cluster.secret_file=" + r.writeFile(secret, 0o600)
	peers := []string{porttest.Free(r.t), porttest.Free(r.t), porttest.Free(r.t)}
	for i, users := range []int{r.users, 0, 0} {
		r.startNode(r.copyStore(users), "", shared, "cluster.bind="+peers[i], "cluster.join="+strings.Join(peers, ","))
	}
	r.await("three voters", func() bool {
		voters := 0
		for _, n := range r.nodes {
			for _, member := range n.status().Nodes {
				if member.Voter {
					voters++
				}
			}
		}
		return voters == 3*len(r.nodes)
	})
}

// awaitLeader returns the status of a node that leads in a later term.
func (r *run) awaitLeader(term uint64) (s process.Status) {
	r.await("a leader", func() bool {
		return slices.ContainsFunc(r.nodes, func(n *crowdNode) bool {
			s = n.status()
			return s.Leader == n.name && s.Term > term
		})
	})
	return s
}

// onlineAt returns the phones that have got their rooms from a node, and are still connected.
func onlineAt(n *crowdNode, phones []*phone) []*phone {
	return slices.DeleteFunc(slices.Clone(phones), func(p *phone) bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.link == nil || !p.link.isReady || p.link.route != n.route
	})
}

// checkLedger lets each writer find each of their acknowledged messages exactly once in the history.
func (c *arrivingCrowd) checkLedger() {
	written := map[*phone][]message{}
	c.mu.Lock()
	for _, m := range c.ledger {
		written[m.writer] = append(written[m.writer], m)
	}
	c.mu.Unlock()
	writers := slices.Collect(maps.Keys(written))
	c.run.during("the check of the ledger", func() {
		each(len(writers), atOnce, func(i int) {
			for _, m := range written[writers[i]] {
				page := m.writer.ask("history", fmt.Sprintf(`{"room":%q,"limit":1000}`, m.room))
				if copies := bytes.Count(page, []byte(m.cid)); copies == 1 {
					c.add("found", 1)
				} else {
					c.note("wrong", fmt.Sprintf("%s has the acknowledged message %s %d times", m.room, m.cid, copies))
				}
			}
		})
	})
	c.run.figures["ledger_acknowledged"] = float64(c.count("acked"))
	c.run.figures["ledger_found_once"] = float64(c.count("found"))
}
