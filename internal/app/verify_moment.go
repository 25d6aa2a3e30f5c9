package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/madang-chat/madang/files/archive"
	"github.com/madang-chat/madang/internal/backup"
	"github.com/madang-chat/madang/storage"
)

// VerifyMoment restores a moment of the continuous backup into a temporary directory, and checks its records and files.
// It then reads the bases and the log of all other moments. It writes a summary to w, and nothing to the backup.
func VerifyMoment(
	ctx context.Context, catalog *backup.Catalog, plan *backup.Plan, w io.Writer, log *slog.Logger, fatal func(error),
) error {
	if err := rehearse(ctx, plan, w, storage.Options{Logger: log, Fatal: fatal}); err != nil {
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

func rehearse(ctx context.Context, plan *backup.Plan, w io.Writer, o storage.Options) (err error) {
	scratch, err := os.MkdirTemp("", "madang-verify-")
	if err != nil {
		return fmt.Errorf("%w; set TMPDIR to a directory with space for the store", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	o.Dir = filepath.Join(scratch, storeDir)
	if _, err := plan.Restore(ctx, o); err != nil {
		return err
	}
	var faults faultList
	s, err := storage.Verify(o, faults.add)
	if err = errors.Join(err, faults.err("the store of this moment is damaged; try an earlier one")); err != nil {
		return err
	}
	files, err := archive.CheckSource(ctx, plan.Uploads(), filesOfStore(o))
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "moment %s\nstore  applied %d, %d rooms, %d entries, %d records\n%s",
		plan.Time().UTC().Format(backup.TimeLayout), s.Applied, s.Rooms, s.Entries, s.Keys, &files)
	return errors.Join(err, files.Err("this moment restores without them"))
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
