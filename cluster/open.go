package cluster

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// keyCurrentTerm is the key of raft's term in the stable store.
var keyCurrentTerm = []byte("CurrentTerm")

// checkBoot compares log, snapshots and store before raft uses them. It completes what a crash interrupted, and returns
// an error if the node lost data.
//
//	a received snapshot exists and was not restored      restore it now, or remove it if its store does not open
//	the store is behind its newest mark                  error: data that the mark says were synced are gone
//	the log ends before the newest snapshot, or has      delete the log: the snapshot covers its entries, raft-wal
//	another entry at its index                           refuses gaps, and nothing else removes them
//	the log begins after what the snapshot covers        error: entries are missing
//
// checkLogEnd examines the end of the log afterwards.
func checkBoot(sm StateMachine, snaps *snapshotStore, logs *logStore) error {
	if err := snaps.restoreReceived(logs); err != nil {
		return fmt.Errorf("restore received snapshot: %w", err)
	}
	newest, found := snaps.newest()
	applied, _ := sm.Applied()
	if applied < newest.StoreApplied {
		return fmt.Errorf("%w (store applied %d, mark says %d)", ErrBehindMark, applied, newest.StoreApplied)
	}
	first, err := logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	if found && last > 0 {
		stale := last < newest.Index
		if !stale && first <= newest.Index {
			var entry raft.Log
			if err := logs.GetLog(newest.Index, &entry); err != nil {
				return fmt.Errorf("read the log: %w", err)
			}
			stale = entry.Term != newest.Term
		}
		if stale {
			if err := logs.truncate(); err != nil {
				return fmt.Errorf("delete a log that ends before the snapshot: %w", err)
			}
			first, last = 0, 0
		}
	}
	if last > 0 && first > newest.Index+1 {
		return fmt.Errorf("%w (the log begins at %d, the snapshot covers %d)", ErrLogLost, first, newest.Index)
	}
	return nil
}

// bootstrap makes a fresh node the only voter of a new cluster. It does nothing on a node that has a log or a snapshot.
func bootstrap(rc *raft.Config, logs *logStore, snaps *snapshotStore, trans raft.Transport) error {
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	if _, found := snaps.newest(); found || last > 0 {
		return nil
	}
	term, err := logs.GetUint64(keyCurrentTerm)
	if err != nil {
		return err
	}
	configuration := raft.Configuration{Servers: []raft.Server{{
		Suffrage: raft.Voter, ID: rc.LocalID, Address: trans.LocalAddr(),
	}}}
	switch term {
	case 0:
		err := raft.BootstrapCluster(rc, logs, logs, snaps, trans, configuration)
		if cause := logs.fail.get(); cause != nil {
			return cause // raft's own error hides it
		}
		return err
	case 1:
		// An earlier bootstrap saved its term and was interrupted before it stored its entry. Raft refuses to continue from
		// there.
		return logs.StoreLog(&raft.Log{
			Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(configuration),
		})
	default:
		return fmt.Errorf("%w (raft's term is %d and there is no log)", ErrLogLost, term)
	}
}

// undoFounding resets the term of a founder that crashed before it stored the first entry. Raft founds no cluster on a
// node with a term. No vote is lost, since the first election has term 2.
func undoFounding(logs *logStore) error {
	if term, err := logs.GetUint64(keyCurrentTerm); err != nil || term != 1 {
		return err
	}
	return logs.SetUint64(keyCurrentTerm, 0)
}

// isFresh reports whether a node has neither log nor snapshot.
func isFresh(logs *logStore, snaps *snapshotStore) (bool, error) {
	last, err := logs.LastIndex()
	_, found := snaps.newest()
	return last == 0 && !found, err
}

// startRaft calls raft.NewRaft, which panics when it cannot save its term or read its log.
func startRaft(rc *raft.Config, f *fsm, logs *logStore, snaps *snapshotStore, trans raft.Transport) (r *raft.Raft, err error) {
	defer func() {
		if p := recover(); p != nil {
			r, err = nil, fmt.Errorf("start raft: %v", p)
			if cause := logs.fail.get(); cause != nil {
				err = fmt.Errorf("start raft: %w", cause)
			}
		}
	}()
	return raft.NewRaft(rc, f, logs.cache, logs, snaps, trans)
}

