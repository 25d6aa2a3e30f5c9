package load

import (
	"fmt"
	"os"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

// size returns n if MADANG_LOAD is full, as make load sets it, and otherwise a tenth of n.
func size(n int) int {
	if os.Getenv("MADANG_LOAD") == "full" {
		return n
	}
	return n / 10
}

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
