package broker

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/histogram"
	"github.com/madang-chat/madang/internal/panics"
)

// stats holds counters since the start of the broker.
type stats struct {
	connected, disconnected, rejected atomic.Uint64
	published                         atomic.Uint64 // PUBLISH packets received
	live                              atomic.Uint64 // live values sent to readers
	flooded                           atomic.Uint64 // connections ended for flooding
	connectTimes                      histogram.Histogram

	// For $SYS.
	packets, bytes atomic.Uint64 // received, without pubacks
	pubacks        atomic.Uint64 // that the transport has decoded
	payloadBytes   atomic.Uint64
	filters        atomic.Int64 // of connected clients
}

// countPacket counts a received packet.
func (s *stats) countPacket(body []byte) {
	s.packets.Add(1)
	s.bytes.Add(uint64(frame.Size(len(body))))
}

// countFilters records how many filters the client has now.
func (c *client) countFilters(n int) {
	c.b.stats.filters.Add(int64(n) - int64(c.countedFilters))
	c.countedFilters = int32(n)
}

// Traffic returns a number that rises with every PUBLISH received or sent.
func (b *Broker) Traffic() uint64 { return b.stats.published.Load() + b.pool.Stats.Delivered.Load() }

// PublishTimes returns the times from reading a PUBLISH to its acknowledgement.
func (b *Broker) PublishTimes() *histogram.Histogram { return &b.pool.Stats.PublishTimes }

// DeliveryTimes returns the times from new entries of a room to their last send.
func (b *Broker) DeliveryTimes() *histogram.Histogram { return &b.pool.Stats.DeliveryTimes }

// ConnectTimes returns the times from a CONNECT to its CONNACK.
func (b *Broker) ConnectTimes() *histogram.Histogram { return &b.stats.connectTimes }

// UsersConnected returns the number of users with a connection to this node.
func (b *Broker) UsersConnected() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.users)
}

// UsersOnline returns the number of users who are online on any node.
func (b *Broker) UsersOnline() int { return b.presence.UsersOnline() }

// Collectors returns the broker's metrics.
func (b *Broker) Collectors() []prometheus.Collector {
	counter := func(name, help string, v *atomic.Uint64) prometheus.Collector {
		return prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: "madang", Name: name, Help: help},
			func() float64 { return float64(v.Load()) })
	}
	gauge := func(name, help string, f func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "madang", Name: name, Help: help}, f)
	}
	s, d := &b.stats, &b.pool.Stats
	return []prometheus.Collector{
		counter("connections_opened_total", "Connections whose CONNECT was accepted.", &s.connected),
		counter("connections_closed_total", "Accepted connections that ended.", &s.disconnected),
		counter("connections_rejected_total", "Connections whose CONNECT was refused or did not come.", &s.rejected),
		counter("publishes_received_total", "PUBLISH packets received.", &s.published),
		counter("publishes_refused_total", "Publishes answered with a refusal.", &d.Refused),
		counter("publishes_sent_total", "PUBLISH packets queued to clients.", &d.Delivered),
		counter("sends_together_total", "Sends to sockets that shared a system call with others (node.io_uring).", &d.Batched),
		counter("live_values_total", "Live values sent to subscribers.", &s.live),
		counter("unknown_outcomes_total", "Connections closed because the outcome of a publish stayed unknown (limits.ack_wait).", &d.Unknown),
		counter("stalled_closed_total", "Connections closed because their socket accepted no data (limits.stalled).", &d.Stalled),
		counter("flood_closed_total", "Connections closed because the client kept sending above its limits (limits.flood_refusals).", &s.flooded),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: "madang", Name: "panics_total", Help: "Panics from which the process recovered. The first one of each line of code is logged.",
		}, func() float64 { return float64(panics.Total()) }),
		counter("connections_refused_busy_total", "Connections refused because too many clients connected at once (limits.connect_queue).", &b.connects.Refused),
		counter("connections_delayed_refusals_total", "Refusals of a CONNECT that were sent after a delay of one second.", &b.connects.Delayed),
		gauge("connections_waiting", "Handshakes, CONNECTs and first requests that wait for a turn.", func() float64 {
			n, _ := b.connects.Waiting()
			return float64(n)
		}),
		gauge("connections", "Open MQTT connections.", func() float64 { return float64(b.Connections()) }),
		gauge("clients_lagging", "Clients for which entries wait, because their window or socket is full.", func() float64 { return float64(b.pool.Lagging()) }),
		gauge("outbound_bytes", "Bytes queued for sockets.", func() float64 { return float64(b.pool.QueuedBytes()) }),
		gauge("tail_bytes", "Bytes of recent entries in memory (limits.tail_bytes).", func() float64 { return float64(b.cfg.Store.TailBytes()) }),
	}
}
