package cluster

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// syncedLog records up to which entry the log was synced. The last append in the log may not match its checksum. Either
// it was torn and never acknowledged, or it was synced and damaged later. Only this record can distinguish the two.
//
// The record is written in the background, syncedEvery after an append. Writing it with each append would make appends
// 50 % slower. After a crash the record may therefore be older than the log, and then protects less. It is lowered before
// raft deletes the end of the log, so it never reports a loss by mistake. There are two copies, written in turn, since
// a power cut can tear one.
// Releases that do not know the file ignore it. Their appends come after the recorded position.
//
//	0..7    "madangy1"
//	8..15   term of the last synced entry, big endian
//	16..23  its index
//	24..27  CRC32C of all the above
//	28..55  the newest applied entry in the same form, since a crash sets the store back; see checkHistory
type syncedLog struct {
	file disk.File
	warn func(error)

	mu      sync.Mutex
	at      position
	applied position
	timer   *time.Timer // for the next save; nil: nothing to save
	closed  bool

	saving       sync.Mutex // held during a save, and for the fields below
	saved        position
	savedApplied position
	odd          bool // which copy was written last
	over         bool // the file is closed
}

const (
	syncedFile   = "synced"
	syncedMagic  = "madangy1"
	syncedSize   = len(syncedMagic) + 8 + 8 + crc32.Size
	syncedApart  = 4096 // distance between the copies
	syncedEvery  = 200 * time.Millisecond
	syncedLength = syncedApart + 2*int64(syncedSize)
)

// position identifies an entry in the order in which raft compares logs.
type position struct {
	term, index uint64
}

func (p position) before(o position) bool {
	return p.term < o.term || p.term == o.term && p.index < o.index
}

func (p position) encode() []byte {
	b := binary.BigEndian.AppendUint64([]byte(syncedMagic), p.term)
	b = binary.BigEndian.AppendUint64(b, p.index)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, crcTable))
}

// readSynced returns the recorded position, or the zero position if there is no record.
func readSynced(d disk.Disk, dir string) (position, error) { return readPosition(d, dir, 0) }

// readPosition returns the newer of the positions at an offset in the two copies.
func readPosition(d disk.Disk, dir string, offset int64) (p position, err error) {
	f, err := d.Open(filepath.Join(dir, syncedFile))
	if errors.Is(err, os.ErrNotExist) {
		return p, nil
	}
	if err != nil {
		return p, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	for _, at := range []int64{0, syncedApart} {
		b := make([]byte, syncedSize)
		if n, err := f.ReadAt(b, at+offset); n < len(b) {
			if err := ignoreEOF(err); err != nil {
				return p, err
			}
			continue
		}
		end := len(b) - crc32.Size
		stored, computed := binary.BigEndian.Uint32(b[end:]), crc32.Checksum(b[:end], crcTable)
		copied := position{binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint64(b[16:])}
		if string(b[:8]) == syncedMagic && stored == computed && p.before(copied) {
			p = copied
		}
	}
	return p, nil
}

// openSynced opens the record, or creates it.
func openSynced(d disk.Disk, dir string, warn func(error)) (*syncedLog, error) {
	at, err := readSynced(d, dir)
	if err != nil {
		return nil, fmt.Errorf("read how far the log was synced: %w", err)
	}
	applied, err := readPosition(d, dir, int64(syncedSize))
	if err != nil {
		return nil, fmt.Errorf("read how far the log was applied: %w", err)
	}
	name := filepath.Join(dir, syncedFile)
	f, err := d.OpenReadWrite(name)
	if errors.Is(err, os.ErrNotExist) {
		if err := disk.WriteFile(d, name, make([]byte, syncedLength)); err != nil {
			return nil, err
		}
		f, err = d.OpenReadWrite(name)
	}
	if err != nil {
		return nil, err
	}
	return &syncedLog{file: f, warn: warn, at: at, saved: at, applied: applied, savedApplied: applied}, nil
}

// advance records that the log was synced up to an entry.
func (s *syncedLog) advance(p position) { s.raise(&s.at, p) }

// recordApplied records that an entry is committed and goes to the state machine.
func (s *syncedLog) recordApplied(p position) { s.raise(&s.applied, p) }

func (s *syncedLog) newestApplied() position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.applied
}

// raise sets a field to a later position, and schedules a save.
func (s *syncedLog) raise(field *position, p position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed || !field.before(p) {
		return
	}
	*field = p
	if s.timer == nil {
		s.timer = time.AfterFunc(syncedEvery, s.save)
	}
}

// recorded returns the newest position, whether it is saved or not.
func (s *syncedLog) recorded() position {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.at
}

