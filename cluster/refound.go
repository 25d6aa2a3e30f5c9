package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
)

// refoundJump is how many log indexes a new cluster skips.
const refoundJump = 1_000_000

// Refounded is the result of Refound.
type Refounded struct {
	Replayed int    // entries of the log that the store had not applied
	Index    uint64 // index of the last entry; the new cluster continues after it
}

// Refound turns the data of a stopped node into a new cluster, with this node at cfg.Address as its only voter. It
// applies every entry of the log to sm, committed or not, because the nodes that would know are given up. When it
// returns, sm is durable and the log is empty. After an interruption it can be called again.
//
// restored means that sm comes from a backup and that the node has never run. There is then no log to compare it with.
//
// Nodes of the old cluster should not run again with their data. A majority of them would continue the old cluster.
func Refound(cfg Config, sm StateMachine, restored bool) (out Refounded, err error) {
	cfg.Port, cfg.Seeds, cfg.Expect, cfg.Replica = nil, nil, 0, false
	address := cfg.Address
	if err := cfg.check(); err != nil {
		return out, fmt.Errorf("cluster: %w", err)
	}
	fail := func(err error) (Refounded, error) {
		return out, fmt.Errorf("begin a new cluster in %s: %w", cfg.Dir, err)
	}
	if err := disk.MakeDir(cfg.Disk, cfg.Dir); err != nil {
		return fail(err)
	}
	switch _, owner, err := readBoot(cfg.Disk, filepath.Join(cfg.Dir, bootFile)); {
	case errors.Is(err, os.ErrNotExist) && restored:
	case err != nil:
		return fail(err)
	case restored:
		return fail(fmt.Errorf("the directory already has data of node %q", owner))
	case owner != cfg.NodeID:
		return fail(fmt.Errorf("%w: it is node %q, not %q (node.name)", ErrOtherNode, owner, cfg.NodeID))
	}
	if restored {
		if err := cfg.writePromise(foundingPromise{Kept: true, Cluster: cfg.RestoredID}); err != nil {
			return fail(err)
		}
	}
	failure := newFailure()
	logs, err := openLog(&cfg, filepath.Join(cfg.Dir, "wal"), failure)
	if err != nil {
		return fail(err)
	}
	defer func() { err = errors.Join(err, logs.Close()) }()
	snaps, err := openSnapshots(cfg.Disk, filepath.Join(cfg.Dir, "snapshots"), sm)
	if err != nil {
		return fail(err)
	}
	if !restored {
		err = checkBoot(sm, snaps, logs)
		if covered, errCovered := storeCovers(sm, logs); errors.Is(err, ErrLogLost) && covered {
			err = errCovered
		}
		if fresh, errFresh := isFresh(logs, snaps); err == nil && (fresh || errFresh != nil) {
			err = errors.Join(fmt.Errorf("%w: there is neither a log nor a snapshot", ErrLogLost), errFresh)
		}
		if err != nil {
			return fail(err)
		}
	}
	skips, err := openSkips(cfg.Disk, cfg.Dir)
	if err != nil {
		return fail(err)
	}
	f := &fsm{
		apply: func(entries []logentry.Entry) ([]logentry.Results, error) { return skips.applyOffline(sm, entries) },
		sm:    sm, fail: failure, snaps: snaps, clock: cfg.Clock, resolve: func(uint64, [][]byte, [][]byte) {}, repeatUnanswered: func() {},
		applied: func(int64) {}, seen: func(uint64) {},
	}
	term, err := out.replay(f, logs, snaps)
	if err == nil {
		err = sm.Sync()
	}
	if err != nil {
		return fail(err)
	}
	applied, _ := sm.Applied()
	out.Index = max(out.Index, applied, 1)
	// The new index and term are above those of every node of the old cluster. If such a node runs again after all, it
	// gets the store of the new cluster and never leads.
	out.Index += refoundJump
	term = max(term+1, uint64(cfg.Clock().Unix()))
	if err := logs.SetUint64(keyCurrentTerm, term); err != nil {
		return fail(err)
	}
	if address == "" {
		address = cfg.NodeID
	}
	alone := raft.Configuration{Servers: []raft.Server{{
		Suffrage: raft.Voter, ID: raft.ServerID(cfg.NodeID), Address: raft.ServerAddress(address),
	}}}
	sink, err := snaps.Create(raft.SnapshotVersionMax, out.Index, term, alone, out.Index, nil)
	if err != nil {
		return fail(err)
	}
	sink.(*snapshotSink).mark(applied)
	if err := sink.Close(); err != nil {
		return fail(err)
	}
	if err := logs.truncate(); err != nil {
		return fail(err)
	}
	// There is no majority any more with which to compare the data, the ids of disks or the skips.
	if err := errors.Join(cfg.removeFile(differsFile), cfg.removeFile(disksFile), cfg.removeFile(skipsFile)); err != nil {
		return fail(err)
	}
	if restored { // store the node name, so that a start under a different name fails instead of hanging
		if _, err := nextBoot(cfg.Disk, cfg.Dir, cfg.NodeID, 0); err != nil {
			return fail(err)
		}
	}
	return out, nil
}

// storeCovers reports whether the store has every entry before the log. If the log has lost its end, nothing is missing
// then, since the store has applied those entries.
func storeCovers(sm StateMachine, logs *logStore) (bool, error) {
	first, err := logs.FirstIndex()
	applied, _ := sm.Applied()
	return applied+1 >= first, err
}

// replay applies the entries of the log that the store lacks, and returns the last term.
func (out *Refounded) replay(f *fsm, logs *logStore, snaps *snapshotStore) (term uint64, err error) {
	newest, _ := snaps.newest()
	out.Index, term = newest.Index, max(newest.Term, 1)
	first, err := logs.FirstIndex()
	if err != nil {
		return 0, err
	}
	last, err := logs.LastIndex()
	if err != nil || last == 0 {
		return term, err
	}
	applied, _ := f.sm.Applied()
	for i := first; i <= last; i++ {
		var entry raft.Log
		if err := logs.GetLog(i, &entry); err != nil {
			return 0, err
		}
		term = max(term, entry.Term)
		if i <= applied || entry.Type != raft.LogCommand {
			continue
		}
		if err := f.applyBatch([]*raft.Log{&entry}); err != nil {
			return 0, err
		}
		out.Replayed++
	}
	out.Index = max(out.Index, last)
	return term, nil
}
