//go:build real && linux

package load

import (
	"bytes"
	"fmt"
	"sync"
	"time"
)

// startForCrowd starts a node whose store has the arriving users, then the chatters, and then the slow user.
func (r *run) startForCrowd(cgroup string, settings ...string) *crowdNode {
	return r.startNode(r.copyStore(r.users+r.chatters+1), cgroup, settings...)
}

// orderly measures what users cost when they arrive a few at a time. The memory of a user is the growth from half of
// the users to all, which leaves out the node's fixed memory.
func orderly(r *run) {
	n, f := r.startForCrowd(""), r.figures
	c := r.newCrowd("users", r.mode, n)
	arrive := func(first, count int) (peakMB, heap, stacks float64) {
		began, cpu := time.Now(), n.cpu()
		c.arriveInOrder(first, count)
		f["cpu_s"] += n.cpu() - cpu
		f["seconds"] += time.Since(began).Seconds()
		peakMB = n.megabytes("VmHWM")
		heap, stacks = n.liveKB(fmt.Sprint("heap-", first+count))
		return peakMB, heap, stacks
	}
	half := r.users / 2
	halfPeak, halfHeap, halfStacks := arrive(0, r.users-half)
	peak, heap, stacks := arrive(r.users-half, half)
	f["cpu_ms_per_start"] = f["cpu_s"] * 1e3 / float64(r.users)
	f["peak_mb"] = peak
	f["peak_kb_per_user"] = (peak - halfPeak) * 1e3 / float64(half)
	f["heap_kb_per_user"] = (heap - halfHeap) / float64(half)
	f["stack_kb_per_user"] = (stacks - halfStacks) / float64(half)
}

// reading measures the live memory that users keep after they have read pages of history.
func reading(r *run) {
	const negligibleKB = 1
	n, f := r.startNode(r.copyStore(r.users), ""), r.figures
	c := r.newCrowd("users", r.mode, n)
	phones := c.arriveInOrder(0, r.users)
	c.isPatient.Store(true) // A new connection would free the pages.
	r.during("a page in each large group", func() {
		each(r.users, atOnce, func(i int) { r.wait(phones[i].write(rooms-1, time.Now())) })
	})
	before, _ := n.liveKB("heap-before")
	cpu := n.cpu()
	r.during("the last page", func() {
		for range r.pages {
			each(r.users, 16, func(i int) {
				page := phones[i].ask("history", fmt.Sprintf(`{"room":%q,"limit":50}`, phones[i].room(rooms-1)))
				c.add("page_bytes", len(page))
				if !bytes.Contains(page, []byte(name(i))) {
					c.note("wrong", "a page lacks the reader's own message")
				}
			})
		}
	})
	ended, users := time.Now(), float64(r.users)
	f["cpu_ms_per_page"] = (n.cpu() - cpu) * 1e3 / users / float64(r.pages)
	f["read_kb_per_user"] = float64(c.count("page_bytes")) / 1e3 / users
	f["peak_mb"] = n.megabytes("VmHWM")
	measureKept := func() float64 {
		f["rest_s"] = time.Since(ended).Seconds()
		heap, _ := n.liveKB("heap-after")
		f["kept_kb_per_user"] = (heap - before) / users
		return f["kept_kb_per_user"]
	}
	f["kept_kb_per_user_at_once"] = measureKept()
	for f["kept_kb_per_user"] > negligibleKB && f["rest_s"] < r.rest.Seconds() {
		r.hold("the release of the pages", min(5*time.Second, r.rest-time.Since(ended)))
		measureKept()
	}
	f["lost_connections"] = float64(c.count("ended"))
}

// storm lets all users arrive together, and compares the cost with an orderly arrival at another node.
func storm(r *run) {
	calm, f := r.measure(r.t, "orderly", orderly), r.figures
	if r.t.Failed() {
		return
	}
	for key, value := range calm {
		f["orderly_"+key] = value
	}
	key, keySetting := r.backendKey()
	n := r.startForCrowd("", keySetting)
	defer r.startChatters(n)()
	defer r.startBackend(n, key)()
	c := r.newCrowd("users", r.mode, n)
	n.throttle()
	r.restartClock()
	cpu := n.cpu()
	c.arriveTogether()
	awaitSlowUser := r.startSlowUser(n, r.within/2)
	var timeline []int // It has a count for each tick.
	record := sync.OnceFunc(func() {
		f["seconds"], f["cpu_s"], f["peak_mb"] = time.Since(r.began).Seconds(), n.cpu()-cpu, n.megabytes("VmHWM")
		f["cpu_to_orderly"], f["peak_to_orderly"] = f["cpu_s"]/calm["cpu_s"], f["peak_mb"]/calm["peak_mb"]
		f["percent_in_at_half_time"] = 100 * float64(timeline[len(timeline)/2]) / float64(r.users)
		f["users_in"], f["connections"] = float64(c.count("online")), float64(c.count("dialled"))
	})
	defer record()
	r.await("the rooms of all users", func() bool {
		online := c.count("online")
		for len(timeline) <= int(time.Since(r.began)/tick) {
			timeline = append(timeline, online)
		}
		return online == r.users
	})
	record()
	awaitSlowUser()
	n.keep("heap.prof", n.fetch("/debug/pprof/heap"))
}

// startChatters connects users who write 10 messages a second in all. Its result records how they were served.
func (r *run) startChatters(n *crowdNode) (finish func()) {
	if r.chatters == 0 {
		return func() {}
	}
	c := r.newCrowd("chatters", "clean", n)
	phones := c.arriveInOrder(r.users, r.chatters)
	spreadProbes(phones)
	finishChat := r.offer(10, randomMessage(phones))
	return func() {
		defer func() {
			r.figures["chat_p99_ms"] = c.takeP99("acked")
			r.figures["chat_lost_connections"] = float64(c.count("ended"))
			r.figures["chat_failed_requests"] = float64(c.count("rejected") + c.count("unacked"))
		}()
		if !r.t.Failed() {
			finishChat()
		}
	}
}
