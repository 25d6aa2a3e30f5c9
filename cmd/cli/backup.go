package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
)

func newBackupCommand() *cobra.Command {
	var c backupClient
	var force, newKey bool
	var keep int
	var files filesFlag
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Write a backup of a running cluster to a file",
		Long: "Write a backup of a running cluster to a file. It has everything that was acknowledged before.\n" +
			"The file gets its name after it was read back and checked. `madang restore` creates a new cluster from it.\n" +
			"Uploaded files go to the directory FILE.files, also those in a bucket.\n" +
			"If the node has backup.key_file, everything is encrypted for that key; this command does not need it.\n\n" +
			"With - as FILE the backup goes to stdout, with the uploaded files in the same stream.\n" +
			"With --keep, FILE is a directory. The backup gets the time as its name, and the oldest backups there are deleted.\n" +
			"It stores only what is new, and cannot be restored without its directory NAME.files.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch isSeries := cmd.Flags().Changed("keep"); {
			case newKey && (isSeries || force || files.dir != ""):
				return shell.Usagef("--new-key cannot be combined with --keep, --force or --files")
			case newKey:
				return writeBackupKey(cmd.OutOrStdout(), args[0])
			case args[0] == "-" && (isSeries || files.dir != ""):
				return shell.Usagef("a backup to stdout cannot be combined with --keep or --files")
			case args[0] == "-":
				return backupToStdout(cmd, &c)
			case isSeries && (keep < 1 || force || files.dir != ""):
				return shell.Usagef("--keep must be at least 1, and cannot be combined with --force or --files")
			case isSeries:
				return backupSeries(cmd, &c, args[0], keep)
			}
			if _, err := os.Stat(args[0]); err == nil && !force {
				return shell.Usagef("%s exists: choose another name, or replace it with --force", args[0])
			}
			return saveBackup(cmd, &c, args[0], files.of(args[0]), copyStore)
		},
	}
	c.register(cmd)
	files.register(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "replace the file if it exists")
	cmd.Flags().BoolVar(&c.skipsFiles, "skip-files", false,
		"leave out the uploaded files; verify then reports them as missing")
	cmd.Flags().BoolVar(&newKey, "new-key", false, "write a key for backup.key_file to FILE, and no backup")
	cmd.Flags().IntVar(&keep, "keep", 0, "write to the directory FILE, and keep this `number` of backups there")
	return cmd
}

// backupClient makes backups through the API of a node.
type backupClient struct {
	apiClient
	skipsFiles bool
}

// download is a backup that a node is sending. It is plain, so that the client can check it before it is encrypted.
type download struct {
	io.Reader
	io.Closer
	token string
	keys  backup.Keys
}

// request logs in and asks the node for a backup. The caller must close it.
func (c *backupClient) request(cmd *cobra.Command, withFiles bool) (d download, err error) {
	if d.token, err = c.login(cmd.Context(), cmd); err != nil {
		return d, err
	}
	asking := c.apiClient
	asking.header = http.Header{"Madang-Encryption": {"client"}}
	if !withFiles {
		asking.header.Set("Madang-Files", "omit")
	}
	resp, err := asking.open(cmd.Context(), http.MethodGet, "/cluster/backup", d.token, nil)
	if err != nil {
		return d, err
	}
	if d.keys, d.Reader, err = backup.ReadAnnounced(resp.Body); err != nil {
		return d, errors.Join(fmt.Errorf("read the backup: %w", err), resp.Body.Close())
	}
	d.Closer = resp.Body
	return d, nil
}

// finish tells the node that the backup is stored, so that a backup that fails on this side opens the alert backup_old.
func (c *backupClient) finish(cmd *cobra.Command, d download) {
	if c.skipsFiles {
		fmt.Fprintln(cmd.ErrOrStderr(), "madang: warning: --skip-files has left out all uploaded files")
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), apiTimeout)
	defer cancel()
	body := map[string]any{"files": []any{}, "complete": true}
	if err := c.send(ctx, http.MethodPost, "/cluster/backup/files", d.token, body, nil); err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "madang: warning: the node has not recorded the time of this backup:", err)
	}
}

func (d download) describe(info cluster.BackupInfo) string {
	text := fmt.Sprintf("of node %s, up to entry %d", info.Node, info.Applied)
	if d.keys.Encrypts() {
		text += ", encrypted for backup.key_file"
	}
	return text
}

func copyStore(w io.Writer, d download) error {
	_, err := io.Copy(w, d)
	return err
}