// Open starts a node on cfg.Dir, which no other node may use, and applies its log to sm. With an empty directory and no
// Seeds, the node founds a cluster with itself as the only voter. With Seeds it looks for other nodes; see join.go.
//
// Open returns without waiting for leadership or for the log: see Ready. The caller owns sm and closes it after Close.
// Errors that match ErrBehindMark, ErrLogLost, ErrDamaged or ErrOtherNode persist when Open is called again.
func Open(cfg Config, sm StateMachine) (*Node, error) {
	if err := cfg.check(); err != nil {
		return nil, fmt.Errorf("cluster: %w", err)
	}
	n, err := open(cfg, sm)
	if err != nil {
		return nil, fmt.Errorf("open node %q in %s: %w", cfg.NodeID, cfg.Dir, advise(err))
	}
	return n, nil
}

func open(cfg Config, sm StateMachine) (_ *Node, err error) {
	var undo []func() error
	defer func() {
		for i := len(undo) - 1; err != nil && i >= 0; i-- {
			_ = undo[i]()
		}
	}()
	if err := disk.MakeDir(cfg.Disk, cfg.Dir); err != nil {
		return nil, err
	}
	if err := cfg.checkDiffers(); err != nil {
		return nil, err
	}
	skips, err := openSkips(cfg.Disk, cfg.Dir)
	if err != nil {
		return nil, err
	}
	stored, err := cfg.LastBoot()
	if err != nil {
		return nil, err
	}
	boot, err := nextBoot(cfg.Disk, cfg.Dir, cfg.NodeID, max(cfg.Clock().UnixNano(), int64(stored)+1))
	if err != nil {
		return nil, err
	}
	snaps, err := openSnapshots(cfg.Disk, filepath.Join(cfg.Dir, "snapshots"), sm)
	if err != nil {
		return nil, fmt.Errorf("open snapshots: %w", err)
	}
	snaps.log = cfg.Logger
	logDir := filepath.Join(cfg.Dir, "wal")
	if err := checkLogExists(&cfg, logDir, sm, snaps); err != nil {
		return nil, err
	}
	fail := newFailure()
	logs, err := openLog(&cfg, logDir, fail)
	if err != nil {
		return nil, fmt.Errorf("open the log: %w", err)
	}
	undo = append(undo, logs.Close)
	if logs.synced, err = openSynced(cfg.Disk, logs.dir, func(err error) {
		cfg.Logger.Warn("cannot record how far the log was synced", "error", err)
	}); err != nil {
		return nil, err
	}
	if err := checkBoot(sm, snaps, logs); err != nil {
		return nil, err
	}
	lost, err := checkLogEnd(sm, cfg.NodeID, logs, snaps)
	if err != nil {
		return nil, err
	}
	var trans raft.Transport
	var own io.Closer
	var over *raftTransport
	if cfg.Port != nil {
		over = newRaftTransport(cfg.Port, cfg.Address, cfg.urgentTime(), cfg.Logger)
		over.preempt = cfg.Preempt
		trans, own = over, over
		if lost != (position{}) {
			cfg.Logger.Warn("the end of this node's log is damaged; it asks the leader for the entries and does not lead before it has them",
				"synced", lost.index)
			guard := guardVotes(over, lost, func() (position, error) { return lastPosition(logs, snaps) })
			trans, own = guard, guard
		}
	} else {
		_, t := raft.NewInmemTransport(raft.ServerAddress(cfg.NodeID))
		trans, own = t, t
	}
	undo = append(undo, own.Close)
	rc := cfg.raftConfig()
	empty, err := isFresh(logs, snaps)
	if err != nil {
		return nil, err
	}
	alone := len(cfg.Seeds) == 0 && cfg.Expect < 2 && !cfg.Replica
	if alone && empty && cfg.Port != nil {
		if err := cfg.writePromise(foundingPromise{Kept: true, Cluster: cfg.newClusterID()}); err != nil {
			return nil, fmt.Errorf("begin a cluster: %w", err)
		}
	}
	if alone {
		if err := bootstrap(rc, logs, snaps, trans); err != nil {
			return nil, fmt.Errorf("begin a cluster: %w", err)
		}
	}
	fresh, err := isFresh(logs, snaps)
	if err != nil {
		return nil, err
	}
	if fresh {
		if err := undoFounding(logs); err != nil {
			return nil, err
		}
	}
	n := newNode(cfg, boot, sm, fail, logs, snaps, own)
	n.skips, snaps.hold = skips, n.keepLog
	n.fresh.Store(fresh)
	if alone && empty {
		n.founded()
	}
	if over != nil {
		n.openTransport, n.suspendTransport, n.committed = over.open, over.suspend, over.committed.Load
		n.fsm.announce, over.sendSnapshot = n.announceBy(over), n.sendSnapshot
		n.prop.farthest = over.heartbeats.farthest
		over.onHeartbeat = func(id string, hasAnswered bool) { n.contact.record(id, hasAnswered, cfg.Monotonic()) }
		n.recallApplied()
		n.fsm.committed, over.checkHistory = logs.synced.recordApplied, n.checkHistory
		over.skipCompacted, over.moves = n.skipCompacted, &n.moves
		if err := n.recallDisks(); err != nil {
			return nil, err
		}
		if err := n.recallPromise(); err != nil {
			return nil, err
		}
	}
	r, err := startRaft(rc, n.fsm, logs, snaps, trans)
	if err != nil {
		return nil, err
	}
	n.run(r)
	if over != nil {
		replicates := n.replicatesTo
		over.leads.Store(&replicates)
		over.answerHeartbeats(r.CurrentTerm)
		n.wg.Go(func() { n.watchProgress(over) })
		n.wg.Go(n.watchCommits)
	}
	return n, nil
}