// lower sets both copies of the record to an earlier entry, and syncs them.
func (s *syncedLog) lower(p position) error {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	higher := p.before(s.at)
	if higher {
		s.at = p
	}
	s.mu.Unlock()
	if !higher || s.over {
		return nil
	}
	for _, where := range []int64{0, syncedApart} {
		if _, err := s.file.WriteAt(p.encode(), where); err != nil {
			return err
		}
	}
	s.saved = p
	return s.file.Sync()
}

// save writes the record and syncs it. Appends continue in the meantime.
func (s *syncedLog) save() {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.mu.Lock()
	at, applied := s.at, s.applied
	s.timer = nil
	s.mu.Unlock()
	if s.over || (at == s.saved && applied == s.savedApplied) {
		return
	}
	where := int64(0)
	if s.odd = !s.odd; s.odd {
		where = syncedApart
	}
	_, err := s.file.WriteAt(append(at.encode(), applied.encode()...), where)
	if err == nil {
		err = s.file.Sync()
	}
	if err != nil {
		s.warn(err)
		return
	}
	s.saved, s.savedApplied = at, applied
}

// Close implements io.Closer.
func (s *syncedLog) Close() error {
	s.mu.Lock()
	closed := s.closed
	s.closed = true
	if s.timer != nil {
		s.timer.Stop()
	}
	s.mu.Unlock()
	if closed {
		return nil
	}
	s.save()
	s.saving.Lock()
	defer s.saving.Unlock()
	s.over = true
	return s.file.Close()
}

// ErrEndLost means that entries at the end of the log were synced and can no longer be read.
var ErrEndLost = errors.New("the end of this node's log is damaged")

// ErrEndMissing is like ErrEndLost, for a node that gets the entries from the leader again.
var ErrEndMissing = errors.New("the end of this node's log is damaged, and it waits for the entries")

// endLost returns the error for a node that has no other voter to get the entries from.
func endLost(have, synced position) error {
	return fmt.Errorf("%w: it ends at entry %d and was synced up to entry %d, so acknowledged messages may be missing. "+
		"Restore a backup, or accept the loss with `madang cluster recover --yes`", ErrEndLost, have.index, synced.index)
}

// lastPosition returns the last entry that log and snapshots cover.
func lastPosition(logs *logStore, snaps *snapshotStore) (position, error) {
	newest, _ := snaps.newest()
	p := position{newest.Term, newest.Index}
	last, err := logs.LastIndex()
	if err != nil || last == 0 {
		return p, err
	}
	q, err := logs.positionOf(last)
	if err == nil && p.before(q) {
		p = q
	}
	return p, err
}

// newestConfiguration returns the newest configuration in the log or the snapshot.
func newestConfiguration(logs *logStore, snaps *snapshotStore) (raft.Configuration, error) {
	newest, _ := snaps.newest()
	first, err := logs.FirstIndex()
	if err != nil {
		return raft.Configuration{}, err
	}
	last, err := logs.LastIndex()
	if err != nil {
		return raft.Configuration{}, err
	}
	for i := last; i >= first && i > newest.ConfigurationIndex; i-- {
		var entry raft.Log
		if err := logs.GetLog(i, &entry); err != nil {
			return raft.Configuration{}, err
		}
		if entry.Type == raft.LogConfiguration {
			return raft.DecodeConfiguration(entry.Data), nil
		}
	}
	return newest.meta().Configuration, nil
}

// othersVote reports whether the configuration has voters other than the node.
func othersVote(c raft.Configuration, node string) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool {
		return s.Suffrage == raft.Voter && string(s.ID) != node
	})
}

// checkLogEnd compares the end of the log with the store, and with the record of how far the log was synced. If the end
// is lost and there are no other voters, it returns an error. With other voters it returns the old end of the log.
// Until the node has these entries again, it must not vote as if its log were complete.
func checkLogEnd(sm StateMachine, node string, logs *logStore, snaps *snapshotStore) (lost position, err error) {
	have, err := lastPosition(logs, snaps)
	if err != nil {
		return lost, err
	}
	synced := logs.synced.recorded()
	newest, _ := snaps.newest()
	applied, _ := sm.Applied()
	storeAhead := applied > max(newest.StoreApplied, newest.Index, have.index)
	if !storeAhead && !have.before(synced) {
		return lost, nil
	}
	configuration, err := newestConfiguration(logs, snaps)
	if err != nil {
		return lost, err
	}
	term, err := logs.GetUint64(keyCurrentTerm)
	switch others := othersVote(configuration, node); {
	case err != nil:
		return lost, err
	case storeAhead && (!others || term == 0): // without its term the node has lost its vote too
		return lost, fmt.Errorf("%w (applied %d, log and snapshot end at %d)", ErrLogLost, applied, have.index)
	case !others:
		return lost, endLost(have, synced)
	case storeAhead && synced.index < applied:
		return position{term, applied}, nil // the term of that entry is unknown, and at most the current one
	}
	return synced, nil
}

var _ io.Closer = (*syncedLog)(nil)
