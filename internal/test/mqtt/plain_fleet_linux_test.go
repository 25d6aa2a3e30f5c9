//go:build real

package mqtt

import (
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// TestSleepingFleet sends a command to each of many sleeping devices that share a user name. The node is a process with
// the default limits. The devices have 200 addresses of loopback, which only Linux offers without a setup.
func TestSleepingFleet(t *testing.T) {
	const atOnce, addresses = 50, 200
	devices := scale.Of(300, 10_000)
	hash, err := auth.HashPassword([]byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	users := writeFile(t, filepath.Join(t.TempDir(), "users"), "valve:"+hash+"\nhub:"+hash+"\n")
	rules := aclFile(t, "pattern valves/%c/#\nuser hub\ntopic valves/#\n")
	n := process.Start(t, process.Build(t), t.TempDir(), "--dev=false", "--set", "auth.users_file="+users, "--set", "auth.acl_file="+rules)
	sim.Eventually(t, "the node has the newest level",
		func() bool { return process.Ops(n.Ops).Status().Level == since.Newest })

	measure := func(what string, f func()) {
		metric := func(name string) float64 { return webtest.Metric(t, "http://"+n.Ops, name) }
		began, cpu := time.Now(), metric("process_cpu_seconds_total")
		f()
		t.Logf("%d %s: %.2f s, %.2f CPU-seconds of the node, %.0f MiB resident", devices, what, time.Since(began).Seconds(),
			metric("process_cpu_seconds_total")-cpu, metric("process_resident_memory_bytes")/(1<<20))
	}
	commandTopic := func(i int) string { return fmt.Sprintf("valves/v%d/set", i) }
	eachDevice := func(f func(c client, i int)) {
		var next atomic.Int64
		var running sync.WaitGroup
		for range atOnce {
			running.Go(func() {
				for i := int(next.Add(1)) - 1; i < devices && !t.Failed(); i = int(next.Add(1)) - 1 {
					o := options{User: "valve", ClientID: fmt.Sprint("v", i), Keep: true, From: net.IPv4(127, 0, 1, byte(1+i%addresses))}
					c := client{mqtttest.Dial(t, n.Addresses, o), t}
					f(c, i)
					c.Disconnect()
				}
			})
		}
		if running.Wait(); t.Failed() {
			t.FailNow()
		}
	}

	measure("devices are not connected yet", func() {})
	measure("devices subscribe and sleep", func() { eachDevice(func(c client, i int) { c.on(commandTopic(i), 1) }) })
	measure("commands are acknowledged", func() {
		commands := numbered("", 1, devices)
		for i := range commands {
			commands[i].TopicName = commandTopic(i)
		}
		client{mqtttest.Dial(t, n.Addresses, options{Flavour: v5, User: "hub"}), t}.send(commands...)
	})
	measure("devices wake and get their command", func() {
		eachDevice(func(c client, i int) {
			if !c.Connack.SessionPresent {
				t.Errorf("device %d has lost its session", i)
			}
			c.expect(message(commandTopic(i), fmt.Sprint(i), 1))
		})
	})
}
