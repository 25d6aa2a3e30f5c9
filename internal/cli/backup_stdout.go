package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/cli/shell"
)

// backupToStdout writes a backup to stdout, and checks its checksums meanwhile. It needs no disk.
func backupToStdout(cmd *cobra.Command, c *apiClient) error {
	if f, ok := cmd.OutOrStdout().(*os.File); ok && shell.IsTerminal(f) {
		return shell.Usagef("a backup is not text: redirect stdout to a file or a pipe")
	}
	resp, _, err := requestBackup(cmd, c)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	stream := io.TeeReader(resp.Body, cmd.OutOrStdout())
	info, err := cluster.CheckBackup(stream)
	if err == nil {
		_, err = io.Copy(io.Discard, stream) // a node that finds damage reports it by an unfinished answer
	}
	if err != nil {
		return fmt.Errorf("the backup on stdout is incomplete; discard it: %w", err)
	}
	_, err = fmt.Fprintf(cmd.ErrOrStderr(), "backup of node %s, up to entry %d, without uploaded files\n", info.Node, info.Applied)
	return err
}
