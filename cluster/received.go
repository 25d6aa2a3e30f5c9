package cluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// check returns an error if a received store does not open, is damaged or lacks entries.
func (s *snapshotStore) check(db string, atLeast uint64) error {
	s.installing.Add(1)
	defer s.installing.Add(-1)
	applied, err := s.sm.Check(db)
	if err != nil {
		return fmt.Errorf("the received store is not usable: %w", err)
	}
	if applied < atLeast {
		return fmt.Errorf("the received store has applied %d, not %d", applied, atLeast)
	}
	return nil
}

// restoreReceived restores the newest snapshot if the node crashed after it received the snapshot and before it
// restored it. It removes a snapshot whose store does not open. The node then continues with its own store, and the
// leader sends another snapshot if necessary.
func (s *snapshotStore) restoreReceived(logs *logStore) error {
	for {
		m, found := s.newest()
		if !found || !m.Received {
			return nil
		}
		db := filepath.Join(s.dir, m.id, storeDir)
		if _, err := s.disk.IsDir(db); err == nil {
			if err := s.check(db, m.StoreApplied); err != nil {
				s.log.Warn("a received snapshot is not usable and is removed; this node keeps its own store and asks the leader again",
					"snapshot", m.id, "error", err)
				if err := s.drop(m, logs); err != nil {
					return err
				}
				continue
			}
		}
		return s.restore(m.id)
	}
}

// drop removes a received snapshot.
func (s *snapshotStore) drop(m mark, logs *logStore) error {
	s.mu.Lock()
	alone := len(s.marks) == 1
	s.mu.Unlock()
	if alone {
		if err := s.markStore(m, logs); err != nil {
			return err
		}
	}
	s.mu.Lock()
	for i := range s.marks {
		if s.marks[i].id == m.id {
			s.marks = append(s.marks[:i:i], s.marks[i+1:]...)
			break
		}
	}
	s.mu.Unlock()
	return s.remove(m)
}

// markStore creates a mark of the current store, if the log has the last entry that the store applied. A log that does
// not begin with entry 1 needs a mark, and older releases removed it before a received snapshot. The mark gets the
// members of the received snapshot; the log changes them if it has newer ones.
func (s *snapshotStore) markStore(received mark, logs *logStore) error {
	applied, _ := s.sm.Applied()
	var entry raft.Log
	switch err := logs.GetLog(applied, &entry); {
	case applied == 0, errors.Is(err, raft.ErrLogNotFound):
		return nil
	case err != nil:
		return err
	}
	if err := s.sm.Sync(); err != nil {
		return err
	}
	configuration := received.meta().Configuration
	sink, err := s.Create(raft.SnapshotVersionMax, applied, entry.Term, configuration, min(received.ConfigurationIndex, applied), nil)
	if err != nil {
		return err
	}
	own := sink.(*snapshotSink)
	own.mark(applied)
	return s.publish(own.m, own.tmp)
}

// restore replaces the node's store by that of a received snapshot and turns the snapshot into a mark. After a crash at
// any point it can be called again.
func (s *snapshotStore) restore(id string) error {
	s.installing.Add(1)
	defer s.installing.Add(-1)
	m, err := s.find(id)
	if err != nil {
		return err
	}
	if !m.Received {
		return errors.New("it was restored before")
	}
	dir := filepath.Join(s.dir, id)
	db := filepath.Join(dir, storeDir)
	switch _, err := s.disk.IsDir(db); {
	case err == nil:
		if err := s.sm.Swap(db); err != nil {
			return err
		}
		if err := s.disk.SyncDir(dir); err != nil {
			return err
		}
	case !errors.Is(err, os.ErrNotExist):
		return err
	}
	applied, _ := s.sm.Applied()
	if applied < m.StoreApplied {
		return fmt.Errorf("%w (store applied %d, snapshot at least %d)", ErrBehindMark, applied, m.StoreApplied)
	}
	m.Received, m.StoreApplied = false, applied
	data, err := m.encode()
	if err != nil {
		return err
	}
	if err := disk.WriteFile(s.disk, filepath.Join(dir, markFile), data); err != nil {
		return err
	}
	s.mu.Lock()
	for i := range s.marks {
		if s.marks[i].id == id {
			s.marks[i] = m
		}
	}
	s.mu.Unlock()
	return s.prune()
}
