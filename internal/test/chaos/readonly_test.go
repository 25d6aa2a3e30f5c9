//go:build real && linux

package chaos

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// breakDisk makes the host's file system read-only, as the kernel does after it finds an error. This also affects
// files that are open for writing. remount undoes it.
func (h *host) breakDisk() {
	h.w.t.Helper()
	h.w.must(run("mount", "-o", "remount,abort", h.dir))
}

// TestChaosReadOnlyDisk remounts the disk of the leader or of a follower read-only, under load. The node must end
// with one line that names the reason, and the other nodes must continue. A start before the remedy must report it
// again. When the disk is writable again, a start must be enough.
func TestChaosReadOnlyDisk(t *testing.T) {
	w := founded(t)
	w.needsApart()
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	const says = "is read-only: check the kernel log for the cause, mount it for writing again"
	ends := func(h *host, when string) {
		t.Helper()
		if code := h.ended(); code != 1 || strings.Count(h.out.String(), says) != 1 {
			t.Errorf("%s, %s: exit code %d:\n%s", h.name, when, code, h.out)
		}
	}
	for round := range 2 {
		l.Await(t, 200)
		leader := w.leader()
		victim := leader
		if round == 1 {
			victim = w.others(leader)[0]
		}
		victim.breakDisk()
		ends(victim, "under load")
		l.Await(t, 200)
		w.leader(w.others(victim)...)
		victim.start()
		ends(victim, "started on it")
		l.Await(t, 100)
		w.must(victim.remount())
		victim.start()
		l.Await(t, 200)
		sim.Eventually(t, "it knows a leader", func() bool { return victim.Status().Leader != "" })
	}
	entries := w.agree(t, l)
	t.Logf("%d acknowledged, %d entries, without an acknowledgement for %v at most", l.Acks(), len(entries), l.Pause())
}
