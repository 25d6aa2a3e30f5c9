package cli

import (
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

func newTokenCommand() *cobra.Command {
	group := shell.NewGroup("token", "Create and check tokens for users, and create keys for services")
	var f configFlags
	var secretFile, user, name, ttl string
	var roles []string
	var level int64
	var register bool
	create := &cobra.Command{
		Use:   "create --user U --ttl D",
		Short: "Print a token signed with auth.jwt.hmac_secret_file",
		Long: "Print a token with which the user can log in: as password over MQTT, as bearer token over HTTP.\n" +
			"It is signed with the secret of auth.jwt.hmac_secret_file. Nodes accept it if they have the same secret.",
		Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			lifetime, err := config.ParseDuration(ttl)
			switch {
			case user == "" && register:
				user = "*"
			case user == "":
				return shell.Usagef("--user is missing")
			case ttl == "":
				return shell.Usagef("--ttl is missing, such as 12h or 30d")
			case err != nil:
				return shell.Usagef("--ttl: %w", err)
			case lifetime < time.Second:
				return shell.Usagef("--ttl: a token must be valid for at least one second")
			}
			c, err := f.load()
			if err != nil {
				return err
			}
			path := secretFile
			if path == "" {
				path = c.Auth.JWT.HMACSecretFile
			}
			if path == "" {
				return shell.Usagef("no secret to sign with: give --config with auth.jwt.hmac_secret_file, or --secret-file")
			}
			secret, err := auth.ReadSecretFile(path)
			if err != nil {
				return fmt.Errorf("read secret: %w", err)
			}
			claims := auth.TokenClaims{Register: register, Name: name, Roles: roles, For: app.JWTConfig(c)}
			if cmd.Flags().Changed("level") {
				claims.Level = &level
			}
			token, err := auth.IssueToken(secret, user, claims, lifetime)
			if err != nil {
				return shell.Usagef("%w", err)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), token)
			return err
		},
	}
	f.register(create)
	create.Flags().StringVar(&secretFile, "secret-file", "", "`file` with the secret, instead of auth.jwt.hmac_secret_file")
	create.Flags().StringVar(&user, "user", "", "`user` of the token, alice or ns/alice")
	create.Flags().StringVar(&ttl, "ttl", "", "lifetime of the token, such as 12h or 30d (`duration`)")
	create.Flags().StringVar(&name, "name", "", "display `name`")
	create.Flags().Int64Var(&level, "level", 0, "level of the user")
	create.Flags().BoolVar(&register, "register", false, "create a token for registration, not for a login (auth.register: token); without --user it is valid for any name")
	create.Flags().StringSliceVar(&roles, "role", nil, "`role` in the namespace: admin, auditor")
	group.AddCommand(create, newTokenCheckCommand(), newServiceKeyCommand(),
		newTokenSecretCommand("rotate", "Make a new secret for the broker's own tokens, as an admin; earlier tokens stay valid"),
		newTokenSecretCommand("retire", "End the broker's tokens and links of all secrets but the newest, as an admin"))
	return group
}

// newTokenSecretCommand returns a command that changes the cluster's secrets for tokens.
func newTokenSecretCommand(name, summary string) *cobra.Command {
	var c apiClient
	cmd := &cobra.Command{
		Use: name, Short: summary, Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return c.call(cmd, http.MethodPost, "/cluster/tokens/"+name, nil, nil)
		},
	}
	c.register(cmd)
	return cmd
}

func newServiceKeyCommand() *cobra.Command {
	var namespace, scope string
	cmd := &cobra.Command{
		Use:   "service NAME --scope S",
		Short: "Create an API key",
		Long: "Print a service key on stdout and its line for auth.service_keys_file on stderr. The key is shown only once, since the\n" +
			"file has its hash. Use it as bearer token over HTTP, or over MQTT as password of the user \"-\". It acts as svc~NAME.\n\n" +
			"Scopes: admin send_as users rooms moderate broadcast read namespaces.",
		Args: shell.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if scope == "" {
				return shell.Usagef("--scope is missing, such as send_as,users")
			}
			scopes, err := auth.ParseScopes(scope)
			if err != nil {
				return shell.Usagef("%w", err)
			}
			key, line, err := auth.NewServiceKey(args[0], namespace, scopes)
			if err != nil {
				return shell.Usagef("%w", err)
			}
			const advice = "add this line to auth.service_keys_file on each node:"
			if _, err := fmt.Fprintf(cmd.ErrOrStderr(), "%s\n%s\n", advice, line); err != nil {
				return err
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), key)
			return err
		},
	}
	cmd.Flags().StringVar(&scope, "scope", "", "comma-separated `scopes` of the key")
	cmd.Flags().StringVar(&namespace, "namespace", "chat", "`namespace` of the key; * serves all")
	return cmd
}
