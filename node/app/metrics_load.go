package app

import (
	"maps"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/histogram"
	"github.com/madang-chat/madang/internal/textfile"
)

func describe(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("madang_"+name, help, labels, nil)
}

var (
	publishSeconds     = describe("publish_seconds", "Time from reading a PUBLISH with QoS 1 or 2 to its acknowledgement, without those that a rate limit delayed.")
	deliverySeconds    = describe("delivery_seconds", "Time from applying entries of a room to the send to its last subscriber; one sample per room, worker and round.")
	logAppendSeconds   = describe("log_append_seconds", "Time of an append to the log, with its fsync.")
	connectSeconds     = describe("connect_seconds", "Time from the arrival of an accepted CONNECT to its CONNACK.")
	httpRequestSeconds = describe("http_request_seconds", "Time of an HTTP request, by call, without streams, long polls, exports and imports.", "call")
	httpStreams        = describe("http_streams", "Open event streams and long polls.")
	usersOnline        = describe("users_online", "Users with an MQTT connection to this node, without guests.")
	clusterUsersOnline = describe("cluster_users_online", "Users who are online in the cluster, each once, with those in their grace period.")
	usersStored        = describe("users", "Users of the cluster who have a profile or have logged in.")
	roomsStored        = describe("rooms", "Rooms of the cluster, direct rooms included.")
	sessionsStored     = describe("sessions_stored", "Stored sessions of the cluster, connected or not.")
	storeBytes         = describe("store_bytes", "Size of the store on the disk, without the log and uploaded files.")
	messagesTotal      = describe("messages_total", "Messages of rooms and plain topics that came through this node and were stored.")
	listenerBytes      = describe("listener_bytes_total", "Bytes on the sockets of a listener, by direction: in or out.", "listener", "direction")
	certificateExpiry  = describe("certificate_expiry_timestamp_seconds", "End of the certificate that a listener uses.", "listener")

	memoryBudget  = describe("memory_budget_bytes", "Memory budget of the node; 0 = none.")
	memoryLive    = describe("memory_live_bytes", "Part of the memory budget in use after the last garbage collection.")
	memoryRefused = describe("connections_refused_memory_total", "CONNECTs refused because memory was low.")
)

// loadMetrics collects the latencies, the traffic and the sizes of a node.
type loadMetrics struct {
	a                       *App
	clusterCertificateUntil time.Time // zero without cluster.cert_file
}

// newLoadMetrics reads the certificate of the cluster port once, as the port does.
func newLoadMetrics(a *App) loadMetrics {
	m := loadMetrics{a: a}
	if c := &a.cfg.Cluster; c.CertFile != "" {
		if pair, err := textfile.KeyPair(c.CertFile, c.KeyFile); err == nil {
			m.clusterCertificateUntil = pair.Leaf.NotAfter
		}
	}
	return m
}

// Describe implements prometheus.Collector.
func (loadMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		publishSeconds, deliverySeconds, logAppendSeconds, connectSeconds, httpRequestSeconds, httpStreams, usersOnline,
		clusterUsersOnline, usersStored, roomsStored, sessionsStored, storeBytes, messagesTotal, listenerBytes, certificateExpiry,
		memoryBudget, memoryLive, memoryRefused,
	} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m loadMetrics) Collect(ch chan<- prometheus.Metric) {
	a, out := m.a, samples(ch)
	out.histogram(publishSeconds, a.broker.PublishTimes().Snapshot())
	out.histogram(deliverySeconds, a.broker.DeliveryTimes().Snapshot())
	out.histogram(connectSeconds, a.broker.ConnectTimes().Snapshot())
	out.histogram(logAppendSeconds, a.node.AppendTimes().Snapshot())
	out.gauge(usersOnline, float64(a.broker.UsersConnected()))
	out.gauge(clusterUsersOnline, float64(a.broker.UsersOnline()))
	out.gauge(storeBytes, float64(a.usage.storeBytes.Load()))
	out.gauge(memoryBudget, float64(a.memory.budget.Load().Bytes))
	out.gauge(memoryLive, float64(a.memory.live.Load()))
	out.counter(memoryRefused, a.broker.RefusedForMemory())
	out.counter(messagesTotal, a.messages.Load())
	if c := a.countStore(); c != nil {
		out.gauge(usersStored, float64(c.Users))
		out.gauge(roomsStored, float64(c.Rooms))
		out.gauge(sessionsStored, float64(c.Sessions))
	}
	if a.web != nil {
		out.gauge(httpStreams, float64(a.web.api.Streams()))
		for call, h := range a.web.api.CallTimes() {
			if s := h.Snapshot(); s.Count() > 0 { // each call has 20 series, and most are never used
				out.histogram(httpRequestSeconds, s, call)
			}
		}
	}
	m.collectListeners(out)
}

func (m loadMetrics) collectListeners(out samples) {
	a := m.a
	all := map[string]*transport.Listener{}
	maps.Copy(all, a.listeners)
	for _, s := range []*webServer{a.web, a.ops} {
		if s != nil {
			all[s.name] = s.listener
		}
	}
	for name, l := range all {
		received, sent := l.Bytes()
		if name == "web" {
			wsReceived, wsSent := a.web.ws.Bytes()
			received, sent = received+wsReceived, sent+wsSent
		}
		out.counter(listenerBytes, received, name, "in")
		out.counter(listenerBytes, sent, name, "out")
		if until := l.Stats().CertificateUntil; !until.IsZero() {
			out.gauge(certificateExpiry, float64(until.Unix()), name)
		}
	}
	if until := m.clusterCertificateUntil; !until.IsZero() {
		out.gauge(certificateExpiry, float64(until.Unix()), "cluster")
	}
}

// samples takes the metrics of one scrape.
type samples chan<- prometheus.Metric

func (out samples) gauge(d *prometheus.Desc, value float64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
}

func (out samples) counter(d *prometheus.Desc, value uint64, labels ...string) {
	out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), labels...)
}

func (out samples) histogram(d *prometheus.Desc, s histogram.Snapshot, labels ...string) {
	buckets := make(map[float64]uint64, histogram.Buckets)
	var sum uint64
	for i := range histogram.Buckets {
		sum += s.Counts[i]
		buckets[float64(histogram.Bound(i).Microseconds())/1e6] = sum
	}
	out <- prometheus.MustNewConstHistogram(d, s.Count(), s.Seconds, buckets, labels...)
}
