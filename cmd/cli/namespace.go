package cli

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/shard"
)

const (
	namespacesPath = "/cluster/namespaces"
	newURLsUsage   = "`URL` of the new cluster for clients, such as https://shop.example.com; repeat it for mqtts:// and mqtt://"
)

func newNamespaceCommand() *cobra.Command {
	group := shell.NewGroup("namespace", "List, move and delete namespaces, as an admin")
	var c apiClient
	var urls []string
	redirect := newStateCommand(&c, shard.Moved, &urls, "redirect NAMESPACE --to URL",
		"Stop serving a namespace, and send its clients to another cluster; it copies no data", "Its clients will be sent away.")
	redirect.Flags().StringArrayVar(&urls, "to", nil, newURLsUsage)
	for _, cmd := range []*cobra.Command{
		newTable(&c, "list", "List the namespaces, with those that have moved or were deleted", namespacesPath, "NAMESPACE\tSTATE\tDATA\tURL", printNamespaces),
		newMoveCommand(&c),
		redirect,
		newStateCommand(&c, shard.Deleted, &urls, "delete NAMESPACE",
			"Delete all users, rooms and files of a namespace in this cluster", "Only a backup can undo its deletion."),
		newStateCommand(&c, shard.Served, &urls, "resume NAMESPACE",
			"Serve a namespace that is paused, has moved or was deleted", "No other cluster may serve it."),
	} {
		c.register(cmd)
		group.AddCommand(cmd)
	}
	return group
}

// newStateCommand returns a command that changes the state of a namespace, after the operator has repeated its name.
func newStateCommand(c *apiClient, state string, urls *[]string, use, short, warning string) *cobra.Command {
	var confirm string
	cmd := &cobra.Command{
		Use: use, Short: short, Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if confirm == "" {
				if confirm, err = askName(cmd, args[0], warning); err != nil {
					return err
				}
			}
			if confirm != args[0] {
				return errors.New("the two names differ; nothing was changed")
			}
			in := shard.NamespaceStateInput{State: state, URLs: trimSlashes(*urls), Confirm: confirm}
			return c.call(cmd, http.MethodPut, namespacesPath+"/"+url.PathEscape(args[0]), in, nil)
		},
	}
	cmd.Flags().StringVar(&confirm, "confirm", "", "the `name` again, instead of a question on the terminal")
	return cmd
}

// askName lets the operator type the name of a namespace again.
func askName(cmd *cobra.Command, name, warning string) (string, error) {
	if f, ok := cmd.InOrStdin().(*os.File); !ok || !shell.IsTerminal(f) {
		return "", shell.Usagef("without a terminal, repeat the name of the namespace with --confirm")
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "This changes namespace %s. %s Type its name again: ", name, warning)
	line, err := bufio.NewReader(shell.Input(cmd.Context(), cmd.InOrStdin())).ReadString('\n')
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.TrimSpace(line), err
}

func trimSlashes(urls []string) []string {
	for i := range urls {
		urls[i] = strings.TrimRight(urls[i], "/")
	}
	return urls
}

// printNamespaces prints one line per namespace.
func printNamespaces(w io.Writer, answer []byte) error {
	var all shard.NamespaceStates
	if err := json.Unmarshal(answer, &all); err != nil {
		return fmt.Errorf("the answer is not a list of namespaces: %w", err)
	}
	for _, ns := range all.Namespaces {
		if _, err := fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", ns.Namespace, ns.State, ns.Data, cmp.Or(strings.Join(ns.URLs, " "), "-")); err != nil {
			return err
		}
	}
	return nil
}
