package app_test

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

var mqtt5 = mqtttest.Flavour{Version: mqtttest.V5}

// heap simulates 400 MiB, in percent. A node sees a change only after a collection.
type heap struct {
	used, measured atomic.Int64
	collections    atomic.Uint64
	resized        atomic.Int64 // the budget in bytes after a change; 0 = unchanged
}

func (h *heap) budget() memory.Budget {
	read := func() (int64, string) { return cmp.Or(h.resized.Load(), 400<<20), "memory.high" }
	return memory.Budget{Bytes: 400 << 20, Read: read, Collect: h.collect, Measure: func() (int64, uint64) {
		return h.measured.Load() * (4 << 20), h.collections.Load()
	}}
}

func (h *heap) collect() {
	h.measured.Store(h.used.Load())
	h.collections.Add(1)
}

func (h *heap) set(t *testing.T, percent int64) {
	h.used.Store(percent)
	h.collect()
	sim.Sleep(t, 101*time.Millisecond)
}

func expectEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func expectMemoryRefusal(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
	t.Helper()
	c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob"})
	if c == nil {
		t.Fatal(err)
	}
	expectEqual(t, "code", c.Connack.ReasonCode, frame.ReasonServerBusy)
	expectEqual(t, "reason", c.Connack.Properties.ReasonString, "the node is short of memory; try again later")
}

func TestLowMemoryRefusesOnlyNewClients(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget()})
		h.set(t, 64)
		ann := chat.Caller(t, n, mqtt5, "ann")
		h.set(t, 65)
		expectMemoryRefusal(t, n, mqtt5)
		expectMemoryRefusal(t, n, mqtttest.Flavour{Version: mqtttest.V5, Web: true})
		expectEqual(t, "refusals", n.Metric("madang_connections_refused_memory_total"), 2)
		expectEqual(t, "live bytes", n.Metric("madang_memory_live_bytes"), 260<<20)

		h.set(t, 80)
		began := time.Now()
		expectMemoryRefusal(t, n, mqtt5)
		sim.ExpectTime(t, "a refusal holds no connection", began, 0, 100*time.Millisecond)
		expectEqual(t, "PUBACK", ann.Say("lobby", "still here").ReasonCode, 0)
		chat.Call(t, ann, "history", `{"room":"lobby"}`)
		chat.MustRequest(t, n, chat.Login(t, n, "ann"), "GET /rooms/lobby", "")
		_, _ = ann.Send(mqtttest.Message("camera", strings.Repeat("x", 1<<20), 1))
		expectEqual(t, "DISCONNECT after a large packet", ann.Ended(), frame.ReasonServerBusy)
		before := h.collections.Load()
		sim.Sleep(t, 22*time.Second)
		expectEqual(t, "collections", h.collections.Load()-before, 4)
		expectEqual(t, "alert", n.Metric(`madang_alert{name="memory_low"}`), 1)

		h.used.Store(50) // Clients have left, and the quiet node allocates nothing.
		sim.Sleep(t, 6*time.Second)
		chat.ExpectService(t, n, mqtt5)
		sim.Sleep(t, 35*time.Second)
		expectEqual(t, "alert", n.Metric(`madang_alert{name="memory_low"}`), 0)
	})
}

func TestNodesWithLowMemoryDoNotReferToEachOther(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Budget: h.budget()})
		c.Meet()
		chat.Caller(t, c.Leader(), mqtt5, "ann")
		h.set(t, 70)
		sim.Sleep(t, 2*time.Second)
		expectMemoryRefusal(t, c.Leader(), mqtt5)
	})
}

func TestNodeWithoutClientsAdmitsOne(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget()})
		for _, percent := range []int64{70, 95} {
			h.set(t, percent)
			ann := chat.Caller(t, n, mqtt5, "ann")
			expectMemoryRefusal(t, n, mqtt5)
			ann.Disconnect()
			sim.Sleep(t, time.Second)
		}
	})
}

// A quiet node allocates nothing, so Go would not collect garbage for two minutes.
func TestEachPressureEndsWithoutTraffic(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget()})
		for pressure, percent := range map[memory.Pressure]int64{memory.Tight: 60, memory.Low: 65, memory.Critical: 78} {
			h.set(t, percent)
			expectEqual(t, "pressure", n.Broker().Pressure(), pressure)
			h.used.Store(40)
			sim.Sleep(t, 21*time.Second)
			expectEqual(t, fmt.Sprint("pressure after ", percent, " %"), n.Broker().Pressure(), memory.Normal)
		}
	})
}

