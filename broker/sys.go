package broker

import (
	"context"
	"encoding/json"
	"maps"
	"math"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
)

// $SYS/broker/… has the statistics of mosquitto under their names. Each node keeps its own figures. A node with
// subscribers asks the others and sends the sums.

const sysEvery = 10 * time.Second

// sysFigures are numbers by their topic below $SYS/broker/.
type sysFigures map[string]float64

// sysState has the figures of this node, and the last values for subscribers.
type sysState struct {
	mu      sync.Mutex
	counted sysFigures // counters at the last tick, by the name of their load
	loads   sysFigures
	maxHeap float64

	valuesMu sync.Mutex // held while other nodes are asked
	values   []*storage.PlainMessage
	valuesAt int64 // ms of Broker.now
	sessions sessionCounts
}

// sessionCounts has the figures that need a scan of all stored sessions.
type sessionCounts struct {
	away, awayFilters, shared float64
	validUntil                int64 // ms of Broker.now
}

// update counts again when the figures are older than a millisecond for each session. So the average cost of the scans
// does not grow with the number of sessions.
func (n *sessionCounts) update(now int64, scan func(func(*storage.Session) bool) error) error {
	if now < n.validUntil {
		return nil
	}
	*n = sessionCounts{validUntil: now}
	return scan(func(s *storage.Session) bool {
		n.validUntil++
		if !s.Connected {
			n.away++
			n.awayFilters += float64(heldFilters(s).Len())
		}
		for _, sub := range s.Plain {
			if wildcard.IsShared(sub.Filter) {
				n.shared++
			}
		}
		return true
	})
}

// sysCounters returns the counters of this node, by the name of their load.
func (b *Broker) sysCounters() sysFigures {
	s, d := &b.stats, &b.pool.Stats
	const pubackBytes = 4
	return sysFigures{
		"messages/received": float64(s.packets.Load() + s.pubacks.Load()),
		"messages/sent":     float64(d.Packets.Load()),
		"bytes/received":    float64(s.bytes.Load() + s.pubacks.Load()*pubackBytes),
		"bytes/sent":        float64(d.Bytes.Load()),
		"publish/received":  float64(s.published.Load()),
		"publish/sent":      float64(d.Delivered.Load()),
		"publish/dropped":   float64(b.cfg.Store.PlainHead().Dropped),
		"connections":       float64(s.connected.Load()),
		"sockets":           float64(s.connected.Load() + s.rejected.Load()),
	}
}

// sendSysRegularly updates the loads and sends subscribers all values, until the broker stops.
func (b *Broker) sendSysRegularly() {
	clock.Every(b.ctx, sysEvery, func(context.Context) {
		if b.updateLoads(); b.pool.ReadsSys() {
			b.pool.SendSys(b.sysValues(0))
		}
	})
}

// updateLoads updates the moving averages of the counters, which are rates per minute.
func (b *Broker) updateLoads() {
	now := b.sysCounters()
	s := &b.sys
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counted == nil {
		s.counted, s.loads = now, sysFigures{}
	}
	for name, n := range now {
		rate := (n - s.counted[name]) / sysEvery.Minutes()
		for _, minutes := range [...]int{1, 5, 15} {
			topic := "load/" + name + "/" + strconv.Itoa(minutes) + "min"
			s.loads[topic] = rate + (s.loads[topic]-rate)*math.Exp(-sysEvery.Minutes()/float64(minutes))
		}
	}
	s.counted, s.maxHeap = now, max(s.maxHeap, heapBytes())
}

func heapBytes() float64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return float64(sample[0].Value.Uint64())
}

// ownFigures returns the figures of this node that are summed over all nodes.
func (b *Broker) ownFigures() sysFigures {
	n := b.sysCounters()
	f := sysFigures{
		"publish/bytes/received": float64(b.stats.payloadBytes.Load()), "publish/bytes/sent": float64(b.pool.Stats.PayloadBytes.Load()),
		"subscriptions/count": float64(b.stats.filters.Load()), "heap/current": heapBytes(),
		"clients/expired": float64(b.cfg.Store.Stats().ExpiredSessions),
	}
	for _, way := range [...]string{"/received", "/sent"} {
		f["messages"+way], f["bytes"+way], f["publish/messages"+way] = n["messages"+way], n["bytes"+way], n["publish"+way]
	}
	b.mu.Lock()
	f["clients/connected"], f["clients/maximum"] = float64(len(b.clients)), float64(b.mostClients)
	b.mu.Unlock()
	b.sys.mu.Lock()
	defer b.sys.mu.Unlock()
	b.sys.maxHeap = max(b.sys.maxHeap, f["heap/current"])
	f["heap/maximum"] = b.sys.maxHeap
	maps.Copy(f, b.sys.loads)
	return f
}

// clusterFiguresLocked returns the sums over the nodes that answer, and the figures of the store. It needs valuesMu.
func (b *Broker) clusterFiguresLocked() sysFigures {
	f := b.ownFigures()
	for _, a := range b.cfg.Peers.Ask(b.ctx, "", []byte(askSys)) {
		var other sysFigures
		_ = json.Unmarshal(a, &other) // a malformed answer adds nothing
		for topic := range f {
			if topic != "clients/expired" && !strings.HasPrefix(topic, "load/publish/dropped/") { // each node counts all of these
				f[topic] += other[topic]
			}
		}
	}
	n := &b.sys.sessions
	if err := n.update(b.now(), b.cfg.Store.Sessions); err != nil {
		b.log.Error("count the sessions for $SYS", "err", err)
	}
	f["subscriptions/count"] += n.awayFilters
	h := b.cfg.Store.PlainHead()
	stored := float64(h.Newest.Count - h.Trimmed.Count)
	maps.Copy(f, sysFigures{
		"clients/active": f["clients/connected"], "clients/disconnected": n.away, "clients/inactive": n.away,
		"clients/total": f["clients/connected"] + n.away, "shared_subscriptions/count": n.shared,
		"messages/stored": stored, "store/messages/count": stored, "store/messages/bytes": float64(h.Newest.Bytes - h.Trimmed.Bytes),
		"retained messages/count": float64(h.Retained), "publish/messages/dropped": float64(h.Dropped),
	})
	return f
}

// sysValues returns the messages of $SYS. It reuses the last ones while they are younger than maxAge.
func (b *Broker) sysValues(maxAge time.Duration) []*storage.PlainMessage {
	s := &b.sys
	s.valuesMu.Lock()
	defer s.valuesMu.Unlock()
	if s.values != nil && b.now()-s.valuesAt < maxAge.Milliseconds() {
		return s.values
	}
	texts := map[string]string{
		"version": "madang version " + b.cfg.Version, "uptime": strconv.FormatInt((b.now()-b.startedAt)/1000, 10) + " seconds",
	}
	for topic, n := range b.clusterFiguresLocked() {
		decimals := 0
		if strings.HasPrefix(topic, "load/") {
			decimals = 2
		}
		texts[topic] = strconv.FormatFloat(n, 'f', decimals, 64)
	}
	s.values, s.valuesAt = nil, b.now()
	for _, topic := range slices.Sorted(maps.Keys(texts)) {
		s.values = append(s.values, &storage.PlainMessage{Topic: "$SYS/broker/" + topic, Payload: []byte(texts[topic]), Retain: true})
	}
	return s.values
}
