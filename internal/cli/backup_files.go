package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/files/archive"
	"github.com/madang-chat/madang/internal/app"
	logcommand "github.com/madang-chat/madang/storage/command"
)

// filesFlag is the flag --files of backup, restore and verify.
type filesFlag struct{ dir string }

func (f *filesFlag) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.dir, "files", "", "`directory` with the uploaded files, which backups can share (default: the backup's name with .files)")
}

func (f *filesFlag) of(backup string) archive.Dir { return archive.Dir(cmp.Or(f.dir, backup+".files")) }

// backupFiles copies the files that a backup has records of, unless dir has them.
func backupFiles(cmd *cobra.Command, c *apiClient, token, backup string, dir archive.Dir) (archive.Report, error) {
	report, err := dir.Fill(app.FilesOfBackup(backup, dir), func(keys []logcommand.FileKey) (io.ReadCloser, error) {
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
		return report, fmt.Errorf("copy the files to %s: %w; the next backup with this directory continues there", dir, err)
	}
	return report, nil
}

// verifyBackup checks a backup and its files.
func verifyBackup(out io.Writer, backup string, dir archive.Dir) error {
	info, err := app.VerifyBackup(backup, dir, true)
	if err != nil {
		return err
	}
	report, err := dir.Check(app.FilesOfBackup(backup, dir))
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(out, "backup of node %s, up to entry %d\n%s", info.Node, info.Applied, &report); err != nil {
		return err
	}
	if err := report.Err("check --files, or delete the damaged ones and make another backup"); err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, "ok")
	return err
}
