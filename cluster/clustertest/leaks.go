package clustertest

import "go.uber.org/goleak"

// RaftLeftovers returns the given options of a leak check, and more that permit the goroutines that raft can leave when
// it stops. They name only functions of raft, so a rename in Madang cannot outdate them.
func RaftLeftovers(options ...goleak.Option) []goleak.Option {
	return append(options,
		// Raft has offered leadership to a stopped node, and waits until the call times out.
		goleak.IgnoreAnyFunction("github.com/hashicorp/raft.(*Raft).leaderLoop.func2"),
		goleak.IgnoreAnyFunction("github.com/hashicorp/raft.(*InmemTransport).makeRPC"),
	)
}
