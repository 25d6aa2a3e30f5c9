//go:build real

package load

import (
	"bytes"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestFigureIdlePages prints the CPU time of a node with visible pages that only send a PINGREQ every 15 s.
func TestFigureIdlePages(t *testing.T) {
	const every = 15 * time.Second
	// Go collects garbage at least every two minutes. In a shorter run, one collection can decide the result.
	count, rounds := figureSize(t, 10_000, 200), figureSize(t, 8, 1)
	n := process.Start(t, process.Build(t), t.TempDir(),
		"--set", "limits.connect_rate=0", "--set", "limits.connections_per_address=0")
	ops := "http://" + n.Ops
	count = min(count, int(webtest.Metric(t, ops, `madang_limit{limit="limits.connections"}`)))
	var reading sync.WaitGroup
	t.Cleanup(reading.Wait)
	var answers atomic.Int64
	pages := make([]*websocket.Conn, count)
	for i := range pages {
		pages[i] = openPage(t, n.Addresses.Web, fmt.Sprint("user", i))
		reading.Go(func() { countPingResponses(pages[i], &answers) })
	}
	ping := func(times int) {
		began, want := time.Now(), answers.Load()+int64(times)
		for i := range times {
			<-time.After(time.Until(began.Add(every * time.Duration(i+1) / time.Duration(count))))
			if err := pages[i%count].WriteMessage(websocket.BinaryMessage, []byte{0xc0, 0}); err != nil {
				t.Fatal(err)
			}
		}
		sim.Eventually(t, "each PINGREQ is answered", func() bool { return answers.Load() == want })
	}
	ping(count / 3) // the work for the new connections ends
	began, before := time.Now(), webtest.Metric(t, ops, "process_cpu_seconds_total")
	ping(rounds * count)
	used := webtest.Metric(t, ops, "process_cpu_seconds_total") - before
	t.Logf("%d pages with a PINGREQ every %v: %.2f %% of a core, %.0f µs for each PINGREQ, %.0f MB", count, every,
		100*used/time.Since(began).Seconds(), 1e6*used/float64(rounds*count),
		webtest.Metric(t, ops, "process_resident_memory_bytes")/1e6)
}

// openPage connects as a browser does, so the node also sends its WebSocket pings.
func openPage(t *testing.T, web, user string) *websocket.Conn {
	t.Helper()
	dialer := websocket.Dialer{Subprotocols: []string{"mqtt"}, ReadBufferSize: 256, WriteBufferSize: 256}
	ws, response, err := dialer.Dial("ws://"+web+"/mqtt?part=2048", http.Header{"Origin": {"http://" + web}})
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	t.Cleanup(func() { _ = ws.Close() })
	connect, err := mqtttest.Encode(mqtttest.ConnectPacket(mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: user, ClientID: "page", KeepAlive: 240,
	}))
	if err != nil {
		t.Fatal(err)
	}
	if err := ws.WriteMessage(websocket.BinaryMessage, connect); err != nil {
		t.Fatal(err)
	}
	_, message, err := ws.ReadMessage()
	if err != nil {
		t.Fatal(err)
	}
	if connack, err := mqtttest.ReadPacket(bytes.NewReader(message), mqtttest.V5); err != nil || connack.ReasonCode != 0 {
		t.Fatalf("CONNACK with %#x, %v", connack.ReasonCode, err)
	}
	return ws
}

// countPingResponses reads until the connection ends. Reading also answers the node's WebSocket pings.
func countPingResponses(ws *websocket.Conn, count *atomic.Int64) {
	for {
		_, message, err := ws.ReadMessage()
		if err != nil {
			return
		}
		count.Add(int64(bytes.Count(message, []byte{0xd0, 0})))
	}
}
