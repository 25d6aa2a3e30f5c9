//go:build real

package mqtt

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/tool"
)

// TestMosquittoBridge sends messages both ways over a bridge. Each must arrive once on each side, and stay retained.
func TestMosquittoBridge(t *testing.T) {
	program := "/usr/sbin/mosquitto" // not in the PATH of most users
	if _, err := os.Stat(program); err != nil {
		program = tool.Find(t, "mosquitto")
	}
	for _, version := range []string{"mqttv31", "mqttv311", "mqttv50"} {
		t.Run(version, func(t *testing.T) {
			n := start(t)
			here := dial(t, n, options{}).on("site/#", 1)
			here.send(retained("site/ready", "1", 1))
			here.expect(message("site/ready", "1", 1))

			at := porttest.Free(t)
			host, port, _ := net.SplitHostPort(at)
			conf := writeFile(t, filepath.Join(t.TempDir(), "mosquitto.conf"), fmt.Sprintf(
				"listener %s %s\nallow_anonymous true\nconnection madang\naddress %s\nbridge_protocol_version %s\nrestart_timeout 1\ntopic site/# both 1\n",
				port, host, n.At().MQTT, version))
			cmd := exec.CommandContext(t.Context(), program, "-c", conf)
			here.must(cmd.Start())
			t.Cleanup(func() { _ = cmd.Wait() })
			there := client{mqtttest.DialSoon(t, mqtttest.Addresses{MQTT: at}, options{ClientID: "there"}), t}.on("site/#", 1)
			there.Next() // the bridge has subscribed

			for i, from := range []client{here, there, here, there} {
				topic := fmt.Sprint("site/", i)
				from.send(retained(topic, "x", 1))
				here.expect(message(topic, "x", 1))
				there.expect(message(topic, "x", 1))
			}
			there.on("site/0", 1).expect(retained("site/0", "x", 1))
			here.on("site/1", 1).expect(retained("site/1", "x", 1))
		})
	}
}
