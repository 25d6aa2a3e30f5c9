// Package storage keeps the replicated state of a Madang node in one Pebble store: rooms and their logs, members,
// users, and sessions with their positions. Only Apply changes it.
//
// A command of the log takes this path:
//
//	Apply             puts log entries into batches                     apply.go
//	tx.applyGroup     returns the stored result of a repeated command   numbering.go
//	tx.checkLevel     refuses commands that older nodes do not know     level.go
//	tx.dispatch       calls the method for the command                  apply.go
//	tx.join, ...      checks the rules and changes the state            members.go, rooms.go, message.go, ...
//	tx.commit         writes the batch, then informs the watchers       apply.go, watch.go
//
// A method reads rooms through drafts (draft.go) and other keys through the changes of the batch (overlay.go). The
// layout of the keys is in records.go, that of entries in entry.go.
//
// Apply is deterministic. It uses no clock, no random numbers and no configuration of the node: the time is the log
// time of the entry, and the commands contain all limits. Batches are not synced, because the Raft log is durable. Sync
// makes the store durable before the Raft log is truncated.
//
// Only one goroutine may call Apply. All other methods are safe for concurrent use. Readers see whole batches, and
// everything that a Watcher reports can be read.
package storage
