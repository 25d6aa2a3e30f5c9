package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	logcommand "github.com/madang-chat/madang/storage/command"
)

// filesFlag is the flag --files of backup, restore and verify.
type filesFlag struct{ dir string }

func (f *filesFlag) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.dir, "files", "", "`directory` with the uploaded files, which backups can share (default: the backup's name with .files)")
}

func (f *filesFlag) of(backup string) archive.Dir { return archive.Dir(cmp.Or(f.dir, backup+".files")) }

// backupFiles copies the files that a backup has records of, unless dir has them.
func backupFiles(
	cmd *cobra.Command, c *apiClient, token string, records archive.Records, dir archive.BackupDir,
) (archive.Report, error) {
	if err := checkSpace(dir, records, vfs.Default); err != nil {
		return archive.Report{}, err
	}
	report, err := dir.Fill(records, func(keys []logcommand.FileKey) (io.ReadCloser, error) {
		files := make([]api.BackupFile, len(keys))
		for i, k := range keys {
			files[i] = api.BackupFile{Namespace: k.Room.NS, Room: k.Room.Room, ID: k.ID}
		}
		resp, err := c.open(cmd.Context(), http.MethodPost, "/cluster/backup/files", token, map[string]any{"files": files})
		if err != nil {
			return nil, err
		}
		return resp.Body, nil
	})
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = fmt.Errorf("%w: the node did not send all of them; read the node's log, or ask another node", err)
	}
	if err != nil {
		err = fmt.Errorf("copy the files to %s: %w; the next backup with this directory continues there", dir.Dir, err)
	}
	return report, err
}

// spareBytes stays free after a backup, or as much as the backup needs if that is less.
const spareBytes = 4 << 30

// checkSpace refuses files that would fill the disk. A bucket can be far larger than the disk, and a node that shares
// the disk would then refuse messages.
func checkSpace(dir archive.BackupDir, records archive.Records, fs vfs.FS) error {
	needed, err := dir.MissingBytes(records)
	if err != nil {
		return err
	}
	usage, err := fs.GetDiskUsage(string(dir.Dir))
	if err != nil { // the directory may be new
		usage, err = fs.GetDiskUsage(filepath.Dir(string(dir.Dir)))
	}
	if err == nil && uint64(needed+min(needed, spareBytes)) > usage.AvailBytes {
		return fmt.Errorf("the uploaded files need %d MiB more, and would fill the disk of %s, which has %d MiB free; "+
			"write the backup to a larger disk, or add --skip-files", needed>>20, dir.Dir, usage.AvailBytes>>20)
	}
	return nil
}

// verifyBackup checks a backup and its files. If the flags name no key, it tries that of the installed node.
func verifyBackup(cmd *cobra.Command, f configFlags, name string, dir archive.Dir) error {
	c, err := f.load()
	if err != nil {
		return err
	}
	keys, err := app.BackupKeys(c)
	if err != nil {
		return err
	}
	err = app.WithBackup(name, dir, keys, func(b *backup.File) error { return verifyOpenBackup(cmd, b) })
	p := programOf(cmd.Context())
	if errors.Is(err, backup.ErrKey) && !keys.Encrypts() && len(f.files) == 0 && p.hasInstalledConfig() {
		f.files = []string{p.installedConfig}
		return verifyBackup(cmd, f, name, dir)
	}
	return err
}

func verifyOpenBackup(cmd *cobra.Command, b *backup.File) error {
	info, err := app.VerifyBackup(b, true)
	if err != nil {
		return err
	}
	report, err := archive.CheckSource(cmd.Context(), b.Uploads, b.Records)
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if _, err := fmt.Fprintf(out, "backup of node %s, up to entry %d\n%s", info.Node, info.Applied, &report); err != nil {
		return err
	}
	if err := report.Err("check --files, or delete the damaged ones and make another backup"); err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "ok")
	return err
}
