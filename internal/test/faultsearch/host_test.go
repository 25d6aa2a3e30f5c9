package faultsearch

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/logentry"
)

// node is a bare or a whole node. Both kinds keep one list of messages, numbered from 1.
type node interface {
	raft() *cluster.Node
	Failed() <-chan error
	Stop(context.Context) error
	write(ctx context.Context, text string) (seq int, err error)
	// messages returns the texts that the node has applied, without their padding.
	messages() ([]string, error)
}

// host is a machine, which runs one process after the other.
type host struct {
	w             *world
	name, address string
	isReplica     bool

	current    atomic.Pointer[process]
	clockError atomic.Int64
	mayRefuse  atomic.Bool                                 // The host has lost its disk or its seat.
	swapDisk   atomic.Pointer[func(*vfs.MemFS) *vfs.MemFS] // It replaces the disk before the next start.
}

func (h *host) String() string { return h.name }

func (h *host) now() time.Time { return time.Now().Add(time.Duration(h.clockError.Load())) }

// node returns the running node, or nil.
func (h *host) node() node {
	if p := h.current.Load(); p != nil && !p.hasEnded() && p.opened.Load() != nil {
		return *p.opened.Load()
	}
	return nil
}

// supervise acts as the service manager and the operator of a host.
func (h *host) supervise() {
	for disk := vfs.NewCrashableMem(); h.w.sleep(100 * time.Millisecond); {
		if swap := h.swapDisk.Swap(nil); swap != nil {
			disk = (*swap)(disk)
		}
		if h.w.delayOf(event{kind: starts, host: h}) > 0 {
			continue
		}
		p := &process{host: h, disk: disk, stops: make(chan struct{}, 1), logWaits: logWaits{skipped: make(chan struct{})}}
		p.ctx, p.cancel = context.WithCancel(h.w.ctx)
		h.current.Store(p)
		err := p.run()
		disk = p.left
		switch {
		case err == nil:
		case strings.Contains(err.Error(), "start the node again"):
			h.w.notef("%s asks for a restart: %v", h, err)
		case errors.Is(err, cluster.ErrCommandFailed):
			h.skipSometimes(disk, err)
		case h.mayRefuse.Load() && !errors.Is(err, cluster.ErrDiffers):
			h.w.notef("%s refuses to serve, so the operator replaces it: %v", h, err)
			_ = h.w.await(time.Hour, h.remove) // It fails only at the end of the seed.
			disk = vfs.NewCrashableMem()
		default:
			h.w.violatef("%s has kept its disk and its seat, but ends: %v", h, err)
		}
	}
}

// skipSometimes lets the operator skip a failed command at any of the hosts, while the others restart in a loop.
func (h *host) skipSometimes(mem *vfs.MemFS, err error) {
	h.w.notef("%s ends: %v", h, err)
	if failure, _ := errors.AsType[*logentry.CommandError](err); rand.N(3) == 0 {
		h.w.notef("the operator skips %v at %s: %v", failure.ID, h, cluster.Skip(vfsdisk.New(mem), raftDir, failure.ID))
	}
}

// remove takes the host out of the cluster.
func (h *host) remove() error {
	leader := h.w.leaderOr(h).node()
	if leader == nil {
		return cluster.ErrNoLeader
	}
	if err := leader.raft().Remove(h.w.ctx, h.name); !errors.Is(err, cluster.ErrNotMember) {
		return err
	}
	return nil
}

// process is one run of a node. Its goroutines outlive its end for a moment, but nothing that they do has an effect.
type process struct {
	*host
	ctx      context.Context
	cancel   context.CancelFunc
	stops    chan struct{} // It asks for an orderly stop.
	opened   atomic.Pointer[node]
	disk     *vfs.MemFS
	logWaits logWaits

	ending sync.Once
	isOff  atomic.Bool
	left   *vfs.MemFS // The next process gets this disk.
}

func (p *process) hasEnded() bool { return p.isOff.Load() || p.ctx.Err() != nil }

// end ends the process at once. A share of its unsynced blocks survives.
func (p *process) end(unsyncedPercent int) {
	p.ending.Do(func() {
		p.isOff.Store(true)
		p.left = copyDisk(p.disk, unsyncedPercent)
		p.cancel() // An earlier call would let a waiting sync reach the copy.
	})
}

// run runs a node under load. It returns an error if the node ends by itself.
func (p *process) run() (err error) {
	defer func() {
		if p.hasEnded() {
			err = nil
		}
		p.end(100)
	}()
	open := openBare
	if p.w.isWhole {
		open = openWhole
	}
	n, err := open(p)
	if err != nil {
		return err
	}
	p.opened.Store(&n)
	p.w.running.Go(func() { p.load(n) })
	stop := func(within time.Duration) {
		ctx, cancel := context.WithTimeout(context.Background(), within)
		defer cancel()
		_ = n.Stop(ctx) // Without a majority the node cannot commit its last commands.
	}
	select {
	case <-p.stops:
		const killAfter = 5 * time.Second
		time.AfterFunc(killAfter, func() { p.end(100) })
		stop(killAfter + time.Second)
		return nil
	case err = <-n.Failed():
	case err = <-p.watchJoin(n):
	case <-p.ctx.Done():
	}
	p.w.running.Go(func() {
		<-p.ctx.Done()
		stop(100 * time.Millisecond)
	})
	return err
}

// watchJoin reports a node that was removed while it joined, or has a foreign disk. Such a node keeps running.
func (p *process) watchJoin(n node) <-chan error {
	refused := make(chan error, 1)
	promise, _ := disk.ReadFile(vfsdisk.New(p.disk), promiseFile, 1<<20)
	p.w.running.Go(func() {
		for clock.Sleep(p.ctx, 10*time.Second) {
			if strings.Contains(string(promise), foreignID) {
				if leader := n.raft().Leader(); leader != "" {
					p.w.violatef("%s has the disk of another cluster, but follows %s", p, leader)
				}
				refused <- errors.New("it has the disk of another cluster")
				return
			}
			if why := n.raft().Waiting(); strings.Contains(why, "empty its data directory") {
				refused <- errors.New(why)
				return
			}
		}
	})
	return refused
}

// pass blocks the calling goroutine for as long as the rules delay its event.
func (p *process) pass(kind eventKind, line string) {
	if p.hasEnded() {
		return
	}
	if delay := p.w.delayOf(event{kind: kind, host: p.host, line: line}); delay > 0 {
		clock.Sleep(p.ctx, delay)
	}
}
