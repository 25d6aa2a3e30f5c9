package app

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// These commands work on the data of a stopped node. The data directory holds:
//
//	LOCK      locked by the process that uses the directory
//	reserve   space to free when the disk is full
//	db/       the store
//	raft/     log, snapshots, term and vote
//	files/    the copies of uploaded files, unless files.dir is set
//	floor     the floor of the release that has checked this directory
//	jwks.json the last keys of auth.jwt.jwks_url
//	passwords fingerprints of the hashes of auth.users_file
const (
	storeDir      = "db"
	logDir        = "raft"
	keysFile      = "jwks.json"
	passwordsFile = "passwords"
	restoreDir    = "restoring"        // a backup that is being unpacked
	progressDir   = "restore-progress" // what a restore from the continuous backup has downloaded
	moveDir       = "moving"           // exists while the move of a namespace to this node has begun and not ended
	recoverFile   = "recovering"       // exists while a recovery has begun and not ended
)

// faultsShown is how many faults are printed; all are counted.
const faultsShown = 100

// Verify checks every byte of the data and writes a summary to w. The returned error lists the faults.
func Verify(c *config.Config, w io.Writer) error {
	dir := c.Node.DataDir
	if _, err := os.Stat(filepath.Join(dir, logDir)); err != nil {
		return fmt.Errorf("there is no data of a node in %s: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	var faults []error
	count := 0
	fault := func(err error) {
		if count++; count <= faultsShown {
			faults = append(faults, err)
		}
	}
	if err := checkRecovered(dir); err != nil {
		fault(err)
	}
	store := filepath.Join(dir, storeDir)
	if _, err := os.Stat(store); errors.Is(err, os.ErrNotExist) {
		store = storage.OldStorePath(store) // a replacement of the store was interrupted; the next start undoes it
	}
	v, err := verifyBoth(disk.OS(), filepath.Join(dir, logDir), storage.Options{Dir: store}, fault)
	if err != nil {
		return err
	}
	l, s := &v.log, &v.store
	log := fmt.Sprintf("entries %d to %d, term %d, %d with commands; snapshot up to %d", l.First, l.Last, l.Term, l.Commands, l.Mark)
	if l.Last == 0 {
		log = fmt.Sprintf("empty: all is in the snapshot up to %d", l.Mark)
	}
	_, err = fmt.Fprintf(w, "node   %s\nlog    %s\n"+
		"store  applied %d, %d rooms, %d entries of %d bytes, %d members, %d cids, %d sessions, %d records\n",
		cmp.Or(l.Node, "has not run yet"), log,
		s.Applied, s.Rooms, s.Entries, s.Bytes, s.Members, s.CIDs, s.Sessions, s.Keys)
	if len(s.Usage) > 1 {
		for _, ns := range slices.Sorted(maps.Keys(s.Usage)) {
			u := s.Usage[ns]
			_, _ = fmt.Fprintf(w, "usage  %s: %d users, %d rooms, %d messages, %d bytes of entries, %d bytes of files\n",
				ns, u.Users, u.Rooms, u.Messages, u.MessageBytes, u.FileBytes) // The lines around it report a failure.
		}
	}
	if count > 0 {
		return errors.Join(append(faults, fmt.Errorf("faults: %d; %s", count, remedy(faults, v.wholeLog, dir)))...)
	}
	files, filesErr := archive.Dir(c.FilesDir()).CheckCopies(filesOfStore(storage.Options{Dir: store}), l.Others)
	advice := "this node has the only copy, so check files.dir, or take them from a backup"
	if l.Others {
		advice = "delete them: the node fetches them from another voter"
	}
	if err = cmp.Or(err, filesErr, files.Err(advice)); err == nil {
		_, err = fmt.Fprintf(w, "%sok\n", &files)
	}
	return err
}

// remedy returns what to do about the faults. If the log is intact, it says to keep the data: they may be the only copy
// of some entries.
func remedy(faults []error, wholeLog bool, dir string) string {
	switch {
	case slices.ContainsFunc(faults, func(err error) bool { return errors.Is(err, cluster.ErrNewer) || errors.Is(err, storage.ErrFormat) }):
		return "a newer madang wrote this data: run that version"
	case !slices.ContainsFunc(faults, func(err error) bool { return !errors.Is(err, cluster.ErrEndMissing) }):
		return "start the node: it gets the entries from the leader"
	case errors.As(errors.Join(faults...), new(*logentry.CommandError)):
		return "the node stops at that command, so keep " + dir + " and follow the advice above"
	case wholeLog:
		return "the log is intact, so keep " + dir + ": remove the node (madang cluster remove) and let it join again with another data " +
			"directory, or restore a backup there"
	}
	return "remove the node (madang cluster remove), wipe " + dir + " and let it join again, or restore a backup"
}

// verified is the summary of a data directory.
type verified struct {
	log      cluster.LogReport
	store    storage.Verified
	wholeLog bool // the log has no fault
}

// verifyBoth checks the log and the store, and whether they fit together. It applies the entries that the store lacks
// in memory, as a start would. An error means that the log could not be read.
func verifyBoth(d disk.Disk, dir string, o storage.Options, fault func(error)) (v verified, err error) {
	v.wholeLog = true
	if v.log, err = cluster.Verify(d, dir, func(err error) { v.wholeLog = false; fault(err) }); err != nil {
		return v, err
	}
	l := &v.log
	if l.Received != "" {
		received := o
		received.Dir = l.Received
		if _, err := storage.CheckBlocks(received); err == nil {
			o = received // the next start does the same
		} else {
			l.Synced = 0 // the next start keeps the old store
		}
	}
	applied, err := storage.Check(o)
	switch {
	case err != nil: // Verify finds it too
	case applied < l.Synced:
		fault(fmt.Errorf("%w (store applied %d, mark says %d)", cluster.ErrBehindMark, applied, l.Synced))
	case applied > max(l.Last, l.Mark, l.Synced) && l.First <= l.Mark+1 && l.CanRefill:
		if v.wholeLog { // else the log's own fault is the cause
			fault(fmt.Errorf("%w (applied %d, log ends at %d)", cluster.ErrEndMissing, applied, l.Last))
		}
		v.wholeLog = false
	case applied > max(l.Last, l.Mark, l.Synced), l.First > l.Mark+1:
		v.wholeLog = false
		fault(fmt.Errorf("%w (applied %d, log from %d to %d, snapshot covers %d)", cluster.ErrLogLost, applied, l.First, l.Last, l.Mark))
	case v.wholeLog && o.Dir != l.Received && l.Last > max(applied, l.Mark):
		v.store, err = storage.VerifyAfter(o, func(s *storage.Store) error { return cluster.ApplyLog(d, dir, s) }, fault)
		if err != nil {
			fault(err)
		}
		return v, nil
	}
	if v.store, err = storage.Verify(o, fault); err != nil {
		fault(err)
	}
	return v, nil
}

// VerifyOn is Verify for data on the file system of a test.
func VerifyOn(fs vfs.FS, d disk.Disk, dir string, fault func(error)) error {
	_, err := verifyBoth(d, filepath.Join(dir, logDir), storage.Options{Dir: filepath.Join(dir, storeDir), FS: fs}, fault)
	return err
}

// changeStore opens a closed store for one change. It then syncs and closes the store.
func changeStore(o storage.Options, change func(*storage.Store) error) error {
	s, err := storage.Open(o)
	if err != nil {
		return err
	}
	return errors.Join(change(s), s.Close())
}

// Recover turns the data of one node into a new cluster with a new era, when the old cluster has no majority left. If
// Recover is interrupted, the node refuses to start until Recover runs again.
func Recover(c *config.Config, log *slog.Logger, fatal func(error)) (out cluster.Refounded, err error) {
	dir := c.Node.DataDir
	o := storage.Options{Dir: filepath.Join(dir, storeDir), Logger: log, Fatal: fatal}
	if _, err := os.Stat(filepath.Join(dir, logDir)); err != nil {
		return out, fmt.Errorf("there is no data of a node in %s: %w", dir, err)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return out, err
	}
	defer lock.Close()
	if err := storage.Recover(o); err != nil {
		return out, err
	}
	if failure := findFailingCommand(dir); failure != nil {
		return out, fmt.Errorf("the data is unchanged, because the recovery would fail: %w", cluster.AdviseSkip(failure))
	}
	mark := filepath.Join(dir, recoverFile)
	if checkRecovered(dir) == nil {
		l, err := cluster.Verify(disk.OS(), filepath.Join(dir, logDir), func(error) {})
		if err == nil && l.Last == 0 && l.Alone {
			return out, errors.New("the recovery is already complete; start the node")
		}
	}
	if err := writeMark(mark, dir); err != nil {
		return out, err
	}
	if out, err = refound(c, o, false); err != nil {
		return out, errors.Join(err, os.Remove(mark)) // the old cluster is unchanged
	}
	if err := changeStore(o, func(s *storage.Store) error { return s.NewEra(clock.Now()) }); err != nil {
		return out, err
	}
	endLost := func(s *storage.Store) error { return s.EndLostNamespaces(clock.Now(), topic.DefaultNamespace) }
	if err := changeStore(o, endLost); err != nil {
		return out, err
	}
	if err := os.Remove(mark); err != nil {
		return out, err
	}
	return out, disk.OS().SyncDir(dir)
}

// writeMark creates an empty file in dir and syncs it.
func writeMark(name, dir string) error {
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close(), disk.OS().SyncDir(dir))
}

// checkRecovered returns an error if a recovery, a restore or a move was interrupted.
func checkRecovered(dir string) error {
	if work := filepath.Join(dir, progressDir); exists(work) && !exists(filepath.Join(dir, storeDir)) {
		return fmt.Errorf("a restore was interrupted: run `madang restore` again, or delete %s to start without data", work)
	}
	if exists(filepath.Join(dir, moveDir)) {
		return errors.New("the move of a namespace to this node has not ended: run `madang namespace move` again")
	}
	if _, err := os.Stat(filepath.Join(dir, recoverFile)); err != nil {
		return nil //nolint:nilerr // no recovery is under way
	}
	return errors.New("a recovery was interrupted: run `madang cluster recover --yes` again")
}

// refound makes the data in the directory a cluster with this node as its only member.
func refound(c *config.Config, o storage.Options, restored bool) (out cluster.Refounded, err error) {
	cc := cluster.DefaultConfig(filepath.Join(c.Node.DataDir, logDir), nodeName(c))
	cc.Logger = o.Logger
	if c.Cluster.HasPeers() {
		cc.Address = c.Cluster.Reached()
	}
	err = changeStore(o, func(s *storage.Store) error {
		identity, err := s.ClusterIdentity()
		if err != nil {
			return err
		}
		if len(identity.Predecessors) > 0 {
			cc.RestoredID = identity.ID
		}
		if out, err = cluster.Refound(cc, s, restored); err != nil || !identity.IsCopy {
			return err
		}
		return writeMark(copyMark(c), cc.Dir)
	})
	return out, err
}
