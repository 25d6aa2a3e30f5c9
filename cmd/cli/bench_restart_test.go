//go:build real && linux

package cli

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/madang-chat/madang/cmd/bench"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestBenchReconnects checks that publishers and subscribers of bench reconnect and finish the run after the broker was
// killed and restarted.
func TestBenchReconnects(t *testing.T) {
	t.Parallel()
	const messages = 200
	at := porttest.Free(t)
	args := nodeArgs(t.TempDir(), "--dev", "--set", "listeners.mqtt.bind="+at, "--set", "limits.messages_per_second=0")
	n := startNode(t, args...)
	watcher := mqtttest.Dial(t, n.at(), mqtttest.Options{User: "admin"})
	watcher.Say("bench-0", "first") // the room exists
	reports := make(chan bench.Report)
	run := func(line string) {
		var r bench.Report
		out, _ := command(t, "", shell.ExitOK, join(line, nil)...)
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			t.Errorf("%s: %v: %s", line, err, out)
		}
		reports <- r
	}
	// The two readers end after half of the messages, which takes two seconds. The node must be killed before that.
	go run(fmt.Sprintf("bench sub -V 5 -c 2 -q 1 --prefix reader- -d 1m -L %d --json --url mqtt://%s", messages, at))
	sim.Eventually(t, "the readers are connected", func() bool { return n.metric("madang_connections_opened_total") >= 3 })
	watcher.Subscribe("chat/rooms/bench-0/msg/#")
	go run(fmt.Sprintf("bench pub -V 5 -F 4 -I 20 -L %d -d 1m --warmup 0s --json --url mqtt://%s", messages, at))
	for range 10 {
		watcher.Next()
	}
	n.kill()
	n = startNode(t, args...)
	for range 2 {
		r := <-reports
		if r.Reconnected == 0 || r.Disconnected != r.Reconnected {
			t.Errorf("%s: %d connections were lost, %d came back: %s", r.Scenario, r.Disconnected, r.Reconnected, r.DisconnectedWhy)
		}
		if r.Scenario == "pub" && (r.Acked != messages || *r.Lost != 0) {
			t.Errorf("%d of %d messages were acknowledged", r.Acked, messages)
		}
	}
	if got := len(history(t, n, "bench-0")); got <= messages {
		t.Errorf("the room has %d messages", got)
	}
	n.stop()
}
