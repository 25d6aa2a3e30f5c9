//go:build real && linux

package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// pauses contains the longest time without an acknowledgement for each step of a test.
type pauses []time.Duration

func (p *pauses) add(d time.Duration) { *p = append(*p, d.Round(time.Millisecond)) }

func (p pauses) String() string {
	if len(p) == 0 {
		return "none"
	}
	sorted := slices.Sorted(slices.Values(p))
	return fmt.Sprintf("median %v, longest %v of %d", sorted[len(sorted)/2], sorted[len(sorted)-1], len(sorted))
}

// rounds is how often each fault is repeated. make chaos sets MADANG_CHAOS_ROUNDS.
var rounds, _ = strconv.Atoi(os.Getenv("MADANG_CHAOS_ROUNDS"))

func random(t *testing.T) *rand.Rand {
	t.Helper()
	seed := uint64(time.Now().UnixNano())
	t.Logf("seed %d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

// TestChaosLeaderKilled kills the leader under load from 4 publishers with a window of 4, and starts it again.
func TestChaosLeaderKilled(t *testing.T) {
	w := founded(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	l.Await(t, 200)
	var p pauses
	for range rounds {
		leader := w.leader()
		l.Pause()
		leader.kill()
		l.Await(t, 200)
		p.add(l.Pause())
		leader.start()
		l.Await(t, 200)
	}
	entries := w.agree(t, l)
	t.Logf("%d acknowledged, %d entries, %d twice without cid; without an acknowledgement: %v", l.Acks(), len(entries), l.Twice(), p)
}

// TestChaosFollowerKilled kills a follower. Clients of the other nodes must not notice it.
func TestChaosFollowerKilled(t *testing.T) {
	w := founded(t)
	var p pauses
	for round := range rounds {
		leader := w.leader()
		victim := w.others(leader)[round%2]
		var at []mqtttest.Addresses
		for _, h := range w.others(victim) {
			at = append(at, h.at())
		}
		room := fmt.Sprint("r", round)
		l := mqtttest.StartLoad(t, mqtttest.LoadOptions{
			Room: room, Nodes: func() []mqtttest.Addresses { return at }, Senders: 4, Readers: 2, Every: time.Millisecond,
		})
		l.Await(t, 100)
		l.Pause()
		victim.kill()
		l.Await(t, 500)
		p.add(l.Pause())
		victim.start()
		l.Finish(t)
		if n := l.Twice(); n > 0 {
			t.Errorf("%d messages are there twice", n)
		}
		sim.Eventually(t, "it has caught up", func() bool { d := victim.Digest(room); return d != "" && d == leader.Digest(room) })
	}
	t.Logf("without an acknowledgement, for clients of the others: %v", p)
}

// TestChaosLeaderHangs stops the process of the leader, and continues it when the other nodes have a new leader.
func TestChaosLeaderHangs(t *testing.T) {
	w := founded(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	l.Await(t, 200)
	var p pauses
	for range rounds {
		leader := w.leader()
		l.Pause()
		leader.signal(syscall.SIGSTOP)
		w.leader(w.others(leader)...)
		l.Await(t, 200)
		p.add(l.Pause())
		leader.signal(syscall.SIGCONT)
		l.Await(t, 200)
	}
	w.agree(t, l)
	t.Logf("without an acknowledgement: %v", p)
}

// TestChaosLeaderCutOff cuts the leader off from the other nodes while its clients stay connected. It must
// acknowledge nothing more, and all nodes must have the same data after it has returned.
func TestChaosLeaderCutOff(t *testing.T) {
	w := founded(t)
	w.needsApart()
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	l.Await(t, 200)
	var p pauses
	for round := range rounds {
		leader := w.leader()
		inside := mqtttest.Dial(t, leader.at(), mqtttest.Options{User: "inside", ClientID: fmt.Sprint(round), Hears: 40 * time.Second})
		inside.Say("inside", "before")
		l.Pause()
		leader.pull()
		id, err := inside.Send(mqtttest.Message("chat/rooms/inside/send", "cut off", 1))
		w.must(err)
		next := w.leader(w.others(leader)...)
		l.Await(t, 300)
		p.add(l.Pause())
		mqtttest.Dial(t, next.at(), mqtttest.Options{User: "outside", ClientID: fmt.Sprint(round)}).Say("inside", "outside")
		if inside.Answered(id) {
			t.Fatal("the minority acknowledged a message")
		}
		leader.plug()
		if _, err := inside.Outcome(id, 1); err != nil {
			t.Errorf("after healing: %v", err)
		}
		l.Await(t, 100)
	}
	w.agree(t, l)
	t.Logf("without an acknowledgement: %v", p)
}

// TestChaosLinksLost drops the traffic between two nodes, in one direction and in both. The third node still reaches
// both.
func TestChaosLinksLost(t *testing.T) {
	w := founded(t)
	w.needsApart()
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	l.Await(t, 200)
	var p pauses
	for _, name := range []string{"follower to leader", "leader to follower", "leader and follower", "followers"} {
		leader := w.leader()
		f := w.others(leader)
		cuts := map[string][][2]*host{
			"follower to leader": {{f[0], leader}}, "leader to follower": {{leader, f[0]}},
			"leader and follower": {{f[0], leader}, {leader, f[0]}}, "followers": {{f[0], f[1]}, {f[1], f[0]}},
		}[name]
		l.Pause()
		for _, c := range cuts {
			c[0].deafTo(c[1], true)
		}
		l.Await(t, 400)
		p.add(l.Pause())
		for _, c := range cuts {
			c[0].deafTo(c[1], false)
		}
		l.Await(t, 200)
	}
	w.agree(t, l)
	t.Logf("without an acknowledgement, by direction: %v", []time.Duration(p))
}

// TestChaosFlappingFollower disconnects and reconnects a follower twenty times. The other nodes must not be affected.
func TestChaosFlappingFollower(t *testing.T) {
	w := founded(t)
	w.needsApart()
	leader := w.leader()
	term, flapping := leader.Status().Term, w.others(leader)[0]
	l := w.load(t, mqtttest.LoadOptions{Senders: 3, Readers: 3, Every: time.Millisecond})
	for i := range 20 {
		flapping.pull()
		l.Await(t, 50+20*(i%5))
		flapping.plug()
		l.Await(t, 50)
	}
	w.agree(t, l)
	if s := leader.Status(); s.Role != "leader" || s.Term != term {
		t.Errorf("term %d became %d, and it is %s", term, s.Term, s.Role)
	}
}

// TestChaosRollingRestart stops each node as systemd does, and starts it again.
func TestChaosRollingRestart(t *testing.T) {
	w := founded(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3, Every: time.Millisecond})
	l.Await(t, 100)
	var p pauses
	for range rounds {
		for _, h := range w.serving() {
			l.Pause()
			h.term()
			l.Await(t, 100)
			h.start()
			l.Await(t, 100)
			p.add(l.Pause())
			sim.Eventually(t, h.name+" is back", func() bool { return h.Status().Leader != "" })
		}
	}
	w.agree(t, l)
	if n := l.Twice(); n > 0 {
		t.Errorf("%d messages without cid are there twice, and no node has died", n)
	}
	t.Logf("without an acknowledgement: %v", p)
}

// TestChaosStopWithoutAMajority stops the last node of three while messages of its clients wait for a majority. It
// must end in time, and none of these messages may be acknowledged.
func TestChaosStopWithoutAMajority(t *testing.T) {
	w := founded(t)
	last := w.hosts[0]
	c := mqtttest.Dial(t, last.at(), mqtttest.Options{User: "u", ClientID: "c", Keep: true})
	c.Say("r", "before")
	for _, h := range w.others(last) {
		h.kill()
	}
	id, err := c.Send(mqtttest.Message("chat/rooms/r/send", "waits", 1))
	w.must(err)
	began := time.Now()
	last.signal(syscall.SIGTERM)
	code := last.ended()
	if d := time.Since(began); d > 10*time.Second {
		t.Errorf("it took %v to end", d)
	}
	if c.Answered(id) {
		t.Error("a message without a majority was acknowledged")
	}
	if code != 0 || !strings.Contains(last.out.String(), "closed with unanswered publishes") {
		t.Errorf("exit code %d:\n%s", code, last.out)
	}
}

// TestChaosPowerCut cuts the power of all nodes at once. Of the data that ext4 was not asked to sync, nothing is
// left.
func TestChaosPowerCut(t *testing.T) {
	w := founded(t)
	w.needsApart()
	rng := random(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	for range max(rounds, 5) {
		l.Await(t, 1+rng.IntN(1000))
		for _, h := range w.serving() {
			w.must(h.cutPower())
		}
		for _, h := range w.serving() {
			h.kill()
			w.must(h.remount())
			h.start()
		}
	}
	l.Await(t, 200)
	entries := w.agree(t, l)
	t.Logf("%d acknowledged, %d entries", l.Acks(), len(entries))
}

// fill fills the disk of a host until free bytes are left, and returns a function that undoes it.
func (h *host) fill(free uint64) (undo func()) {
	h.w.t.Helper()
	name := disktest.Fill(h.w.t, h.dir, free)
	return func() { h.w.must(os.Remove(name)) }
}

// TestChaosFullDisk fills the leader's disk. The node must end with one clear line and the other nodes must continue.
// When the disk has room again, a start must be enough.
func TestChaosFullDisk(t *testing.T) {
	w := founded(t)
	w.needsApart()
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3})
	l.Await(t, 200)
	leader := w.leader()
	filler := mqtttest.Dial(t, w.others(leader)[0].at(), mqtttest.Options{User: "filler", ClientID: "f"})
	undo := leader.fill(2 << 20)
	text := strings.Repeat("x", 128<<10)
	for leader.Status().Role != "" {
		filler.Say("filler", text)
	}
	if code := leader.ended(); code != 1 || strings.Count(leader.out.String(), "is full: free some space") != 1 {
		t.Errorf("exit code %d:\n%s", code, leader.out)
	}
	l.Await(t, 200)
	undo()
	leader.start()
	w.agree(t, l)
}

// TestChaosNearlyFullDisk nearly fills the leader's disk. Another node must become leader, so that writes continue
// elsewhere. The node must report why it is not ready, still serve reads, and accept writes again when there is room.
func TestChaosNearlyFullDisk(t *testing.T) {
	w := newWorld(t, founders+1)
	w.needsApart()
	for _, h := range w.hosts[:founders] {
		h.more = []string{"limits.disk_free=100MiB"}
		h.start()
	}
	leader := w.leader()
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3, Every: time.Millisecond})
	l.Await(t, 200)
	entries := w.agree(t, l)
	undo := leader.fill(90 << 20)
	next := w.leader(w.others(leader)...)
	c := mqtttest.Dial(t, leader.at(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "u", ClientID: "c", Keep: true})
	c.Subscribe("$since/0/chat/rooms/r/msg/#")
	for range entries {
		c.Next()
	}
	if pk := c.Publish(mqtttest.Message("chat/rooms/r/send", "no", 1)); pk.ReasonCode != 0x97 {
		t.Errorf("answered %#x", pk.ReasonCode)
	}
	mqtttest.Dial(t, next.at(), mqtttest.Options{User: "u2", ClientID: "c"}).Say("r", "elsewhere")
	if got := c.Next(); !strings.Contains(string(got.Payload), "elsewhere") {
		t.Errorf("%s", got.Payload)
	}
	undo()
	sim.Eventually(t, "it takes writes again", func() bool {
		pk := c.Publish(mqtttest.Message("chat/rooms/r/send", "yes", 1))
		return pk.ReasonCode == 0
	})
}

// TestChaosReplaceANode replaces a node, and then the leader, by a node with another name and an empty disk, under
// load.
func TestChaosReplaceANode(t *testing.T) {
	w := founded(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 4, Readers: 3, Every: time.Millisecond})
	l.Await(t, 300)
	gone, spare := w.leader(), w.hosts[founders]
	gone.kill()
	left := w.others(gone)
	leader := w.leader(left...)
	w.must(leader.admin("remove", gone.name))
	spare.start()
	sim.Eventually(t, "three have a vote", func() bool {
		voters := 0
		for _, n := range leader.Status().Nodes {
			if n.Voter {
				voters++
			}
		}
		return voters == 3
	})
	l.Await(t, 300)
	w.agree(t, l, append(left, spare)...)
}

// admin runs `madang cluster` on the host as an admin.
func (h *host) admin(args ...string) error {
	file, err := build()
	if err != nil {
		return err
	}
	return run("sh", append([]string{"-c", `echo x | "$@"`, "sh", file, "cluster"}, append(args,
		"--user=admin", "--password-stdin", "--server=http://"+h.at().Web)...)...)
}
