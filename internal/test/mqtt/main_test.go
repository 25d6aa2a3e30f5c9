package mqtt

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestMain(m *testing.M) {
	testcluster.VerifyTestMain(m)
}

// noDeadline keeps rapid from calling t.Deadline, which panics in simulated time.
type noDeadline struct{ testing.TB }
