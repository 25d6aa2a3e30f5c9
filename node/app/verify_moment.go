package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
)

// VerifyMoment restores a moment of the continuous backup into a temporary directory, and checks its records and files.
// It then reads the bases and the log of all other moments. It writes a summary to w. In the backup it changes only
// proofs: it records one if the moment restores, and withdraws the earlier ones if the moment has a fault.
func VerifyMoment(
	ctx context.Context, catalog *backup.Catalog, plan *backup.Plan, w io.Writer, log *slog.Logger, fatal func(error),
) error {
	hasFault, err := rehearse(ctx, plan, w, storage.Options{Logger: log, Fatal: fatal})
	if hasFault {
		if err := plan.WithdrawProofs(ctx); err != nil {
			log.Warn("cannot delete the earlier proofs, so the console may still show one; that needs write access", "err", err)
		}
	}
	if err != nil {
		return err
	}
	proof := "recorded in the backup"
	if err := plan.RecordProof(ctx); err != nil {
		log.Warn("cannot write the proof to the backup; that needs write access to proofs/", "err", err)
		proof = "not recorded, so the console will not show this moment"
	}
	if _, err := fmt.Fprintf(w, "proof  %s\n", proof); err != nil {
		return err
	}
	log.Info("reading the objects of all moments")
	var faults faultList
	objects, err := catalog.Verify(ctx, faults.add)
	if err = errors.Join(err, faults.err("this moment restores, but others may not")); err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "backup %d objects of all bases and the log\nok\n", objects)
	return err
}

// rehearse restores and checks the moment. hasFault says that the backup has caused err, and not the network or TMPDIR.
func rehearse(ctx context.Context, plan *backup.Plan, w io.Writer, o storage.Options) (hasFault bool, err error) {
	scratch, err := os.MkdirTemp("", "madang-verify-")
	if err != nil {
		return false, fmt.Errorf("%w; set TMPDIR to a directory with space for the store", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	o.Dir = filepath.Join(scratch, storeDir)
	if _, err := plan.Restore(ctx, o); err != nil {
		return errors.Is(err, backup.ErrDamaged), err
	}
	var faults faultList
	s, err := storage.Verify(o, faults.add)
	if err = errors.Join(err, faults.err("the store of this moment is damaged; try an earlier one")); err != nil {
		return faults.count > 0, err
	}
	files, err := archive.CheckSource(ctx, plan.Uploads(), filesOfStore(o))
	if err != nil {
		return false, err
	}
	_, err = fmt.Fprintf(w, "moment %s\nstore  applied %d, %d rooms, %d entries, %d records\n%s",
		plan.Time().UTC().Format(backup.TimeLayout), s.Applied, s.Rooms, s.Entries, s.Keys, &files)
	lostFiles := files.Err("this moment restores without them")
	return lostFiles != nil, errors.Join(err, lostFiles)
}

// faultList counts faults, and keeps the first ones.
type faultList struct {
	shown []error
	count int
}

func (l *faultList) add(fault error) {
	l.count++
	if l.count <= faultsShown {
		l.shown = append(l.shown, fault)
	}
}

func (l *faultList) err(advice string) error {
	if l.count == 0 {
		return nil
	}
	return errors.Join(errors.Join(l.shown...), fmt.Errorf("faults: %d; %s", l.count, advice))
}
