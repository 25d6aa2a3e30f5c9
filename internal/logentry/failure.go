package logentry

import "fmt"

// CommandID identifies one command in the log.
type CommandID struct {
	Index    uint64 `json:"index"`
	Position int    `json:"position"` // among all commands of the entry, from 1
	Sum      uint32 `json:"sum"`      // CRC-32 of the command, since another leader can replace an uncommitted entry
}

// String returns the name that operators use, such as 1234.2.
func (id CommandID) String() string { return fmt.Sprintf("%d.%d", id.Index, id.Position) }

// CommandError means that a state machine cannot apply a command. It has stored nothing of the entry.
type CommandError struct {
	ID      CommandID
	What    string // kind of the command and its subject, without content
	Node    string // that proposed it
	CanSkip bool   // the cluster level allows a skip
	Stack   string // of a panic
	Err     error
}

// Error implements error.
func (e *CommandError) Error() string {
	return fmt.Sprintf("cannot apply command %s of log entry %d (%s, from node %s): %v",
		e.ID, e.ID.Index, e.What, e.Node, e.Err)
}

// Unwrap returns the cause.
func (e *CommandError) Unwrap() error { return e.Err }
