package cli

import (
	"cmp"
	"log/slog"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
)

// isContinuousBackup reports whether an argument names a bucket or a directory.
func isContinuousBackup(name string) bool {
	info, err := os.Stat(name)
	return strings.Contains(name, "://") || (err == nil && info.IsDir())
}

// readCatalog lists the continuous backup in backup.url.
func (r *restoreFlags) readCatalog(cmd *cobra.Command, c *config.Config, log *slog.Logger) (*backup.Catalog, error) {
	target, err := app.BackupTarget(c, nil)
	if err != nil {
		return nil, shell.Usagef("%v", err)
	}
	if target == nil {
		return nil, shell.Usagef(
			"backup.url is not set; give the node's --config, or name the directory or URL of the backup")
	}
	return backup.ReadCatalog(cmd.Context(), backup.Patient(target, log), r.timeline)
}

func (r *restoreFlags) verifyMoment(cmd *cobra.Command, f *configFlags, args []string) error {
	r.at = cmp.Or(r.at, "latest")
	at, err := r.moment()
	if err != nil {
		return err
	}
	c, err := f.load()
	if err != nil {
		return err
	}
	if len(args) > 0 {
		c.Backup.URL = args[0]
	}
	log, _ := newLogger(c, cmd.ErrOrStderr())
	defer log.Close()
	catalog, err := r.readCatalog(cmd, c, log.Logger)
	if err != nil {
		return err
	}
	plan, err := catalog.Plan(at)
	if err != nil {
		return err
	}
	if !c.Backup.IsBucket() { // the leader must be able to list and delete the proof
		if err := actAsOwner(backup.Dir(c.Backup.URL).TimelinesPath()); err != nil {
			return err
		}
	}
	return app.VerifyMoment(cmd.Context(), catalog, plan, cmd.OutOrStdout(), log.Logger, exitOnDiskFault)
}