// saveBackup writes to a temporary file first, so that an incomplete backup never gets the final name. It takes
// uploaded files from the directories of earlier backups where it can.
func saveBackup(
	cmd *cobra.Command, c *backupClient, file string, files archive.Dir, write func(io.Writer, download) error,
	earlier ...archive.Dir,
) error {
	d, err := c.request(cmd, false)
	if err != nil {
		return err
	}
	defer d.Close()
	var size int64
	var info cluster.BackupInfo
	var report archive.Report
	complete := func(b *backup.File) (err error) {
		if info, err = app.VerifyBackup(b, false); err != nil || c.skipsFiles {
			return err
		}
		dir := archive.BackupDir{Dir: files, Cipher: d.keys}
		if err := dir.Link(b.Records, earlier); err != nil {
			return fmt.Errorf("take the files of earlier backups: %w", err)
		}
		report, err = backupFiles(cmd, &c.apiClient, d.token, b.Records, dir)
		return err
	}
	err = disk.Replace(disk.Replacement{
		Name: file, TempDir: filepath.Dir(file), TempPattern: filepath.Base(file) + ".*.part", SkipDirSync: true,
		Write: func(part *os.File) (err error) {
			err = d.keys.WriteBackup(part, func(w io.Writer) error { return write(w, d) })
			if errors.Is(err, io.ErrUnexpectedEOF) {
				err = fmt.Errorf("%w: the node did not send all of it; read the node's log, or ask another node", err)
			}
			if err != nil {
				return fmt.Errorf("write the backup: %w", err)
			}
			size, err = part.Seek(0, io.SeekCurrent)
			return err
		},
		BeforeRename: func(part string) error { return app.WithBackup(part, files, d.keys, complete) },
	})
	if err != nil {
		return err
	}
	_ = disk.OS().SyncDir(filepath.Dir(file)) // a directory that accepts files need not be readable
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "%s: %d bytes, %s\n%s", file, size, d.describe(info), &report)
	if err = cmp.Or(err, report.Err("the cluster has no good copy of them, and the backup has all else")); err == nil {
		c.finish(cmd, d)
	}
	return err
}

// exitOnDiskFault ends the process when the store cannot be written, because Pebble would retry forever.
func exitOnDiskFault(err error) {
	fmt.Fprintf(os.Stderr, "madang: %v\n", err)
	os.Exit(shell.ExitFailure)
}

func newVerifyCommand() *cobra.Command {
	var f configFlags
	var files filesFlag
	var r restoreFlags
	cmd := &cobra.Command{
		Use: "verify [BACKUP]", Short: "Check all data of a stopped node, or a backup",
		Long: "Check all data of a stopped node, or a backup: checksums, numbers, counts, and that log, snapshot and store\n" +
			"fit together. The exit code is 1 if something is wrong.\n\n" +
			"A directory or URL as BACKUP is a continuous backup; with --at, the default is backup.url. The command restores\n" +
			"one moment into a temporary directory, and reads the objects of all other moments. The cluster can keep\n" +
			"running. With write access, the command leaves a proof in the backup, and the console then shows the moment.",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 1 {
				return shell.Usagef("want one backup at most")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.at != "" || r.timeline != "" || (len(args) == 1 && isContinuousBackup(args[0])) {
				if files.dir != "" {
					return shell.Usagef("--files needs a backup in a file; a continuous backup has its files")
				}
				return r.verifyMoment(cmd, &f, args)
			}
			if len(args) == 1 {
				return verifyBackup(cmd, f, args[0], files.of(args[0]))
			}
			if files.dir != "" {
				return shell.Usagef("--files needs a backup; a node has its files in files.dir")
			}
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := actAsOwner(c.Node.DataDir); err != nil {
				return err
			}
			return app.Verify(c, cmd.OutOrStdout())
		},
	}
	f.registerServe(cmd)
	files.register(cmd)
	cmd.Flags().StringVar(&r.at, "at", "", "check this `time` of the continuous backup, or latest")
	cmd.Flags().StringVar(&r.timeline, "timeline", "", "check only the timeline with this `name`")
	return cmd
}

func newRecoverCommand() *cobra.Command {
	var f configFlags
	var yes bool
	cmd := &cobra.Command{
		Use: "recover", Short: "Make this node a new cluster after the majority was lost for good",
		Long: "Make this node a new cluster of one, after most voters were lost for good. Run it on one stopped node: the one with\n" +
			"the longest log (madang verify). Everything in its log is kept. Messages that only the lost nodes had are gone, even\n" +
			"acknowledged ones. Rooms begin a new era, as after a restore. Never start the other nodes with their old data: empty\n" +
			"their disks, then start them, and they join.",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !yes {
				return shell.Usagef("messages may be lost, and the old cluster cannot come back: read --help, then give --yes")
			}
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := actAsOwner(c.Node.DataDir); err != nil {
				return err
			}
			log, _ := newLogger(c, cmd.ErrOrStderr())
			r, err := app.Recover(c, log.Logger, exitOnDiskFault)
			log.Close()
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "a new cluster begins at entry %d, with %d entries that only the log had; "+
				"start the node, then the others with empty disks\n", r.Index, r.Replayed)
			return err
		},
	}
	f.registerServe(cmd)
	cmd.Flags().BoolVar(&yes, "yes", false, "confirm that the majority is lost for good")
	return cmd
}
