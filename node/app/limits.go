package app

import (
	"cmp"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/limit"
)

// limits returns the limits in effect. Do not modify them: a reload replaces the whole configuration.
func (a *App) limits() *limit.Limits { return &a.limited.Load().Limits }

// maxConnections returns how many client connections the node accepts.
func (a *App) maxConnections() int {
	most, _ := a.share(a.limits())
	return most
}

// quotas are the rate limits of a node.
type quotas struct {
	users     *quota.Quotas // also for the addresses of guests; MQTT and HTTP share them
	rooms     *quota.Quotas
	addresses *quota.Quotas
	logins    *quota.Quotas
	registers *quota.Quotas
	plain     *quota.Quotas
	arrivals  *quota.Quotas // new visitors of an address
	visitors  *quota.Quotas // messages of a visitor
}

func newQuotas(l *limit.Limits) quotas {
	none := func() *quota.Quotas { return quota.New(quota.Limits{}) }
	q := quotas{none(), none(), none(), none(), none(), none(), none(), none()}
	q.users.Keys = none()
	q.set(l)
	return q
}

func (q *quotas) set(l *limit.Limits) {
	rate := func(r limit.Rate, says string, messages, bytes limit.Key, largest int64) quota.Limits {
		return quota.Limits{
			Messages: r.Messages, Bytes: r.Bytes, Largest: largest, Says: says, MessagesKey: messages, BytesKey: bytes,
		}
	}
	q.users.Set(rate(l.OfUser, "A user sends at most", limit.MessagesPerSecond, limit.BytesPerSecond, l.Message))
	q.users.Keys.Set(
		rate(l.RateOfKey(), "An API key sends at most", limit.KeyMessagesPerSecond, limit.KeyBytesPerSecond, l.Message))
	q.rooms.Set(rate(l.OfRoom, "A room takes at most", limit.RoomMessagesPerSecond, limit.RoomBytesPerSecond, l.Message))
	q.addresses.Set(rate(l.OfAddress, "An address sends at most", limit.AddressMessagesPerSecond, limit.AddressBytesPerSecond, l.LargestMessage()))
	q.plain.Set(rate(l.OfPlain, "A device sends at most", limit.PlainMessagesPerSecond, limit.PlainBytesPerSecond, l.PlainMessage))
	q.logins.Set(quota.Limits{Messages: l.ConnectRate})
	q.registers.Set(quota.Limits{Messages: l.RegisterRate})
	q.arrivals.Set(quota.Limits{Messages: l.VisitorsPerHour, Period: time.Hour})
	q.visitors.Set(quota.Limits{Messages: l.VisitorMessagesPerMinute, Period: time.Minute})
}

func (a *App) brokerLimits(c *config.Config) broker.Limits {
	l := broker.Limits{Limits: c.Limits, CrowdHandshakes: int(a.memory.budget.Load().Bytes / budgetPerHandshake)}
	l.Connections, _ = a.share(&c.Limits)
	return l
}

// dedupe returns the minimum time and the minimum number of entries for which a room keeps cids.
func (a *App) dedupe() (window time.Duration, keep uint64) {
	l := a.limits()
	return l.DedupeWindow, uint64(l.DedupeMin)
}

// pendingBytes returns limits.pending_bytes, or a value that is never reached if the limit is off.
func pendingBytes(l *limit.Limits) int64 {
	if l.PendingBytes <= 0 {
		return math.MaxInt64 / 4
	}
	return l.PendingBytes
}

// largestPacket is the largest remaining length of an MQTT packet.
const largestPacket = 1<<28 - 1

// readLimit returns the largest WebSocket message: an MQTT packet of the largest size with its header.
func readLimit(c *config.Config) int64 { return cmp.Or(c.Limits.Packet, largestPacket) + 64 }

// queueLimit returns the hard bound of an outgoing queue. It has room for everything that delivery may queue, and for
// one more answer or message.
func queueLimit(c *config.Config) int {
	if c.Limits.ConnectionBytes <= 0 || c.Limits.LargestMessage() == 0 {
		return math.MaxInt
	}
	return int(2*c.Limits.ConnectionBytes + max(4*c.Limits.Message, c.Limits.PlainMessage) + 1<<20)
}

// ReloadLimits applies the limits of a new configuration. Open connections keep the limits that their CONNACK
// announced.
func (a *App) ReloadLimits(c *config.Config) {
	a.limited.Store(c)
	l := &c.Limits
	a.quotas.set(l)
	a.resizeBuffers()
	_, places := a.share(l)
	a.places.SetLimit(places)
	for _, p := range a.listeners {
		p.SetLimits(l.ConnectionsPerAddress, queueLimit(c))
	}
	for _, s := range []*webServer{a.web, a.ops} {
		if s == nil {
			continue
		}
		s.listener.SetLimits(l.ConnectionsPerAddress, queueLimit(c))
		if s.ws != nil {
			s.ws.SetLimits(readLimit(c), l.ConnectionsPerAddress, queueLimit(c))
		}
	}
}

// limitMetrics collects the value of each limit and how often it refused something.
type limitMetrics struct{ a *App }

var (
	limitValue = prometheus.NewDesc("madang_limit",
		"Value of a limit by its key. Sizes are in bytes, times in seconds, 0 = off.", []string{"limit"}, nil)
	limitRefusals = prometheus.NewDesc("madang_limit_refusals_total",
		"How often a limit had an effect, by its key.", []string{"limit"}, nil)
)

// Describe implements prometheus.Collector.
func (limitMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- limitValue
	out <- limitRefusals
}

// Collect implements prometheus.Collector.
func (m limitMetrics) Collect(out chan<- prometheus.Metric) {
	c := m.a.fittedConfig()
	for _, k := range config.Keys() {
		if k.Section() != "limits" {
			continue
		}
		value := k.Number(c)
		if k.Name == "limits.connections" {
			value = float64(m.a.maxConnections()) // the limit of open files may allow fewer
		}
		out <- prometheus.MustNewConstMetric(limitValue, prometheus.GaugeValue, value, k.Name)
	}
	for _, k := range limit.Keys() {
		out <- prometheus.MustNewConstMetric(limitRefusals, prometheus.CounterValue, float64(m.a.refusals.Count(k)), k.String())
	}
}
