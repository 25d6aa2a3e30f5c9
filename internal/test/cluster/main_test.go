package cluster

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestMain(m *testing.M) {
	testcluster.Heartbeat = time.Second // a busy machine must not cause elections
	testcluster.VerifyTestMain(m)
}
