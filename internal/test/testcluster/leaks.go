package testcluster

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/madang-chat/madang/cluster/clustertest"
)

// VerifyTestMain runs the tests of a package, and fails if goroutines are left. It permits those that raft can leave.
func VerifyTestMain(m *testing.M, more ...goleak.Option) {
	goleak.VerifyTestMain(m, clustertest.RaftLeftovers(more...)...)
}
