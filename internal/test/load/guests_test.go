//go:build real

package load

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestGuestsAddNothingToTheLog checks that connections of guests add no commands to the log.
func TestGuestsAddNothingToTheLog(t *testing.T) {
	t.Parallel()
	n := testcluster.Start(t, testcluster.Options{Set: []string{testcluster.ChatOnly}})
	sim.Eventually(t, "the leader has stored the defaults of a new cluster", func() bool {
		isUndecided, err := n.Store().HasUndecidedGuests()
		return err == nil && !isUndecided && n.Store().Retentions().HasRule("")
	})
	total := size(10_000)
	before := n.Node().Stats().Commands
	const together = 100
	for i := 0; i < total; i += together {
		var guests []*mqtttest.Client
		for k := range together {
			as := mqtttest.Flavours[0]
			if k%10 == 0 {
				as = mqtttest.Flavours[k/10%4]
			}
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, ClientID: fmt.Sprint(k), Keep: k%2 == 0})
			if c.Connack.SessionPresent {
				t.Fatal("a guest has a session")
			}
			guests = append(guests, c)
		}
		guests[0].Subscribe(chat.MsgFilter("lobby"))
		for _, c := range guests {
			c.Cut()
		}
	}
	if added := n.Node().Stats().Commands - before; added != 0 {
		t.Errorf("%d guests added %d commands to the log", total, added)
	}
	sim.Eventually(t, "all have gone", func() bool { return n.Broker().Connections() == 0 })
}
