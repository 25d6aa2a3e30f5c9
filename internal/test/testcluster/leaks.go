package testcluster

import (
	"testing"

	"go.uber.org/goleak"
)

// VerifyTestMain runs the tests of a package, and fails if goroutines are left. It permits those that wait for an answer
// of raft: raft never answers an entry that it got in the moment of its shutdown, as at a simulated power failure.
func VerifyTestMain(m *testing.M, more ...goleak.Option) {
	goleak.VerifyTestMain(m, append(more,
		goleak.IgnoreTopFunction("github.com/hashicorp/raft.(*deferError).Error"),
		goleak.IgnoreAnyFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"), // a transfer of leadership
	)...)
}
