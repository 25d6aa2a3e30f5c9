//go:build real

package load

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// size returns n in the full form of the tests, and otherwise a tenth of n.
func size(n int) int { return scale.Of(n/10, n) }

// eachFlavour runs f for one flavour after the other, on one node with real sockets. So f can measure the heap.
func eachFlavour(t *testing.T, f func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour), set ...string) {
	t.Helper()
	n := testcluster.Start(t, testcluster.Options{Set: set})
	for _, as := range mqtttest.Flavours {
		t.Run(as.String(), func(t *testing.T) { f(t, n, as) })
	}
}

func TestMain(m *testing.M) { testcluster.VerifyTestMain(m) }
