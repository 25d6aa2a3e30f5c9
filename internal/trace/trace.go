// Package trace records when a message passes each step of a node. It records only in a binary built with the tag
// "trace"; in other binaries Mark compiles to nothing. `make trace` prints the times.
package trace

// Step is a point on the way of a message through a node.
type Step int

// The steps, in the order in which a message passes them.
const (
	Decode  Step = iota // the PUBLISH was read, and decoding begins
	Propose             // the rules have accepted the message
	Append              // raft hands the entry to the log
	Sync                // the entry is on this node's disk
	Commit              // raft reports the entry as committed
	Apply               // the store has the message
	Wake                // a worker begins to deliver it
	Send                // the worker writes to the sockets
	Steps               // the number of steps
)

func (s Step) String() string {
	return [Steps]string{"decode", "propose", "append", "sync", "commit", "apply", "wake", "send"}[s]
}
