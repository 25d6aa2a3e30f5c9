package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/backup"
)

// datedLayout is the name of a backup in a series. Names sort by time.
const datedLayout = "madang-20060102T150405Z.backup"

// datedName matches a backup of a series, its directory of files, and the temporary file of an interrupted backup.
var datedName = regexp.MustCompile(`^(madang-\d{8}T\d{6}Z\.backup)(\.files|\.\d+\.part)?$`)

// backupSeries adds a backup to a directory. If that succeeds, it deletes the oldest backups there until keep are left.
func backupSeries(cmd *cobra.Command, c *backupClient, dir string, keep int) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("--keep needs a directory for the backups: %w", err)
	}
	name := clock.Now().UTC().Format(datedLayout)
	var old []string // newest first
	var oldFiles []archive.Dir
	for _, e := range slices.Backward(entries) {
		m := datedName.FindStringSubmatch(e.Name())
		if m == nil {
			continue
		}
		if m[1] == name {
			return fmt.Errorf("%s exists: another backup began in this second; try again", filepath.Join(dir, e.Name()))
		}
		old = append(old, e.Name())
		if m[2] == ".files" {
			oldFiles = append(oldFiles, archive.Dir(filepath.Join(dir, e.Name())))
		}
	}
	file := filepath.Join(dir, name)
	files := archive.Dir(file + ".files")
	var written int64
	split := func(w io.Writer, d download) (err error) {
		written, err = backup.WriteSplit(w, d, files, oldFiles, d.keys)
		return err
	}
	if err := os.Mkdir(string(files), 0o700); err != nil {
		return err
	}
	err = saveBackup(cmd, c, file, files, split, oldFiles...)
	if _, missing := os.Stat(file); missing != nil {
		err = errors.Join(err, os.RemoveAll(backup.StoreDir(files)))
		_ = os.Remove(string(files)) // it stays if it has uploaded files, which the next backup takes
		return err
	}
	_, printErr := fmt.Fprintf(cmd.OutOrStdout(), "%s has the store; %d bytes are new\n", files, written)
	// A backup that lacks a lost file counts too. Otherwise one lost file would let the backups fill the disk.
	return errors.Join(err, printErr, deleteOldBackups(dir, old, keep-1))
}

// deleteOldBackups keeps the first backups in names, with their files. It deletes the others, and the remains of
// interrupted backups.
func deleteOldBackups(dir string, names []string, keep int) error {
	var kept []string
	for _, name := range names {
		if filepath.Ext(name) == ".backup" && len(kept) < 2*keep {
			kept = append(kept, name, name+".files")
		}
	}
	for _, name := range slices.Backward(names) { // a backup goes before its files, so none remains without them
		if slices.Contains(kept, name) {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return fmt.Errorf("delete an old backup: %w", err)
		}
	}
	return nil
}
