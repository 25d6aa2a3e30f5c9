package mqtt

import (
	"bytes"
	"log/slog"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// unreleased connects, publishes under the packet id 1, and ends the connection after the PUBREC.
func unreleased(t *testing.T, n *testcluster.Node, o options, topic, payload string, dup bool) {
	t.Helper()
	c, pk := dial(t, n, o), message(topic, payload, 2)
	pk.PacketID, pk.FixedHeader.Dup = 1, dup
	_, err := c.Send(pk)
	c.must(err)
	c.await(packets.Pubrec, 1)
	c.Cut()
}

func TestPacketIDOfADeadClientIsFree(t *testing.T) {
	t.Parallel()
	for name, as := range map[string]mqtttest.Flavour{"v3.1.1": {}, "v5": v5} {
		sim.Run(t, name, func(t *testing.T) {
			n, o := start(t), options{Flavour: as, User: "ann", ClientID: "c", Keep: true}
			reader := dial(t, n, options{}).on("t", 1)
			for _, topic := range []string{"t", chat.SendTopic("r")} {
				unreleased(t, n, o, topic, "first", false)
				unreleased(t, n, o, topic, "first", true) // the only repeat
				unreleased(t, n, o, topic, "other", false)
				unreleased(t, n, o, topic, "other", false)
				unreleased(t, n, o, topic, "third", true) // its first attempt was lost
			}
			for _, payload := range []string{"first", "other", "other", "third"} {
				reader.expect(message("t", payload, 1))
			}
			reader.expectNoMore()
			if seq := chat.HeadSeq(t, n, "r"); seq != 4 {
				t.Errorf("the room has %d messages, want 4", seq)
			}
		})
	}
}

// The backup has a packet id whose PUBREL came later.
func TestPacketIDInABackupIsFree(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, o := testcluster.Start(t, testcluster.Options{Dir: t.TempDir()}), options{User: "ann", ClientID: "c", Keep: true}
		unreleased(t, n, o, "t", "on", false)
		var backup bytes.Buffer
		if err := n.Backup(&backup); err != nil {
			t.Fatal(err)
		}
		n.Stop()
		var c config.Config
		c.Node.Name, c.Node.DataDir = "restored", t.TempDir()
		if _, err := app.Restore(&c, &backup, "", slog.New(slog.DiscardHandler), func(err error) { t.Error(err) }); err != nil {
			t.Fatal(err)
		}
		n = testcluster.Start(t, testcluster.Options{Dir: c.Node.DataDir, Set: []string{"node.name=" + c.Node.Name}})
		writer, pk := dial(t, n, o).on("t", 2), message("t", "on", 2)
		if pk.PacketID = 1; !writer.Connack.SessionPresent {
			t.Fatal("the backup has no session")
		}
		writer.send(pk, message("t", "later", 2))
		writer.expect(pk)
	})
}
