package cluster_test

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
)

// slowConn limits a connection to slowRate bytes per second, which is 16 Mbit/s.
type slowConn struct {
	net.Conn
	slow *atomic.Bool
}

const slowRate = 2 << 20

func (c slowConn) Write(b []byte) (n int, err error) {
	for err == nil && n < len(b) {
		piece := b[n:min(n+64<<10, len(b))]
		if c.slow.Load() {
			<-time.After(time.Duration(len(piece)) * time.Second / slowRate)
		}
		var k int
		k, err = c.Conn.Write(piece)
		n += k
	}
	return n, err
}

// TestAFollowerOnASlowLinkCatchesUp checks that a follower on a slow link catches up with many entries of 1 MiB. One call
// with all of them would exceed every deadline that detects a dead follower in time. The follower returns before a
// heartbeat fails, so its first append has an old commit index. It must not be ready at that index.
func TestAFollowerOnASlowLinkCatchesUp(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		configs := several(t, 3)
		for i := range configs {
			configs[i].MaxEntryBytes = 1 << 20
			dialSlowly(&configs[i], &slow)
		}
		nodes := founded(t, configs)
		leader := leaderOf(t, nodes)
		behind := 0
		for nodes[behind].NodeID() == leader.NodeID() {
			behind++
		}
		nodes[behind].close(t)
		entries := scale.Of(2*4+1, 24) // an append takes 4 MiB
		for range entries {
			if _, err := leader.ProposeWait(t.Context(), make([]byte, 1<<20)); err != nil {
				t.Fatal(err)
			}
		}
		slow.Store(true)
		withPort(t, &configs[behind])
		dialSlowly(&configs[behind], &slow)
		began := time.Now()
		back := open(t, configs[behind])
		wait(t, back.Ready(), "the follower is ready")
		transfer := time.Duration(entries<<20) * time.Second / slowRate
		sim.ExpectTime(t, "the follower is ready", began, transfer, transfer+heartbeat) // no entry was sent twice
		if n := len(back.sm.Commands()); n < entries {
			t.Errorf("it has %d commands", n)
		}
	})
}

func dialSlowly(cfg *cluster.Config, slow *atomic.Bool) {
	cfg.Port.DialWith(func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := sim.Dial(ctx, network, address)
		return slowConn{c, slow}, err
	})
}
