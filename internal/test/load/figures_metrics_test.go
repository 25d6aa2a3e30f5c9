//go:build real

package load

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestFigureCostOfWatching prints the CPU time of a node with idle connections: alone, scraped, and with an open console.
func TestFigureCostOfWatching(t *testing.T) {
	const every = 5 * time.Second
	// Go collects garbage at least every two minutes. In a shorter phase, one collection can decide the result.
	count, rounds := figureSize(t, 15_000, 200), figureSize(t, 24, 1)
	n := process.Start(t, process.Build(t), t.TempDir(), "--set", "limits.connect_rate=0", "--set", "limits.connections_per_address=0")
	ops := "http://" + n.Ops
	count = min(count, int(webtest.Metric(t, ops, `madang_limit{limit="limits.connections"}`)))
	for i := range count {
		mqtttest.Dial(t, n.Addresses, mqtttest.Options{Flavour: mqtttest.Flavours[0], User: fmt.Sprint("user", i), ClientID: "phone"})
	}
	admin := webtest.Login(t, n.Web, "admin", "x")
	poll := func(paths ...string) func() {
		return func() {
			for _, path := range paths {
				if status, body := admin.Send(t, "GET "+path, ""); status != http.StatusOK {
					t.Errorf("%s: %d %s", path, status, body)
				}
			}
		}
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	<-tick.C // the work for the new connections ends
	for _, phase := range []struct {
		name string
		do   func()
	}{
		{"idle", func() {}},
		{"a scrape every 5 s", func() { webtest.Get(t, ops+"/metrics") }},
		{"the console's Status", poll("/cluster", "/cluster/alerts", "/cluster/series")},
		{"the console's Clients", poll("/clients")},
	} {
		before := webtest.Metric(t, ops, "process_cpu_seconds_total")
		for range rounds {
			phase.do()
			<-tick.C
		}
		used := webtest.Metric(t, ops, "process_cpu_seconds_total") - before
		t.Logf("%d connections, %s: %.2f %% of a core, with one scrape that measures it", count, phase.name, 100*used/(float64(rounds)*every.Seconds()))
	}
}
