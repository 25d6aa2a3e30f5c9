package storage

import (
	"encoding/binary"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The level of a store selects the rules of Apply: which commands exist, which fields and records are written, and what
// each command does. RaiseLevel is an entry of the log, so all nodes of a cluster have the same level at the same
// entry, whatever their builds know. Every changed rule, bug fixes included, must therefore depend on the level:
//
//	if t.has(since.NewRule) { new rule } else { old rule }
//
// It needs a name in package since, and a row in the table of TestRulesOfLevels.

const (
	keyLevel     = keyMetaApplied + "l" // no record means level 1
	levelVersion = 1

	keyLevel3Pos = keyMetaApplied + "3" // position of the newest entry from before level 3

	keyLevel8Time = keyMetaApplied + "8" // log time at which the cluster reached level 8
)

// Level returns the level of the store. It never falls.
func (s *Store) Level() int {
	s.metaMu.RLock()
	defer s.metaMu.RUnlock()
	return s.level
}

// Has reports whether the store follows a rule of package since.
func (s *Store) Has(rule int) bool { return s.Level() >= rule }

// has is Store.Has at the current command of a batch.
func (t *tx) has(rule int) bool { return t.level >= rule }

// Formats of Pebble's files. Builds that know no levels read only the first.
const (
	pebbleFormat       = pebble.FormatTableFormatV6
	pebbleFormatLevel2 = pebble.FormatValueSeparation
)

// upgradeFiles lets Pebble write its newer file format from level 2 on, when all nodes can read it. Callers hold dbMu.
func (s *Store) upgradeFiles() {
	if s.db == nil || !s.Has(since.SeparateValues) || s.db.FormatMajorVersion() >= pebbleFormatLevel2 {
		return
	}
	if err := s.db.RatchetFormatMajorVersion(pebbleFormatLevel2); err != nil {
		s.log.Warn("the store keeps its older file format until the next start", "err", err)
	}
}

func encodeLevel(level int) []byte { return binary.AppendUvarint([]byte{levelVersion}, uint64(level)) }

// decodeLevel decodes the level. It refuses a level that this build does not know.
func decodeLevel(b []byte) (int, error) {
	if b == nil {
		return since.First, nil
	}
	r := readRecord(b, levelVersion)
	level := r.Uvarint()
	switch {
	case !r.End() || level <= since.First:
		return 0, fmt.Errorf("%w: level", r.Fault(ErrEntry))
	case level > since.Newest:
		return 0, newerLevel(level)
	}
	return int(level), nil
}

func newerLevel(level uint64) error {
	return fmt.Errorf("%w (the cluster is at level %d, this build knows levels up to %d)", ErrFormat, level, since.Newest)
}

// raiseLevel sets the level to that of the command. The command has a batch of its own, so all nodes write everything
// before it in the form of the old level.
func (t *tx) raiseLevel(c *command.RaiseLevel) command.Result {
	if c.Level > since.Newest {
		t.fail(newerLevel(uint64(c.Level)))
		return command.Result{}
	}
	if c.Level <= t.level {
		return command.Result{Present: true}
	}
	was := t.level
	begins := func(rule int) bool { return was < rule && c.Level >= rule }
	if begins(since.Threads) {
		t.setUncached([]byte(keyLevel3Pos), encodeRecord(t.meta.Pos))
	}
	if begins(since.LoginSources) {
		t.setUncached([]byte(keyLevel8Time), encodeRecord(t.now))
	}
	t.level = c.Level
	t.setUncached([]byte(keyLevel), encodeLevel(t.level))
	if begins(since.Retention) || begins(since.WaitingSettings) {
		t.changed.Retention = true
	}
	if begins(since.ClusterIdentity) {
		t.noteOldTokens(was)
	}
	if begins(since.Migration) {
		t.migrateFrom(nil) // a new store needs no further page
	}
	if begins(since.ClosedRooms) {
		t.beginGuestDecisions()
	}
	if begins(since.ImportRepair) {
		t.beginImportRepair()
	}
	if begins(since.Usage) {
		t.countUsageFrom(nil) // a new store needs no further page
	}
	if begins(since.FreePlaces) {
		t.freePlacesFrom(nil)
	}
	return command.Result{}
}

// needsOwnBatch reports whether the entry has a single command that needs its own entry and batch.
func needsOwnBatch(e *logentry.Entry) bool {
	return len(e.Groups) == 1 && len(e.Groups[0].Commands) == 1 && command.Alone(e.Groups[0].Commands[0])
}

// batchCommands is the number of commands from which a batch takes no further entry. Raft gives a node that lags up to
// 64 entries at once, and readers see none of them before their batch ends.
const batchCommands = 1024

// batchEnd returns the end of the batch that begins at from. Nodes split the same entries into different batches, and
// write each changed record once per batch. A command that depends on the exact position in the log therefore needs its
// own batch.
func batchEnd(entries []logentry.Entry, from int) int {
	if needsOwnBatch(&entries[from]) {
		return from + 1
	}
	to := from
	for commands := 0; to < len(entries) && commands < batchCommands && !needsOwnBatch(&entries[to]); to++ {
		for _, g := range entries[to].Groups {
			commands += len(g.Commands)
		}
	}
	return to
}

// checkLevel refuses commands that the current level does not have, and commands that need their own entry but share
// one. All builds give the same answer, including those that do not know the command.
func (t *tx) checkLevel(data []byte) (command.Result, bool) {
	switch {
	case command.Since(data) > t.level:
		return command.Result{Outcome: command.Conflict, Detail: "the cluster does not have this command yet; upgrade all of its nodes"}, true
	case !t.ownBatch && command.Alone(data):
		return command.Result{Outcome: command.Conflict, Detail: "this command must be the only one in its log entry"}, true
	}
	return command.Result{}, false
}
