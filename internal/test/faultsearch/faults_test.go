package faultsearch

import (
	"bytes"
	"encoding/json"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// largestWrite is the number of bytes above which a link with a wrong MTU loses a write.
const largestWrite = 4000

// fault runs in its own goroutine.
type fault func(scene)

var (
	linkFaults = []fault{scene.cutLinks, scene.split, scene.loseDirection, scene.loseLargeWrites, scene.refuseDials}
	nodeFaults = []fault{
		scene.holdConnections, scene.deliverLate, scene.pause, scene.pauseAnywhere, scene.starve, scene.slowDisks,
		scene.cutPower, scene.cutPower, scene.flicker, scene.flicker, scene.restart, scene.stepClocks, scene.transfer,
		scene.removeMember, scene.loseDisk, scene.throttleDisk, scene.poison,
	}
)

// scene has the choices that most faults need.
type scene struct {
	dice
	w      *world
	lasts  time.Duration
	target *host   // It is the leader in half of all scenes.
	others []*host // These are one, some or all of the other hosts.
	group  []*host // This is the target, alone or with the others.
}

func (w *world) begin(f fault, lasts time.Duration) {
	d := w.dice.split()
	s := scene{dice: d, w: w, lasts: lasts, target: pick(d, w.hosts...)}
	s.target = pick(d, s.target, w.leaderOr(s.target))
	rest := w.hostsWithout(s.target)
	d.Shuffle(len(rest), func(i, j int) { rest[i], rest[j] = rest[j], rest[i] })
	s.others = rest[:pick(d, 1, 1+d.IntN(len(rest)), len(rest))]
	s.group = append([]*host{s.target}, pick(d, nil, s.others, s.others)...)
	if w.ctx.Err() == nil {
		w.running.Go(func() { f(s) })
	}
}

func (w *world) hostsWithout(h *host) []*host {
	return slices.DeleteFunc(slices.Clone(w.hosts), func(o *host) bool { return o == h })
}

// addLatency lets each message, sync and read take a random time. Most take a small part of the longest time.
func (w *world) addLatency() {
	longest := map[eventKind]time.Duration{
		sends:    pick(w.dice, 0, time.Millisecond, 20*time.Millisecond),
		builds:   pick(w.dice, 0, 20*time.Millisecond, 200*time.Millisecond),
		syncsLog: pick(w.dice, 5*time.Millisecond, 100*time.Millisecond),
		readsLog: pick(w.dice, 100*time.Millisecond, time.Second),
	}
	w.notef("a message is built in up to %v and sent in %v; a sync takes %v and a read %v",
		longest[builds], longest[sends], longest[syncsLog], longest[readsLog])
	w.addRule(stormTime, func(e event, _ time.Duration) time.Duration {
		return time.Duration(float64(longest[e.kind]) * math.Pow(rand.Float64(), 4))
	})
}

func (s scene) notef(format string, args ...any) {
	s.w.notef("for %v: "+format, append([]any{s.lasts}, args...)...)
}

// hold delays the matching events until the fault ends. They then continue in any order.
func (s scene) hold(matches func(event) bool) {
	s.w.addRule(s.lasts, func(e event, left time.Duration) time.Duration {
		if !matches(e) {
			return 0
		}
		return left + rand.N(50*time.Millisecond)
	})
}

// slow delays each matching event by a random time.
func (s scene) slow(longest time.Duration, matches func(event) bool) {
	s.w.addRule(s.lasts, func(e event, _ time.Duration) time.Duration {
		if !matches(e) {
			return 0
		}
		return rand.N(longest)
	})
}

func (s scene) inGroup(h *host) bool { return slices.Contains(s.group, h) }

// direction chooses the links from the target to the others, or those back.
func (s scene) direction(what string) func(event) bool {
	from, to := []*host{s.target}, s.others
	if s.IntN(2) == 0 {
		from, to = to, from
	}
	s.notef("the links from %v to %v %s", from, to, what)
	return func(e event) bool { return slices.Contains(from, e.host) && slices.Contains(to, e.to) }
}

func (s scene) cutLinks() {
	s.notef("the links between %s and %v are cut", s.target, s.others)
	isCut := func(a, b *host) bool { return a == s.target && slices.Contains(s.others, b) }
	s.hold(func(e event) bool { return e.kind == sends && (isCut(e.host, e.to) || isCut(e.to, e.host)) })
}

func (s scene) split() {
	s.group = s.group[:min(len(s.group), len(s.w.hosts)/2)]
	s.notef("%v reach only each other", s.group)
	s.hold(func(e event) bool { return e.kind == sends && s.inGroup(e.host) != s.inGroup(e.to) })
}

func (s scene) loseDirection() {
	isOnLink := s.direction("lose all bytes")
	s.hold(func(e event) bool { return e.kind == sends && isOnLink(e) })
}

func (s scene) loseLargeWrites() {
	isOnLink := s.direction("lose large writes")
	s.hold(func(e event) bool { return e.size > largestWrite && isOnLink(e) })
}

func (s scene) refuseDials() {
	isOnLink := s.direction("refuse new connections")
	s.hold(func(e event) bool { return e.kind == dials && isOnLink(e) })
}

func (s scene) holdConnections() {
	isOnLink, unlucky := s.direction("lose the bytes of one connection in three"), s.Uint64N(3)
	s.hold(func(e event) bool { return e.kind == sends && e.conn%3 == unlucky && isOnLink(e) })
}

func (s scene) deliverLate() {
	longest := s.between(50*time.Millisecond, 3*time.Second)
	isOnLink := s.direction("deliver up to " + longest.String() + " late")
	s.slow(longest, func(e event) bool { return e.kind == sends && isOnLink(e) })
}

// pause stops each goroutine of the target at its next event. Unlike in a stopped process, timers still fire.
func (s scene) pause() {
	s.notef("%s pauses", s.target)
	s.hold(func(e event) bool { return e.kind != dials && (e.host == s.target || e.to == s.target) })
}

// pauseAnywhere pauses a node or a goroutine between two steps of raft, where a random moment would never hit it.
// Each kind of step has one chance, so frequent steps do not crowd out rare ones. Meanwhile the other nodes go on.
func (s scene) pauseAnywhere() {
	s.notef("%v pause at random steps", s.group)
	var mu sync.Mutex
	seen, busyUntil := map[string]bool{}, time.Now()
	s.w.addRule(s.lasts, func(e event, _ time.Duration) time.Duration {
		mu.Lock()
		defer mu.Unlock()
		if e.kind != logsALine || !s.inGroup(e.host) || seen[e.line] || time.Now().Before(busyUntil) {
			return 0
		}
		seen[e.line] = true
		if s.IntN(4) > 0 {
			return 0
		}
		step := scene{w: s.w, target: e.host, lasts: s.between(2*time.Second, 6*time.Second)}
		step.notef("a goroutine of %s stands still at %q", e.host, e.line)
		if s.IntN(3) == 0 {
			step.pause()
		}
		busyUntil = time.Now().Add(step.lasts)
		return step.lasts + rand.N(50*time.Millisecond)
	})
}

// starve delays single goroutines, as a busy or swapping machine does.
func (s scene) starve() {
	longest := s.between(100*time.Millisecond, 8*time.Second)
	s.notef("goroutines of %v stand still for up to %v", s.group, longest)
	s.slow(longest, func(e event) bool { return e.to == nil && s.inGroup(e.host) && rand.N(10) == 0 })
}

func (s scene) slowDisks() {
	longest := s.between(20*time.Millisecond, 5*time.Second)
	s.notef("the logs of %v take up to %v", s.group, longest)
	s.slow(longest, func(e event) bool { return (e.kind == syncsLog || e.kind == readsLog) && s.inGroup(e.host) })
}

// throttleDisk slows each sync of the target, for long enough that a leader hands over.
func (s scene) throttleDisk() {
	s.lasts = 19 * time.Second
	each := s.between(300*time.Millisecond, time.Second)
	s.notef("each sync of %s takes %v", s.target, each)
	s.w.addRule(s.lasts, func(e event, _ time.Duration) time.Duration {
		if e.kind != syncsLog || e.host != s.target {
			return 0
		}
		return each
	})
}

// keepDown prevents starts of the group.
func (s scene) keepDown() {
	s.hold(func(e event) bool { return e.kind == starts && s.inGroup(e.host) })
}

// cutPower ends the group just before one of its next writes.
func (s scene) cutPower() {
	var writesLeft atomic.Int64
	writesLeft.Store(1 + s.Int64N(40))
	unsyncedPercent := pick(s.dice, 0, 0, 50, 100)
	s.lasts = (s.lasts / 4).Round(time.Millisecond)
	s.w.addRule(5*time.Second, func(e event, _ time.Duration) time.Duration {
		if e.kind == writes && s.inGroup(e.host) && writesLeft.Add(-1) == 0 {
			s.notef("%v lose power, and keep %d%% of their unsynced blocks", s.group, unsyncedPercent)
			s.keepDown()
			for _, h := range s.group {
				h.current.Load().end(unsyncedPercent)
			}
		}
		return 0
	})
}

// flicker cuts the power of all hosts several times, so that they hold elections with unequal logs.
func (s scene) flicker() {
	s.group, s.lasts = s.w.hosts, 0
	for range 4 {
		s.cutPower()
		s.w.sleep(4 * time.Second)
	}
}

func (s scene) restart() {
	s.group = s.group[:1]
	s.notef("%s stops in order", s.target)
	s.keepDown()
	wakeup.Send(s.target.current.Load().stops)
}

func (s scene) stepClocks() {
	step := s.between(time.Second, 365*24*time.Hour) * pick[time.Duration](s.dice, 1, -1)
	s.notef("the clocks of %v are wrong by %v", s.group, step)
	move := func(by time.Duration) {
		for _, h := range s.group {
			h.clockError.Add(int64(by))
		}
	}
	move(step)
	s.w.sleep(s.lasts)
	move(-step)
}

func (s scene) transfer() {
	if n, to := s.target.node(), pick(s.dice, "", s.others[0].name); n != nil {
		s.w.notef("%s asks for a transfer to %q", s.target, to)
		s.w.notef("the transfer to %q ends: %v", to, n.raft().Transfer(s.w.ctx, to))
	}
}

// removeMember removes a running node. It must notice that and end; its operator then lets it join again.
func (s scene) removeMember() {
	h := s.w.victim
	h.mayRefuse.Store(true)
	s.w.notef("the removal of %s begins", h)
	s.w.notef("the removal of %s ends: %v", h, h.remove())
}

// Whole nodes fail at the same text as bare ones.
func init() {
	storage.AfterCommand = func(c command.Command) {
		if a, ok := c.(*command.Append); ok && bytes.Contains(a.Tail, []byte(clustertest.Poison)) {
			panic("planted")
		}
	}
}

// poison writes a message that no node can apply, and retries it on a whole node. The operator must skip it.
func (s scene) poison() {
	s.w.notef("%s gets a command that fails", s.target)
	for tries := 0; tries < 3 && s.w.sleep(s.lasts/4); tries++ {
		n := s.target.node()
		whole, isWhole := n.(*wholeNode)
		if n == nil || (isWhole && whole.Store().Level() < since.Skips) {
			continue
		}
		if _, err := n.write(s.w.ctx, clustertest.Poison); err == nil && isWhole {
			s.w.violatef("%s acknowledges a command that fails", s.target)
		}
		if !isWhole {
			return
		}
	}
}

// foreignID is the id of the cluster on a disk that loseDisk has relabelled.
const foreignID = "another-cluster"

// relabel returns a promise with foreignID, or nil if the promise has no id.
func relabel(promise []byte) []byte {
	var fields map[string]any
	if json.Unmarshal(promise, &fields) != nil || fields["cluster"] == nil {
		return nil
	}
	fields["cluster"], fields["sum"] = foreignID, crc32.Checksum([]byte(foreignID), crc32.MakeTable(crc32.Castagnoli))
	foreign, _ := json.Marshal(fields)
	return foreign
}

// loseDisk restarts a node with an empty disk, without its log, or with a disk that is old or of another cluster.
func (s scene) loseDisk() {
	w, h := s.w, s.w.victim
	old := copyDisk(h.current.Load().disk, 0)
	swap := pick(s.dice,
		func(*vfs.MemFS) *vfs.MemFS {
			w.notef("%s gets an empty disk", h)
			return vfs.NewCrashableMem()
		},
		func(disk *vfs.MemFS) *vfs.MemFS {
			w.notef("%s loses its log: %v", h, disk.RemoveAll(walDir))
			return disk
		},
		func(mem *vfs.MemFS) *vfs.MemFS { // Only whole nodes have the cluster level for ids.
			promise, _ := disk.ReadFile(vfsdisk.New(mem), promiseFile, 1<<20)
			if foreign := relabel(promise); foreign != nil {
				w.notef("%s gets the disk of another cluster: %v", h, disk.WriteFile(vfsdisk.New(mem), promiseFile, foreign))
			}
			return mem
		},
		func(disk *vfs.MemFS) *vfs.MemFS {
			// Raft cannot survive a voter that forgets what only a bare majority has. So the others catch up first.
			for _, o := range w.hostsWithout(h) {
				if o.checkMessages() != nil {
					return disk
				}
			}
			w.notef("%s gets an old copy of its disk", h)
			return old
		})
	if w.sleep(s.lasts / 2) {
		w.notef("%s loses power, and perhaps data", h)
		h.mayRefuse.Store(true)
		h.swapDisk.Store(&swap)
		h.current.Load().end(0)
	}
}
