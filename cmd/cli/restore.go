package cli

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
)

type restoreFlags struct {
	files        filesFlag
	at, timeline string
	list, isCopy bool
	ignoresLater bool
	readmits     bool
	revokesLinks bool
}

func newRestoreCommand() *cobra.Command {
	var f configFlags
	var r restoreFlags
	cmd := &cobra.Command{
		Use: "restore {FILE | --at TIME [URL] | --list [URL]}", Short: "Create the data of this node from a backup, as the first node of a new cluster",
		Long: "Create the data of this node from a backup, with the configuration of the node. The node must be stopped and must\n" +
			"have no data. It becomes a new cluster; the other nodes join it with empty disks. The numbers of every room\n" +
			"continue much higher (a new era), so that clients do not mistake new messages for lost ones.\n\n" +
			"--at and --list read the continuous backup in URL, a directory or a bucket. The default is backup.url.",
		Args: r.check,
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.revokesLinks {
				return revokeLinks(cmd)
			}
			c, err := f.load()
			switch {
			case err != nil:
				return err
			case c.IsCopy:
				return fmt.Errorf("there is a copy in %s already: choose another directory, or move it away", c.Node.DataDir)
			case !r.isContinuous():
				return r.restoreFile(cmd, c, args[0])
			case len(args) > 0:
				c.Backup.URL = args[0]
			}
			return r.restoreMoment(cmd, c)
		},
	}
	f.registerServe(cmd)
	r.files.register(cmd)
	cmd.Flags().StringVar(&r.at, "at", "", "restore this `time` of the continuous backup, such as 2026-05-17T09:30:00+09:00, or latest")
	cmd.Flags().BoolVar(&r.list, "list", false, "print the periods that --at can restore")
	cmd.Flags().StringVar(&r.timeline, "timeline", "", "use only the timeline with this `name`, if two copies of the cluster ran at once")
	cmd.Flags().BoolVar(&r.isCopy, "copy", false,
		"for a drill or staging: a single node with its own secrets and files, which sends no push, mail or webhook")
	cmd.Flags().BoolVar(&r.ignoresLater, "ignore-later", false,
		"do not read the backup after --at; logins, links and keys that have ended since then work again")
	cmd.Flags().BoolVar(&r.readmits, "readmit", false,
		"do not repeat the bans, kicks, blocks, deletions of users and other restrictions after --at")
	cmd.Flags().BoolVar(&r.revokesLinks, "revoke-links", false,
		"revoke all password links and key packages in --data-dir, after a restore and before the first start")
	return cmd
}

func (r *restoreFlags) isContinuous() bool { return r.at != "" || r.list }

// configOf returns the configuration of the restored node.
func (r *restoreFlags) configOf(c *config.Config) *config.Config {
	if r.isCopy {
		return c.ForCopy()
	}
	return c
}

func (r *restoreFlags) nextStep() string {
	if r.isCopy {
		return "start this copy as a single node"
	}
	return "start the node, then the others with empty disks"
}

func (r *restoreFlags) check(cmd *cobra.Command, args []string) error {
	switch {
	case r.revokesLinks && (len(args) > 0 || r.isContinuous() || !cmd.Flags().Changed("data-dir")):
		return shell.Usagef("--revoke-links is a step after the restore; give only --data-dir")
	case r.revokesLinks:
		return nil
	case r.readmits && r.at == "":
		return shell.Usagef("--readmit needs --at")
	case !r.isContinuous() && r.timeline != "":
		return shell.Usagef("--timeline needs --at or --list")
	case !r.isContinuous():
		return shell.ExactArgs(1)(cmd, args)
	case len(args) > 1 || r.files.dir != "" || r.at != "" && r.list:
		return shell.Usagef("give either --at or --list, with one directory or URL at most, and without --files")
	}
	return nil
}

// moment returns the time of --at, which is zero for the latest. It needs a zone, since a guess could be hours off.
func (r *restoreFlags) moment() (time.Time, error) {
	if r.list || r.at == "latest" {
		return time.Time{}, nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05 Z0700"} {
		if at, err := time.Parse(layout, strings.Replace(r.at, " ", "T", 1)); err == nil && !at.IsZero() {
			return at, nil
		}
	}
	return time.Time{}, shell.Usagef("--at must be latest, or a time with its zone, such as 2026-05-17T09:30:00+09:00 or 2026-05-17T00:30:00Z")
}

func (r *restoreFlags) restoreFile(cmd *cobra.Command, c *config.Config, name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if info, err := file.Stat(); err == nil && info.IsDir() {
		return fmt.Errorf("%s is a directory; name a backup in it, or add --at for a continuous backup", name)
	}
	from := app.BackupFile{Content: file, Files: r.files.of(name)}
	if from.Keys, err = app.BackupKeys(c); err != nil {
		return err
	}
	if err := actAsOwner(c.Node.DataDir); err != nil {
		return err
	}
	log, _ := newLogger(c, cmd.ErrOrStderr())
	info, err := app.RestoreFile(cmd.Context(), r.configOf(c), from, dialOf(cmd.Context()), log.Logger, exitOnDiskFault)
	log.Close()
	if err != nil {
		return err
	}
	_, _ = fmt.Fprint(cmd.ErrOrStderr(), describeUnknown(time.UnixMilli(info.Made)), revokeLinksCommand(c.Node.DataDir))
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "restored the backup of node %s from %s, up to entry %d; %s\n",
		info.Node, time.UnixMilli(info.Made).UTC().Format(time.RFC3339), info.Applied, r.nextStep())
	return err
}

func revokeLinks(cmd *cobra.Command) error {
	dir := cmd.Flag("data-dir").Value.String()
	if err := actAsOwner(dir); err != nil {
		return err
	}
	links, devices, err := app.RevokeLinks(dir, exitOnDiskFault)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(),
		"revoked %d password links, and the key packages of %d devices\n", links, devices)
	return err
}

func (r *restoreFlags) restoreMoment(cmd *cobra.Command, c *config.Config) error {
	at, err := r.moment()
	if err != nil {
		return err
	}
	log, _ := newLogger(c, cmd.ErrOrStderr())
	defer log.Close()
	catalog, err := r.readCatalog(cmd, c, log.Logger)
	if err != nil {
		return err
	}
	if r.list {
		_, err = fmt.Fprint(cmd.OutOrStdout(), catalog)
		return err
	}
	plan, err := catalog.Plan(at)
	if err == nil {
		err = actAsOwner(c.Node.DataDir)
	}
	if err != nil {
		return err
	}
	plan.Readmits = r.readmits
	if r.ignoresLater {
		plan.IgnoreLater()
	}
	ctx := cmd.Context()
	restored, err := app.RestoreMoment(ctx, r.configOf(c), plan, dialOf(ctx), log.Logger, exitOnDiskFault)
	log.Close()
	if r.isCopy && len(restored.Undone) > 0 {
		_, _ = fmt.Fprintln(cmd.ErrOrStderr(), "# This is a copy. Do not run the commands below against production.")
	}
	if !restored.KnownUntil.IsZero() { // also if only some files are missing
		_, _ = fmt.Fprint(cmd.ErrOrStderr(), describeUndone(restored))
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "restored the cluster as of %s, up to entry %d; %s\n",
		plan.Time().UTC().Format(backup.TimeLayout), restored.Applied, r.nextStep())
	return err
}
