package app

import (
	"encoding/json"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/wakeup"
)

// Each node knows the addresses of all backends, because a balancer can send the next call to any node. It also stores
// them, because a crowd arrives just when a single node or a whole cluster has restarted.
const (
	// The slot of a value is an address, and its data the age of the use, which does not depend on the nodes' clocks.
	backendsKey       = "\x00backends"
	backendsFile      = "backends.json" // time of the use by address
	backendsSaveEvery = 10 * time.Second
)

// backends has the addresses that have used an API key on any node.
type backends struct {
	*broker.Backends
	file    vfsdisk.SmallFile
	changed chan struct{} // has one slot
}

// openBackends loads the stored addresses. It ignores a missing or damaged file, since backends keep calling.
func (a *App) openBackends(file vfsdisk.SmallFile) {
	b := &a.backends
	b.file, b.changed = file, make(chan struct{}, 1)
	b.Backends = broker.NewBackends(func(addr netip.Addr) {
		a.node.Peers().Send(backendsKey, addr.String(), []byte(time.Duration(0).String()))
		wakeup.Send(b.changed)
	})
	var stored map[netip.Addr]time.Time
	if content, err := file.Read(); err == nil && json.Unmarshal(content, &stored) == nil {
		for addr, usedAt := range stored {
			b.Add(addr, clock.Since(usedAt))
		}
	}
}

// keepBackends subscribes to the addresses of the other nodes, and stores each change until the node stops.
func (a *App) keepBackends() {
	if a.cfg.Cluster.HasPeers() {
		a.node.Peers().Watch(backendsKey)
	}
	for isRunning := true; isRunning; isRunning = clock.Sleep(a.ctx, backendsSaveEvery) {
		select {
		case <-a.backends.changed:
		case <-a.ctx.Done():
			return
		}
		if err := a.backends.save(); err != nil {
			a.log.Warn("cannot store the addresses of backends for the next start", "err", err)
		}
	}
}

func (b *backends) save() error {
	stored := map[netip.Addr]time.Time{}
	for addr, age := range b.Ages() {
		stored[addr] = clock.Now().Add(-age)
	}
	content, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return b.file.Write(content)
}

func (b *backends) receive(_, slot string, data []byte) {
	addr, _ := netip.ParseAddr(slot) // Add ignores an invalid address
	if age, err := time.ParseDuration(string(data)); err == nil && b.Add(addr, age) {
		wakeup.Send(b.changed)
	}
}

func (b *backends) current(string) (values []peer.Value) {
	for addr, age := range b.Ages() {
		values = append(values, peer.Value{Slot: addr.String(), Data: []byte(age.String())})
	}
	return values
}
