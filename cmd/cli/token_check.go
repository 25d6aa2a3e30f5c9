package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/app"
)

const maxPastedToken = 64 << 10 // bytes; more than a node accepts, so that the command can say so

func newTokenCheckCommand() *cobra.Command {
	var f configFlags
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Explain whether a node accepts the token on stdin",
		Long: "Print the claims of the token on stdin, and its user or the reason why a node with this configuration refuses it.\n" +
			"The command needs no running node, so it does not know of logouts and deleted users.",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := f.load()
			if err != nil {
				return err
			}
			if !c.Auth.JWT.Configured() {
				return shell.Usagef("no key to verify with: give --config with auth.jwt.jwks_url, public_key_file or hmac_secret_file")
			}
			token, err := readToken(shell.Input(cmd.Context(), cmd.InOrStdin()))
			if err != nil {
				return err
			}
			writeClaims(cmd.OutOrStdout(), token)
			settings := app.TokenConfig(c)
			settings.Logger = slog.New(slog.NewTextHandler(cmd.ErrOrStderr(), nil))
			id, err := auth.CheckToken(cmd.Context(), settings, token)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "accepted: user %s, name %q, admin %t, auditor %t, expires in %v\n",
				id.Login(), id.Name, id.Admin, id.Auditor, clock.Until(id.Expires).Round(time.Second))
			return err
		},
	}
	f.register(cmd)
	return cmd
}

// readToken reads a token as people copy it: also in quotes, after "Bearer", or wrapped into lines.
func readToken(in io.Reader) (string, error) {
	b, err := io.ReadAll(io.LimitReader(in, maxPastedToken))
	b = textfile.UTF8(b)
	if err != nil {
		return "", fmt.Errorf("read token: %w", err)
	}
	token := strings.Trim(strings.Join(strings.Fields(string(b)), ""), `"'`)
	token = strings.TrimPrefix(strings.TrimPrefix(token, "Authorization:"), "Bearer")
	if token == "" {
		return "", shell.Usagef("no token on stdin")
	}
	return token, nil
}

// writeClaims prints the header and the claims of a token, but not its signature.
func writeClaims(w io.Writer, token string) {
	if header, claims := auth.DecodeToken(token); header != nil && claims != nil {
		h, _ := json.Marshal(header) // both were decoded from JSON
		c, _ := json.Marshal(claims)
		fmt.Fprintf(w, "header: %s\nclaims: %s\n", h, c)
	}
}
