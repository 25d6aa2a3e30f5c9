//go:build real && linux

package load

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	audienceWriters = 200
	timedViewers    = 20               // one in this many viewers records its latencies
	stragglerWait   = 10 * time.Second // for the last deliveries after the last message

	// textPrefix precedes the time at which a message was due, in µs since epoch.
	textPrefix = " @T"
)

// channelServer is a running server with one public channel, which anonymous viewers can read.
type channelServer struct {
	pid     int
	viewers *arrivingCrowd
	// post publishes a message over HTTP.
	post func(writer int, text string)
	// watch connects, subscribes and loads a page of history. It returns when the connection closes.
	watch func(p *phone, onPage func(), onMessage func(body []byte))
}

// audience measures the part of a live chat that any pub/sub server can do, with Madang or with -centrifugo.
func audience(r *run) {
	start := r.startMadangChannel
	if r.centrifugo != "" {
		start = r.startCentrifugo
	}
	s, f := start(), r.figures
	c := s.viewers
	defer func() { f["peak_mb"], f["lost_connections"] = megabytesOf(s.pid, "VmHWM"), float64(c.count("ended")) }()
	write := inBackground(func(due time.Time) {
		s.post(rand.N(audienceWriters), fmt.Sprint(randomText(), textPrefix, due.Sub(epoch).Microseconds()))
	})
	r.during("a page of messages", func() {
		for range livePage {
			r.wait(write(time.Now()))
		}
	})

	// Only messages that are due from steadyFrom on are counted.
	var steadyFrom, sent, delivered atomic.Int64
	isSteady := func(due time.Duration) bool { return steadyFrom.Load() > 0 && due.Microseconds() >= steadyFrom.Load() }
	r.restartClock()
	cpu := cpuOf(s.pid)
	finishChat := r.offer(r.rate, write)
	for i, p := range c.newPhones(0, r.users) {
		time.AfterFunc(r.within*time.Duration(i)/time.Duration(r.users), func() {
			s.keepWatching(p, func(body []byte) {
				due := time.Duration(number(body, textPrefix)) * time.Microsecond
				if !isSteady(due) || !p.inflatesAll() {
					return
				}
				if p.id%timedViewers == 0 {
					c.recordWait("timed", epoch.Add(due))
				}
				delivered.Add(1)
			})
		})
	}
	r.await("all viewers", func() bool { return c.count("online") == r.users })
	f["all_in_s"], f["arrival_cpu_s"] = time.Since(r.began).Seconds(), cpuOf(s.pid)-cpu
	r.hold("the end of the arrival", min(3*time.Second, r.phase))
	finishChat()

	began, cpu, generator := time.Now(), cpuOf(s.pid), r.generatorCPU()
	bytesBefore := c.received.Load()
	steadyFrom.Store(began.Sub(epoch).Microseconds())
	finishChat = r.offer(r.rate, func(due time.Time) <-chan struct{} {
		sent.Add(1)
		return write(due)
	})
	r.hold("the steady state", r.phase)
	seconds := time.Since(began).Seconds()
	f["steady_cpu_s_per_s"] = (cpuOf(s.pid) - cpu) / seconds
	f["steady_generator_cpu_s_per_s"] = (r.generatorCPU() - generator) / seconds
	finishChat()

	counting := r.users
	if r.deflates {
		counting = (r.users + timedViewers - 1) / timedViewers
	}
	expected, finished := sent.Load()*int64(counting), time.Now()
	r.await("the last deliveries", func() bool {
		return delivered.Load() >= expected || (r.centrifugo != "" && time.Since(finished) > stragglerWait)
	})
	f["delivered_percent"] = 100 * float64(delivered.Load()) / float64(expected)
	f["bytes_a_delivery"] = float64(c.received.Load()-bytesBefore) / float64(sent.Load()*int64(r.users))
	c.mu.Lock()
	defer c.mu.Unlock()
	f["steady_p50_ms"], f["steady_p99_ms"] = percentileMS(c.waits["timed"], 50), percentileMS(c.waits["timed"], 99)
}

// inflatesAll reports whether a viewer still inflates after its first page. Inflating for all would take both cores.
func (p *phone) inflatesAll() bool { return !p.crowd.run.deflates || p.id%timedViewers == 0 }

// keepWatching keeps a viewer in the channel. After a failure it reconnects in one to three seconds.
func (s *channelServer) keepWatching(p *phone, onMessage func(body []byte)) {
	for {
		isOnline := false
		s.watch(p, func() {
			isOnline = true
			s.viewers.add("online", 1)
		}, onMessage)
		if isOnline && p.ctx.Err() == nil {
			s.viewers.add("online", -1)
			s.viewers.add("ended", 1)
		}
		if !clock.Sleep(p.ctx, time.Second+rand.N(2*time.Second)) {
			return
		}
	}
}

// startMadangChannel starts a node whose viewers are stock MQTT clients with one subscription at QoS 0.
func (r *run) startMadangChannel() *channelServer {
	show := r.startWebShow()
	viewers := r.newCrowd("audience", "guest", show.node)
	viewers.path = "/mqtt"
	post := func(writer int, text string) {
		body := fmt.Sprintf(`{"cid":"%016x","data":{"text":%q}}`, rand.Uint64(), text)
		show.send(http.MethodPost, "/messages", show.tokenOf(writer), writer, body)
	}
	return &channelServer{pid: show.node.PID(), viewers: viewers, post: post, watch: watchMadang}
}

func watchMadang(p *phone, onPage func(), onMessage func(body []byte)) {
	l := p.open(p.ctx, p.routes[0])
	if l == nil {
		return
	}
	defer l.close()
	defer context.AfterFunc(p.ctx, l.close)()
	l.subscribeAt(0, "chat/me/reply", liveTopics+"msg/#")
	p.call(l, "history", firstPage)
	messageTopic := str(liveTopics + "msg/text")
	for _, body, err := l.next(); err == nil; _, body, err = l.next() {
		switch {
		case bytes.HasPrefix(body, messageTopic):
			onMessage(body)
		case bytes.Count(body, []byte(textPrefix)) == livePage:
			onPage()
			if socket, ok := l.out.(*webSocket); ok {
				socket.skipsData = !p.inflatesAll()
			}
		}
	}
}
