//go:build real && linux

package bench

import (
	"bytes"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/tool"
)

// startMosquitto runs mosquitto until the test ends.
func startMosquitto(t *testing.T, version byte) Target {
	t.Helper()
	program := "/usr/sbin/mosquitto" // not in the PATH of most users
	if _, err := os.Stat(program); err != nil {
		program = tool.Find(t, "mosquitto")
	}
	at, file := netip.MustParseAddrPort(porttest.Free(t)), filepath.Join(t.TempDir(), "mosquitto.conf")
	config := fmt.Appendf(nil, "listener %d %s\nallow_anonymous true\nset_tcp_nodelay true\n", at.Port(), at.Addr())
	if err := os.WriteFile(file, config, 0o644); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "-c", file)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	mqtttest.DialSoon(t, mqtttest.Addresses{MQTT: at.String()}, mqtttest.Options{ClientID: "ready"})
	return Target{Host: at.Addr().String(), Port: at.Port(), Version: version, PIDs: []int{cmd.Process.Pid}}
}

func TestMessengerWithMosquitto(t *testing.T) {
	o := smallMessenger(startMosquitto(t, version5), "plain")
	o.Plain, o.Offline = true, 0.25
	if r := untilKinds(t, o, "msg", "typing", "receipts"); r.SessionsPresent != 6 {
		t.Errorf("%d sessions resumed", r.SessionsPresent)
	}
}

// TestMessengerMeasuresRatesInTurn checks that each rate has its own report, and that a missed p99 ends the run.
func TestMessengerMeasuresRatesInTurn(t *testing.T) {
	broker := startMosquitto(t, version5)
	for limit, want := range map[time.Duration][]float64{time.Hour: {2000, 200}, time.Nanosecond: {2000}} {
		o := smallMessenger(broker, limit.String())
		o.Plain, o.Rates, o.UntilP99 = true, []float64{2000, 200}, limit
		last := checkMessenger(t, o)
		var rates []float64
		for _, r := range append(last.Earlier, last) {
			rates = append(rates, r.Messenger.Rate)
			if planned := r.Messenger.Rate * r.Seconds; float64(r.Published) > 3*planned || faults(r) != flawless {
				t.Errorf("%d messages in %.2f s at %v/s; %s", r.Published, r.Seconds, r.Messenger.Rate, faults(r))
			}
		}
		var lines strings.Builder
		if err := last.JSON(&lines); err != nil || !slices.Equal(rates, want) || strings.Count(lines.String(), "\n") != len(want) {
			t.Errorf("until a p99 of %v: rates %v, want %v; %v\n%s", limit, rates, want, err, &lines)
		}
	}
}

// TestMessengerNoticesFaults changes one delivery on its way to the reader.
func TestMessengerNoticesFaults(t *testing.T) {
	broker := startMosquitto(t, 4)
	for _, tt := range []struct {
		name      string
		copies    int
		reconnect bool
		want, err string
	}{
		{"loss", 0, true, "lost 1, late 0, repeated 0", "1 deliveries were lost"},
		{"repeat", 2, false, "lost 0, late 0, repeated 1", "1 deliveries were repeated"},
		{"repeat-with-reconnects", 2, true, "lost 0, late 0, repeated 1", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			var seen atomic.Int32
			at, _ := relay(t, broker, func(packet []byte) []byte {
				if seen.Add(1) == 1 {
					return bytes.Repeat(packet, tt.copies)
				}
				return packet
			})
			o := smallMessenger(at, tt.name)
			o.Plain, o.Reconnect, o.giveUp = true, tt.reconnect, 2*time.Second
			r, err := o.Run(t.Context())
			if r == nil {
				t.Fatal(err)
			}
			if got := faults(r); !strings.HasPrefix(got, tt.want) || (err == nil) != (tt.err == "") ||
				err != nil && !strings.Contains(err.Error(), tt.err) {
				t.Errorf("%s, %v; want %s, %s", got, err, tt.want, tt.err)
			}
		})
	}
}
