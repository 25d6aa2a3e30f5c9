//go:build real && linux

package load

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// memoryCap lets more users arrive than fit into a cgroup. It ends when the node admits hardly any further user.
func memoryCap(r *run) {
	n, f := r.startForCrowd(r.makeCgroup()), r.figures
	defer r.startChatters(n)()
	c := r.newCrowd("users", r.mode, n)
	n.throttle()
	r.restartClock()
	phones := c.arriveTogether()
	mark, markedAt := 0, time.Now()
	r.await("a full node", func() bool {
		online := c.count("online")
		if peak := n.megabytes("VmHWM"); peak > 0 { // A dead node keeps its last figures.
			f["peak_mb"], f["seconds"] = peak, time.Since(r.began).Seconds()
			f["users_in"], f["arrived_to_admitted"] = float64(online), float64(r.users)/float64(online)
			f["refusals"], f["lost_connections"] = float64(c.count("refused")), float64(c.count("ended"))
		}
		if online > mark+r.users/100 {
			mark, markedAt = online, time.Now()
		}
		return online == r.users || time.Since(markedAt) > r.phase
	})
	admitted := onlineAt(n, phones)
	switch {
	case len(admitted) == 0:
		r.t.Fatal("the node has admitted nobody")
	case len(admitted) == r.users:
		r.t.Log("all users fit; raise -users or lower -cap")
	case c.count("refused") == 0:
		r.t.Error("users stay outside, but none has got a reason")
	}
	if r.mode != "guest" {
		const messages = 200
		write := randomMessage(admitted)
		r.during("the messages of admitted users", func() { each(messages, 4, func(int) { r.wait(write(time.Now())) }) })
		f["admitted_p99_ms"] = c.takeP99("acked")
		if acked := c.count("acked"); acked != messages {
			r.t.Errorf("the node has taken %d of %d messages of admitted users", acked, messages)
		}
		c.checkLedger()
	}
	n.keep("heap.prof", n.fetch("/debug/pprof/heap"))
	if n.fetch("/livez") == nil {
		r.t.Error("the full node fails /livez")
	}
}

// reopen fills the caches of a node in a cgroup, lets a crowd overfill it, and measures how soon it admits users again.
func reopen(r *run) {
	const senders, newcomers = 40, 200 // A node without clients would admit one newcomer in any case.
	acl := "auth.acl_file=" + r.writeFile("pattern readwrite door/%u\n", 0o600)
	n := r.startNode(r.copyStore(r.users), r.makeCgroup(), acl)
	phones := r.newCrowd("senders", "clean", n).newPhones(0, senders)
	r.during("large messages and a long history", func() { each(senders, 4, func(i int) { phones[i].fillCaches() }) })
	r.figures["live_mb_before_crowd"] = numberIn(n.fetch("/metrics"), "madang_memory_live_bytes ") / 1e6
	refusals := func() float64 { return numberIn(n.fetch("/metrics"), "madang_connections_refused_memory_total ") }
	c := r.newCrowd("users", r.mode, n)
	r.figures["refusals_before_crowd"] = refusals()
	phones = c.arriveTogether()
	r.await("a full node", func() bool { return refusals() > r.figures["refusals_before_crowd"] })
	r.hold("the crowd", r.phase)
	r.figures["users_in"], r.figures["peak_mb"] = float64(c.count("online")), n.megabytes("VmHWM")
	for _, p := range phones {
		p.leave()
	}
	ended := time.Now()
	r.newCrowd("newcomers", r.mode, n).arriveInOrder(0, newcomers)
	r.figures["reopened_s"] = time.Since(ended).Seconds()
	if time.Since(ended) > time.Minute {
		r.t.Error("the node has not admitted all newcomers within a minute of the load's end")
	}
}

// fillCaches sends and receives 3.6 MB on a plain topic and 3 MB in a room, and reads pages of that room.
func (p *phone) fillCaches() {
	defer p.leave()
	l, door := p.logIn(), "door/"+name(p.id)
	if l == nil {
		return
	}
	l.subscribe(door, "chat/rooms/"+p.room(0)+"/msg/#")
	for i := range 100 {
		if i%25 == 0 {
			l.publish(p.packetID(), door, strings.Repeat("x", 900_000))
		}
		l.publish(p.packetID(), p.sendTopic(0), strings.Repeat("y", 30_000))
		if i%10 == 0 {
			p.call(l, "history", fmt.Sprintf(`{"room":%q}`, p.room(0)))
		}
		p.awaitResponses(l)
	}
}

// makeCgroup returns a new cgroup with a limit of memory. It lies below that of this process, whose limits still apply.
func (r *run) makeCgroup() string {
	const remedy = "cannot limit the memory: %v; set -cgroup to a writable cgroup whose children have that controller"
	own, err := os.ReadFile("/proc/self/cgroup")
	r.check(err)
	root, line, limitFile := "/sys/fs/cgroup", "0::", "memory.max"
	if bytes.Contains(own, []byte(":memory:")) {
		root, line, limitFile = "/sys/fs/cgroup/memory", ":memory:", "memory.limit_in_bytes"
	}
	_, path, _ := strings.Cut(string(own), line)
	path, _, _ = strings.Cut(path, "\n")
	dir, err := os.MkdirTemp(cmp.Or(r.cgroup, root+path), "madang-crowd-")
	if err != nil {
		r.t.Skipf(remedy, err)
	}
	r.t.Cleanup(func() { r.check(os.Remove(dir)) })
	if _, err := os.Stat(filepath.Join(dir, limitFile)); err != nil {
		r.t.Skipf(remedy, err)
	}
	r.check(os.WriteFile(filepath.Join(dir, limitFile), fmt.Append(nil, r.capMB<<20), 0o600))
	for _, file := range []string{"memory.swap.max", "memory.swappiness"} { // A kernel has at most one of them.
		_ = os.WriteFile(filepath.Join(dir, file), []byte("0"), 0o600)
	}
	return dir
}
