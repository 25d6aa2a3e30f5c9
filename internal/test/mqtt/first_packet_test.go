package mqtt

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/panics"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestFirstPacketIsNoConnect checks that a connection ends at its first byte, without decoding, if that byte does not
// begin a CONNECT.
func TestFirstPacketIsNoConnect(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connect_timeout=1h"}})
		before := panics.Total()
		for name, packet := range map[string][]byte{
			"PUBACK": {0x40, 2, 0, 1}, "PUBACKs": {0x40, 2, 0, 1, 0x40, 2, 0, 2}, "PINGREQ": {0xc0, 0}, "the start of a PUBLISH": {0x30, 0xff, 0x7f},
			"the start of a PUBACK": {0x40},
		} {
			for _, web := range []bool{false, true} {
				conn, err := mqtttest.Open(n.At(), mqtttest.Flavour{Version: mqtttest.V311, Web: web})
				if err == nil {
					err = conn.SetReadDeadline(time.Now().Add(sim.Patience))
				}
				if err == nil {
					_, err = conn.Write(packet)
				}
				if err != nil {
					t.Fatal(err)
				}
				if b, err := io.ReadAll(conn); len(b) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
					t.Errorf("%s, WebSocket %v: got %x, %v", name, web, b, err)
				}
				_ = conn.Close()
			}
		}
		if more := panics.Total() - before; more > 0 {
			t.Errorf("%d panics", more)
		}
	})
}
