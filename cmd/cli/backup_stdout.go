package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/backup"
)

// backupToStdout writes a backup to stdout, and checks its checksums meanwhile. It needs no disk.
func backupToStdout(cmd *cobra.Command, c *backupClient) error {
	if f, ok := cmd.OutOrStdout().(*os.File); ok && shell.IsTerminal(f) {
		return shell.Usagef("a backup is not text: redirect stdout to a file or a pipe")
	}
	d, err := c.request(cmd, !c.skipsFiles)
	if err != nil {
		return err
	}
	defer d.Close()
	var info cluster.BackupInfo
	err = d.keys.WriteBackup(cmd.OutOrStdout(), func(w io.Writer) (err error) {
		info, err = backup.CheckStream(io.TeeReader(d, w))
		return err
	})
	if errors.Is(err, archive.ErrLost) {
		return err
	}
	if err != nil {
		return fmt.Errorf("the backup on stdout is incomplete; discard it: %w", err)
	}
	c.finish(cmd, d)
	_, err = fmt.Fprintln(cmd.ErrOrStderr(), "backup", d.describe(info))
	return err
}
