package app

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/madang-chat/madang/chat/secrets"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

// Restored is the result of RestoreMoment.
type Restored struct {
	Applied    uint64           // the last entry of the moment
	KnownUntil time.Time        // revocations up to this time stay in effect
	Undone     []storage.Undone // changes up to that time, which the restore has applied or the operator may repeat
}

// begin makes the store of a moment that of a new cluster, with the revocations of the later backup. work is the
// directory with the progress of the restore.
func (r *Restored) begin(ctx context.Context, n successor, plan *backup.Plan, o storage.Options, work string) error {
	later := o
	later.Dir = filepath.Join(work, "newest")
	until, hasLater, err := plan.RestoreLater(ctx, later, work)
	if err != nil {
		return fmt.Errorf("read the backup after the moment: %w", err)
	}
	r.KnownUntil = until
	if !hasLater {
		return changeStore(o, func(s *storage.Store) error { return n.beginWithEra(s, until, o.Logger) })
	}
	return changeStore(later, func(later *storage.Store) error {
		return changeStore(o, func(s *storage.Store) (err error) {
			if r.Undone, err = s.UndoneSince(later); err != nil {
				return err
			}
			if n.laterSecrets, err = secrets.WithLaterChanges(s, later); err != nil {
				return err
			}
			if err := n.beginWithEra(s, until, o.Logger); err != nil {
				return err
			}
			if !plan.Readmits {
				if err := s.Reapply(r.Undone); err != nil {
					return err
				}
			}
			if err := lockPasswords(s, r.Undone); err != nil {
				return err
			}
			return s.KeepRevocations(later)
		})
	})
}

// lockPasswords replaces the passwords that have changed since the restored moment by one that nobody knows.
func lockPasswords(s *storage.Store, undone []storage.Undone) error {
	if !slices.ContainsFunc(undone, func(u storage.Undone) bool { return u.Kind == storage.ChangedPassword }) {
		return nil
	}
	hash, err := auth.HashPassword([]byte(rand.Text()))
	if err != nil {
		return err
	}
	return s.LockPasswords(undone, hash)
}

// RevokeLinks deletes the password links and key packages in the data of a restored node that has not run yet. It
// returns the number of links, and of devices that had packages.
func RevokeLinks(dir string, fatal func(error)) (links, devices int, err error) {
	if !exists(filepath.Join(dir, storeDir)) {
		return 0, 0, fmt.Errorf("there is no restored data in %s; give the data directory of the restore", dir)
	}
	lock, err := lockDir(dir)
	if err != nil {
		return 0, 0, err
	}
	defer lock.Close()
	log, err := cluster.Verify(disk.OS(), filepath.Join(dir, logDir), func(error) {}) // the node reports faults at startup
	if err != nil {
		return 0, 0, err
	}
	if log.Last != 0 || log.Synced >= log.Mark { // a restore leaves no log, and a snapshot that is ahead of the store
		return 0, 0, errors.New("the node has run since the restore, and other nodes may have its data; " +
			"restore the backup again, and revoke the links before the first start")
	}
	err = changeStore(storage.Options{Dir: filepath.Join(dir, storeDir), Fatal: fatal}, func(s *storage.Store) error {
		if links, devices, err = s.RevokeLinks(); err != nil {
			return err
		}
		return s.Sync()
	})
	return links, devices, err
}

// beginWithEra gives a restored store its identity and a new era. known is the newest time in the backup, which counts
// if this machine's clock is behind.
func (n successor) beginWithEra(s *storage.Store, known time.Time, log *slog.Logger) error {
	if err := n.setIdentity(s, log); err != nil {
		return err
	}
	if err := s.NewEra(time.UnixMilli(max(clock.UnixMilli(), known.UnixMilli()))); err != nil {
		return fmt.Errorf("open a new era: %w", err)
	}
	return nil
}
