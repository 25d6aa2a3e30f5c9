package shard

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

// progress is the durable state of a move. It is in a file beside the copy of the store.
type progress struct {
	Namespace  string
	ID         string
	Origin     backup.Origin // zero = the store is not restored yet
	Until      int64         // end of the pause whose state the copy has; 0 = none
	IsReleased bool          // the copy may have lost the other namespaces
}

func (m *Move) progressFile() string { return filepath.Join(filepath.Dir(m.Store.Dir), "progress") }

// loadProgress reads the progress of an earlier run, or begins a new move.
func (m *Move) loadProgress() error {
	m.progress = progress{}
	b, err := os.ReadFile(m.progressFile())
	if errors.Is(err, fs.ErrNotExist) {
		m.progress = progress{Namespace: m.Namespace, ID: rand.Text()}
		return m.saveProgress()
	}
	if err == nil {
		err = json.Unmarshal(b, &m.progress)
	}
	switch {
	case err != nil:
		return fmt.Errorf("read the progress of the move: %w", err)
	case m.progress.Namespace != m.Namespace:
		return fmt.Errorf("%s has a move of namespace %q; finish that, or choose another data directory", filepath.Dir(m.Store.Dir), m.progress.Namespace)
	}
	return nil
}

// saveProgress replaces the file atomically.
func (m *Move) saveProgress() error {
	text, err := json.Marshal(&m.progress)
	if err != nil {
		return err
	}
	name := m.progressFile()
	return disk.WriteFileVia(vfsdisk.New(nil), name+".new", name, append(text, '\n'))
}

// forgetPause prepares a further attempt after the old cluster has resumed the namespace.
func (m *Move) forgetPause() error {
	if m.progress.IsReleased {
		m.progress.Origin = backup.Origin{}
	}
	m.progress.Until, m.progress.IsReleased = 0, false
	return m.saveProgress()
}

// restore makes the copy of the store, unless an earlier run has made one from the same timeline.
func (m *Move) restore(ctx context.Context, oldCluster string) error {
	timeline, err := backup.TimelineOf(ctx, m.Backup, oldCluster) // a restored copy may write there too
	if err != nil {
		return err
	}
	catalog, err := backup.ReadCatalog(ctx, m.Backup, timeline)
	if err != nil {
		return err
	}
	plan, err := catalog.Plan(time.Time{})
	if err != nil || plan.Origin().Timeline == m.progress.Origin.Timeline {
		return err
	}
	m.progress.Origin = backup.Origin{}
	if err := errors.Join(m.saveProgress(), os.RemoveAll(m.Store.Dir)); err != nil {
		return err
	}
	if _, err := plan.Restore(ctx, m.Store); err != nil {
		return err
	}
	m.progress.Origin = plan.Origin()
	return m.saveProgress()
}

// discardIfUseless lets the next run restore again if err says that the backup cannot continue the copy.
func (m *Move) discardIfUseless(err error) error {
	if !errors.Is(err, backup.ErrNotKept) || m.store == nil {
		return err
	}
	m.progress.Origin = backup.Origin{}
	return errors.Join(fmt.Errorf("%w; repeat this command to begin with a newer base", err), m.saveProgress())
}

func (m *Move) openStore() (err error) {
	if m.store != nil {
		return nil
	}
	if _, err := os.Stat(m.Store.Dir); err != nil { // Open would make an empty one
		return fmt.Errorf("the copy of the store is missing: %w", err)
	}
	m.store, err = storage.Open(m.Store)
	return err
}

func (m *Move) closeStore() error {
	s := m.store
	if m.store = nil; s == nil {
		return nil
	}
	return s.Close()
}
