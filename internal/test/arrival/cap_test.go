//go:build real && linux

package arrival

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
