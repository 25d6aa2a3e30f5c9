package mqtt

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// TestLaggingClientsAreCounted checks that the gauge counts a client that acknowledges nothing, until it disconnects.
func TestLaggingClientsAreCounted(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		writer := chat.OpenRoom(t, []*testcluster.Node{n}, "r")
		slow := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "slow", ReceiveMaximum: 2, Manual: true})
		slow.Subscribe(chat.MsgFilter("r"))
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "quick"}).Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, writer, "r", 1, 5)
		lagging := func() float64 { return webtest.Metric(t, "http://"+n.Addr("ops"), "madang_clients_lagging") }
		sim.Eventually(t, "one client lags", func() bool { return lagging() == 1 })
		slow.Disconnect()
		sim.Eventually(t, "no client lags", func() bool { return lagging() == 0 })
	})
}
