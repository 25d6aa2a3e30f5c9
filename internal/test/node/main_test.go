package node

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestMain(m *testing.M) {
	testcluster.Heartbeat = time.Second // many nodes share the processors here, and a leader that waits for one must stay
	testcluster.VerifyTestMain(m)
}
