// Package cluster runs one raft node behind a small interface: Propose takes a command as bytes and returns its result
// as bytes.
//
// The package knows nothing of chat. The StateMachine, to which the log is applied, interprets the commands.
//
//	Propose ──> proposer ──> raft ──> log store ──> (committed) ──> fsm ──> StateMachine.Apply
//	   ^        numbers,     one      raft-wal,                      |      results
//	   |        groups,      voter    one fsync per append           v
//	   └─ done <── answers, in the order of Propose <──── proposer, by number
//
// Commands. The proposer numbers commands 1, 2, 3, ... within a boot of the node. It puts all waiting commands into one
// log entry (group commit), with several entries in flight. There is no timer: an idle node sends at once, a busy node
// gathers commands while entries are in flight. The numbers make it safe to propose a command twice. So after any error
// the proposer sends every command without a result again, oldest first, before any new one (go-back-N).
//
// Outcomes. A command's result comes from the Apply of the node that proposed it. While the node runs, it never reports
// an unknown outcome: it proposes the command again under the same number until Apply has answered it.
//
// Time. Every entry carries log time. It follows the wall clock with caution and never goes back (logtime.go).
//
// Disk. All files are accessed through disk.Disk, so that a test can drop what was not synced:
//
//	<dir>/boot               node id and boot number, rising with every start
//	<dir>/wal/meta           raft's term and vote, and the list of log segments
//	<dir>/wal/*.wal          log segments
//	<dir>/snapshots/<id>/    a snapshot: the file mark, and the directory db until a received one is restored
//
// A snapshot is only a mark: it syncs the state machine and records the last applied entry. The data are copied only
// when a node that lags asks for them. A node whose files contradict each other refuses to start and names the remedy.
package cluster
