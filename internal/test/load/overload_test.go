//go:build real

package load

import (
	"bytes"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// publisher sends to a room of its own.
type publisher struct {
	*mqtttest.Client
	room        string
	sent, acked int
	err         error // of a write
}

// offer sends a message at each interval, with a limit of messages in flight. It returns their latencies.
func (p *publisher) offer(d, interval time.Duration, window int) (latencies []time.Duration) {
	type message struct {
		id uint16
		at time.Time
	}
	inFlight := make(chan message, window)
	go func() {
		defer close(inFlight)
		end := time.Now().Add(d)
		for due := time.Now().Add(rand.N(interval + 1)); due.Before(end) && time.Now().Before(end); due = due.Add(interval) {
			<-time.After(time.Until(due))
			p.sent++
			id, err := p.Send(mqtttest.Message(chat.SendTopic(p.room), fmt.Sprintf(`{"cid":"c%d","data":{"text":"hello"}}`, p.sent), 1))
			if p.err = err; err != nil {
				return
			}
			inFlight <- message{id, time.Now()}
		}
	}()
	for m := range inFlight {
		if _, err := p.Outcome(m.id, 1); err == nil {
			latencies = append(latencies, time.Since(m.at))
		}
	}
	p.acked += len(latencies)
	return latencies
}

// offerAll lets the publishers share a rate, and waits for all answers. It returns the rate of these and their p99.
func offerAll(t *testing.T, all []*publisher, d time.Duration, rate float64, window int) (carried float64, p99 time.Duration) {
	t.Helper()
	began, results := time.Now(), make([][]time.Duration, len(all))
	var running sync.WaitGroup
	for i, p := range all {
		running.Go(func() { results[i] = p.offer(d, time.Duration(float64(len(all))/rate*float64(time.Second)), window) })
	}
	running.Wait()
	latencies := slices.Concat(results...)
	if dropped := slices.DeleteFunc(slices.Clone(all), func(p *publisher) bool { return p.err == nil }); len(dropped) > 0 {
		t.Fatalf("the cluster has dropped %d publishers; %s: %v", len(dropped), dropped[0].room, dropped[0].err)
	}
	if len(latencies) == 0 {
		t.Fatal("no message was acknowledged")
	}
	slices.Sort(latencies)
	return float64(len(latencies)) / time.Since(began).Seconds(), latencies[len(latencies)*99/100]
}

// TestOverload offers three nodes three times the rate that they can carry, for two minutes.
func TestOverload(t *testing.T) {
	if os.Getenv("MADANG_GROWTH_USERS") == "" {
		t.Skip("make growth runs it")
	}
	nodes := process.StartCluster(t, process.Build(t), 3)
	t.Cleanup(func() {
		for _, n := range nodes {
			if t.Failed() {
				t.Logf("%q", regexp.MustCompile(`.*level=(WARN|ERROR).*`).FindAllString(n.Log(), 10))
				t.Log("timeouts:", webtest.Metric(t, "http://"+n.Ops, `madang_limit_refusals_total{limit="limits.ack_wait"}`))
			}
		}
	})
	all := make([]*publisher, 1500)
	for i := range all {
		o := mqtttest.Options{User: fmt.Sprint("u", i), ClientID: "phone", Hears: 5 * time.Minute}
		all[i] = &publisher{Client: mqtttest.Dial(t, nodes[i%3].Addresses, o), room: fmt.Sprint("r", i)}
	}
	_, before := offerAll(t, all, 5*time.Second, 300, 1)
	capacity, _ := offerAll(t, all, 10*time.Second, math.Inf(1), 4)
	began := time.Now()
	carried, during := offerAll(t, all, 2*time.Minute, 3*capacity, 256)
	t.Logf("capacity %.0f messages/s; under overload %.0f, with a backlog of %v", capacity, carried, time.Since(began)-2*time.Minute)
	offerAll(t, all, 15*time.Second, 300, 1)
	_, after := offerAll(t, all, 5*time.Second, 300, 1)
	t.Logf("p99 before %v, during %v, 15 s after the backlog %v", before, during, after)
	for _, n := range nodes {
		memory := webtest.Metric(t, "http://"+n.Ops, "go_memstats_sys_bytes") // never falls
		t.Logf("a node has taken %.0f MB, and led %d times", memory/1e6, strings.Count(n.Log(), "msg=leading"))
		if memory > 2e9 || strings.Contains(n.Log(), "level=ERROR") {
			t.Errorf("too much memory, or errors: %q", regexp.MustCompile(`.*level=ERROR.*`).FindAllString(n.Log(), 5))
		}
		admin := webtest.Login(t, n.Web, "admin", "x")
		for _, p := range all {
			if p.acked != p.sent {
				t.Fatalf("%s: %d of %d messages were acknowledged", p.room, p.acked, p.sent)
			}
			sim.Eventually(t, p.room+" has each message once", func() bool {
				_, last := admin.Send(t, "GET /rooms/"+p.room+"/messages?limit=1", "")
				return bytes.Contains(last, fmt.Appendf(nil, `"head":%d,`, p.acked))
			})
		}
	}
}
