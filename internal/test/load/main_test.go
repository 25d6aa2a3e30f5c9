package load

import (
	"fmt"
	"os"
	"testing"

	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// size returns n in the full form of the tests, and otherwise a tenth of n.
func size(n int) int { return scale.Of(n/10, n) }

func TestMain(m *testing.M) {
	if order := os.Getenv(readersEnv); order != "" {
		if err := readersMain(order); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	testcluster.VerifyTestMain(m)
}
