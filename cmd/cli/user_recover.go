package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/cmd/cli/setup"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

func newUserRecover() *cobra.Command {
	var c apiClient
	var dir string
	cmd := &cobra.Command{
		Use: "recover NAME", Short: "Print a link that sets the password of a registered user, such as a locked-out admin",
		Long: "Print a link that sets the password of a registered user. A disabled user is enabled, and a deleted one is created again.\n" +
			"The node must run. Without a login, the command takes the key that `madang init` has written for backups, so run it as root.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if c.user == "" && cmp.Or(c.token, os.Getenv("MADANG_TOKEN")) == "" {
				if err := c.useBackupKey(cmd, dir); err != nil {
					if saved, _ := readLogin(cmd.Context()); saved == nil || cmd.Flags().Changed("dir") {
						return err
					}
				}
			}
			path := "/users/" + url.PathEscape(args[0])
			var user calls.Profile
			err := c.call(cmd, http.MethodGet, path, nil, &user)
			if user.Deleted != "" {
				err = c.call(cmd, http.MethodPost, "/users", accounts.UserRegisterInput{User: args[0]}, nil)
			} else if user.Disabled {
				err = c.call(cmd, http.MethodPatch, path, map[string]bool{"disabled": false}, nil)
			}
			if err != nil {
				return err
			}
			var link accounts.PasswordLink
			reset := map[string]any{"reset": true, "ttl": 3600}
			if err := c.call(cmd, http.MethodPost, path+"/password-link", reset, &link); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Open this link within an hour:\n%s\n", link.URL)
			return err
		},
	}
	c.registerInNamespace(cmd)
	cmd.Flags().StringVar(&dir, "dir", setup.DefaultDir, "`directory` that madang init has filled")
	return cmd
}

// useBackupKey takes the key, the server and the certificate from the environment file of the backup service.
func (c *apiClient) useBackupKey(cmd *cobra.Command, dir string) error {
	content, err := os.ReadFile(filepath.Join(dir, "backup.env"))
	if err != nil {
		return fmt.Errorf("%w; run this as root on the server, or give --token", err)
	}
	env := map[string]string{}
	for line := range strings.Lines(string(content)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		unquoted, _ := strconv.Unquote(value) // "" without quotes
		env[name] = cmp.Or(unquoted, value)
	}
	if c.token = env["MADANG_TOKEN"]; !cmd.Flags().Changed("server") {
		c.server, c.caFile = cmp.Or(env["MADANG_SERVER"], c.server), cmp.Or(c.caFile, env["SSL_CERT_FILE"])
	}
	return nil
}
