// Package presence knows which users are online. Each node keeps a table of its own connections and the rooms that they
// read, and sends it to the other nodes. The presence of a user or a room is the union of all tables.
//
//	table.go     this node's devices, users and rooms
//	activity.go  when users were last active, for the log
//	union.go     the union of the tables
//	view.go      the changes since the last Advance, for clients
//	hiding.go    users who hide their presence
//	sync.go      tables sent to and received from other nodes; page.go has their encoding
//
// A user is online while one of their devices is. A device is a client id of a user. It is online while it has a
// connection, and for a grace period after a connection that ended without a DISCONNECT. It is present in a room while
// its connection reads the room's content, and for the same grace period.
//
// Nodes exchange states, not differences: a new state of a room or a user replaces the old one. Lost, late and repeated
// pages therefore do no harm, and a count cannot drift.
//
// The package holds no socket and starts no goroutine. Its callers pass the time.
package presence