func TestNodeFollowsAResizedBudget(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		log := new(process.Output)
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget(), Log: log})
		chat.Caller(t, n, mqtt5, "ann")
		h.set(t, 40)
		resize := func(mib int64) {
			h.resized.Store(mib << 20)
			sim.Sleep(t, 61*time.Second)
			expectEqual(t, "budget", n.Metric("madang_memory_budget_bytes"), float64(mib<<20))
			expectEqual(t, "pending bytes", n.Metric(`madang_limit{limit="limits.pending_bytes"}`), float64(mib<<20/8))
			line := fmt.Sprintf("budget_mib=%d source=memory.high", mib)
			expectEqual(t, "log lines with "+line, strings.Count(log.String(), line), 1)
		}
		resize(240)
		expectMemoryRefusal(t, n, mqtt5)
		resize(800)
		chat.ExpectService(t, n, mqtt5)
	})
}

func TestFullNodeFailsOnlyTheCapacityProbe(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget(), Set: []string{"limits.connections=3"}})
		expect := func(want string, listed int) {
			t.Helper()
			sim.Sleep(t, time.Second)
			_, got := webtest.Get(t, "http://"+n.Addr("ops")+"/readyz?capacity")
			if !strings.HasPrefix(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
			status, _ := webtest.Get(t, "http://"+n.Addr("ops")+"/readyz?leader")
			expectEqual(t, "released probe", status, http.StatusOK)
			expectEqual(t, "nodes in GET /connect", len(n.Servers("")), listed)
		}
		h.set(t, 65)
		expect("[-]capacity: the node is short of memory", 0)
		h.set(t, 61)
		expect("ok", 1)
		chat.Caller(t, n, mqtt5, "ann")
		chat.Caller(t, n, mqtt5, "bob")
		cho := chat.Caller(t, n, mqtt5, "cho")
		expect("[-]capacity: the node has 3 of 3 connections", 0)
		cho.Disconnect()
		expect("ok", 1)
	})
}

func TestBuffersFollowTheMemory(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget(), Set: []string{"limits.tail_bytes=100MiB"}})
		sizes := func() (mib [3]float64) {
			for i, key := range []string{"outbound", "pending", "tail"} {
				mib[i] = n.Metric(`madang_limit{limit="limits.`+key+`_bytes"}`) / (1 << 20)
			}
			return mib
		}
		for range 2 {
			expectEqual(t, "normal", sizes(), [3]float64{50, 50, 100})
			h.set(t, 60)
			expectEqual(t, "tight", sizes(), [3]float64{6.25, 50, 6.25})
			h.set(t, 49)
		}
	})
}

func TestIdleHTTPKeepsNoUserOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connections=40"}})
		for i := range 40 {
			chat.Caller(t, n, mqtttest.Flavour{Web: i%2 == 0}, fmt.Sprint("user", i))
			expectEqual(t, "has a response", openHTTP(t, n)("GET /api/v1/connect", "") != "", true)
			sim.Sleep(t, 100*time.Millisecond)
		}
		expectEqual(t, "users", n.Metric("madang_users_online"), 40)
	})
}

// openHTTP returns a function that makes requests on one connection. It returns the body, or "" after the end.
func openHTTP(t *testing.T, n *testcluster.Node) func(line, body string) string {
	conn, err := sim.Dial(t.Context(), "tcp", n.Addr("web"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return func(line, body string) string {
		_, _ = fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s", line, len(body), body)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return ""
		}
		defer response.Body.Close()
		b, _ := io.ReadAll(response.Body)
		return string(b)
	}
}

func TestLowMemoryKeepsTheSocketsOfPollingClients(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const poll = "POST /mqtt/http"
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget()})
		connect, _ := mqtttest.Encode(mqtttest.ConnectPacket(mqtttest.Options{Flavour: mqtt5, User: "ann"}))
		start := func(ask func(line, body string) string) (id, connack string) {
			id = ask(poll, "open\n")
			ask(poll, "send "+id+" 0\n"+string(connect))
			return id, ask(poll, "read "+id+" 0\n")
		}
		connected, refused := openHTTP(t, n), openHTTP(t, n)
		id, _ := start(connected)
		ping := fmt.Sprintf("send %s %d\n\xc0\x00", id, len(connect))
		connected(poll, ping)
		h.set(t, 80)
		if _, connack := start(refused); !strings.Contains(connack, "short of memory") {
			t.Errorf("the CONNACK is %q", connack)
		}
		sim.Sleep(t, 20*time.Second)
		expectEqual(t, "response to the connected client", connected(poll, ping), fmt.Sprint(len(connect)+2))
		expectEqual(t, "response to the refused client", refused(poll, "open\n"), "")
	})
}

func TestOpeningsOverHTTPFollowThePaceOfHandshakes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var h heap
		n := testcluster.Start(t, testcluster.Options{Budget: h.budget()})
		h.set(t, 80)
		sim.Sleep(t, time.Second)
		responses := make(chan string, 50)
		for range cap(responses) {
			ask := openHTTP(t, n)
			go func() { responses <- ask("POST /mqtt/http", "open\n") }()
		}
		opened := 0
		for range cap(responses) {
			if !strings.Contains(<-responses, "too many clients are connecting") {
				opened++
			}
		}
		expectEqual(t, "openings at once and then four a second, for five seconds", opened, 1+4*5)
	})
}
