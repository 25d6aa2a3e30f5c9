package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/shard"
	"github.com/madang-chat/madang/protocol/problem"
)

func newMoveCommand(old *apiClient) *cobra.Command {
	var f configFlags
	var urls []string
	cmd := &cobra.Command{
		Use: "move NAMESPACE BACKUP --to URL", Short: "Create the data of this node as a new cluster that takes over a namespace",
		Long: "Create the data of this node as a new cluster that takes over a namespace. The node must be stopped and must have\n" +
			"no data. --server is the old cluster, and BACKUP is its backup.url. The namespace pauses for a few seconds at the end.\n" +
			"Start the node right after this command. After an error or a crash, repeat the command.",
		Args: shell.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := f.load()
			if err != nil {
				return err
			}
			if err := shard.CheckURLs(trimSlashes(urls)); err != nil {
				return shell.Usagef("--to: %s", problem.From(err).Detail)
			}
			token, err := old.login(cmd.Context(), cmd)
			if err != nil {
				return err
			}
			return moveNamespace(cmd, c, &shard.Move{Namespace: args[0], URLs: urls, Old: oldCluster{old, token}}, args[1])
		},
	}
	f.registerServe(cmd)
	cmd.Flags().StringArrayVar(&urls, "to", nil, newURLsUsage)
	return cmd
}

func moveNamespace(cmd *cobra.Command, c *config.Config, m *shard.Move, backupURL string) (err error) {
	if strings.TrimRight(backupURL, "/") == strings.TrimRight(c.Backup.URL, "/") {
		return shell.Usagef("BACKUP must be the old cluster's backup.url, and this node needs another one")
	}
	old := *c
	old.Backup.URL = backupURL
	if m.Backup, err = app.BackupTarget(&old, nil); err != nil || m.Backup == nil {
		return shell.Usagef("BACKUP must be the old cluster's backup.url: %v", err)
	}
	// A move that has copied everything needs no backup, so only a wrong key ends it here.
	if err := backup.CheckKey(cmd.Context(), m.Backup); errors.Is(err, backup.ErrKey) {
		return err
	}
	if err := actAsOwner(c.Node.DataDir); err != nil {
		return err
	}
	log, _ := newLogger(c, cmd.ErrOrStderr())
	m.Logger, m.Backup = log.Logger, backup.Patient(m.Backup, log.Logger)
	m.CanStart = func(ctx context.Context) error { return app.CheckStart(ctx, c, app.Options{DialHooks: dialOf(ctx)}) }
	err = app.MoveNamespace(cmd.Context(), c, m, dialOf(cmd.Context()), exitOnDiskFault)
	log.Close()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "moved namespace %s; start the node now, then the others with empty disks\n", m.Namespace)
	return err
}

// oldCluster implements shard.Old over HTTP.
type oldCluster struct {
	*apiClient

	token string
}

func (c oldCluster) List(ctx context.Context) (all shard.NamespaceStates, err error) {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	err = c.send(ctx, http.MethodGet, namespacesPath+"?consistency=strong", c.token, nil, &all)
	return all, err
}

func (c oldCluster) Set(ctx context.Context, in shard.NamespaceStateInput) (state shard.NamespaceState, err error) {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout)
	defer cancel()
	path := namespacesPath + "/" + url.PathEscape(in.Namespace)
	in.Namespace = ""
	err = c.send(ctx, http.MethodPut, path, c.token, in, &state)
	if isRefusal(err, string(problem.Conflict)) {
		err = fmt.Errorf("%w: %w", shard.ErrRefused, err)
	}
	return state, err
}
