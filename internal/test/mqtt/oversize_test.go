package mqtt

import (
	"encoding/binary"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestOversizePacketsNameTheirLimit sends only the beginning of each packet, from which the broker decides.
func TestOversizePacketsNameTheirLimit(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{testcluster.ChatOnly}})
		for _, tc := range []struct {
			first              byte
			length, properties uint64
			says               string
		}{
			{0x30, 20_000_000, 0, "at most 16777216 bytes; this one has 20000000 (limits.packet)"},
			{0x30, 2_600_100, 2_600_000, "have 2600000 bytes; beside the largest message there is room for 131072"},
			{0x82, 3_000_000, 0, "other than PUBLISH has at most 393216 bytes"},
		} {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "ann"})
			start := append(binary.AppendUvarint([]byte{tc.first}, tc.length), 0, 1, 't')
			if err := c.Raw(append(binary.AppendUvarint(start, tc.properties), make([]byte, 16)...)); err != nil {
				t.Fatal(err)
			}
			if reason := c.Ended(); reason != 0x95 || !strings.Contains(c.Why(), tc.says) {
				t.Errorf("%#x %q, want %q", reason, c.Why(), tc.says)
			}
		}
	})
}