// The file boot is one line: "madang-boot 1 <boot number> <node id>\n".
const (
	bootFile  = "boot"
	bootMagic = "madang-boot 1"
)

// maxBootStep is 10 ms in the nanoseconds of a boot number, so a correct clock soon overtakes it.
const maxBootStep = 10_000_000

// nextBoot returns the number of this start of the node, which is larger than every earlier one. It syncs the number
// before it returns, because (node, boot, n) must identify one command only. The number is not below floor, which
// keeps it rising when the directory was wiped or restored since the last start.
func nextBoot(d disk.Disk, dir, node string, floor int64) (uint64, error) {
	name := filepath.Join(dir, bootFile)
	last, owner, err := readBoot(d, name)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return 0, fmt.Errorf("read boot number: %w", err)
	case owner != node:
		return 0, fmt.Errorf("%w: %s is node %q, started as %q; set node.name to %q", ErrOtherNode, dir, owner, node, owner)
	}
	boot := uint64(max(floor, 0))
	if boot <= last+1 { // The clock is behind. With a fixed step, an old copy of the disk would repeat a number.
		boot = last + 1 + rand.Uint64N(maxBootStep)
	}
	line := fmt.Sprintf("%s %d %s\n", bootMagic, boot, node)
	if err := disk.WriteFile(d, name, []byte(line)); err != nil {
		return 0, fmt.Errorf("write boot number: %w", err)
	}
	return boot, nil
}

// errOldBoot stops a node whose commands the state machine would ignore.
var errOldBoot = errors.New("this node's clock is behind an earlier start under its name, or a copy of its disk " +
	"has run since: start the node again, which corrects that")

// checkBootNumber returns errOldBoot if the cluster knows a higher boot number of this node. A node with an empty disk
// learns that only when it has caught up. Its next start gets a number above it.
func (n *Node) checkBootNumber() error {
	stored, err := n.cfg.LastBoot()
	if err != nil || stored <= n.boot {
		return err
	}
	if _, err := nextBoot(n.cfg.Disk, n.cfg.Dir, n.cfg.NodeID, int64(stored)); err != nil {
		return err
	}
	return errOldBoot
}

func readBoot(d disk.Disk, name string) (boot uint64, node string, err error) {
	data, err := disk.ReadFile(d, name, 4096)
	if err != nil {
		return 0, "", err
	}
	if err := checkMagic(bootMagic, data); err != nil {
		return 0, "", damaged(name, err)
	}
	rest, ok := strings.CutPrefix(string(data), bootMagic+" ")
	if !ok {
		return 0, "", fmt.Errorf("%w: %s", ErrDamaged, name)
	}
	number, node, ok := strings.Cut(strings.TrimSuffix(rest, "\n"), " ")
	if !ok {
		return 0, "", fmt.Errorf("%w: %s", ErrDamaged, name)
	}
	boot, err = strconv.ParseUint(number, 10, 64)
	if err != nil || boot == 0 {
		return 0, "", fmt.Errorf("%w: %s", ErrDamaged, name)
	}
	return boot, node, nil
}
