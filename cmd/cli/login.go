package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/node/config"
)

func newLoginCommand() *cobra.Command {
	var l savedLogin
	cmd := &cobra.Command{
		Use: "login", Short: "Log in to one server, and save the login for later commands",
		Long: "Ask for the password, or read it from stdin, and save a refresh token in ~/.config/madang/login.json.\n" +
			"On a node, the installed configuration gives the server, its certificate and the admin's name.\n" +
			"A later command uses the login unless it has --token, --user, MADANG_TOKEN or another server.",
		Example: "  madang login\n  madang login --server https://chat.example.com:8443 --user alice",
		Args:    shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := l.complete(cmd); err != nil {
				return err
			}
			return l.begin(cmd)
		},
	}
	fl := cmd.Flags()
	fl.StringVar(&l.Server, "server", defaultServer,
		"`URL` of the broker's web listener; MADANG_SERVER or the installed configuration replaces the default")
	fl.StringVar(&l.User, "user", "", "`user` to log in as (default: the only admin of the installed configuration)")
	fl.StringVar(&l.CAFile, "cafile", "", "`file` with the certificates (PEM) to trust for https")
	fl.Bool("password-stdin", false, "has no effect: login always reads the password from stdin")
	return cmd
}

// complete fills in the values that the flags have left open, and checks them.
func (l *savedLogin) complete(cmd *cobra.Command) (err error) {
	p := programOf(cmd.Context())
	if p.loginFile == "" {
		return errors.New("cannot save a login, because there is no home directory; set HOME or XDG_CONFIG_HOME")
	}
	if p.hasInstalledConfig() && !namesServer(cmd) {
		c, err := config.Load(config.Options{File: p.installedConfig, Env: os.Environ()})
		if err != nil {
			return fmt.Errorf("cannot find the server: %w; give --server and --user", err)
		}
		if c.Listeners.Web.Bind == "" {
			return shell.Usagef("%s opens no web listener; give --server with another node", p.installedConfig)
		}
		l.Server, l.CAFile = ownURL(&c.Listeners), cmp.Or(l.CAFile, c.Listeners.Web.CertFile)
		if len(c.Auth.Admins) == 1 {
			l.User = cmp.Or(l.User, c.Auth.Admins[0])
		}
	}
	client := l.client()
	if err := client.chooseServer(cmd); err != nil {
		return err
	}
	l.Server = strings.TrimSuffix(client.server, "/")
	if l.User == "" {
		return shell.Usagef("no user: give --user with the name of an admin of %s", l.Server)
	}
	if l.CAFile != "" {
		l.CAFile, err = filepath.Abs(l.CAFile) // Later commands can run in another directory.
	}
	return err
}

// ownURL returns the URL under which a node's machine reaches its web listener. With TLS that is the advertised
// address, because the certificate has that name.
func ownURL(l *config.Listeners) string {
	host, port, _ := net.SplitHostPort(l.Web.Bind)
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "localhost"
	}
	bound := net.JoinHostPort(host, port)
	if !l.Web.TLS() {
		return "http://" + bound
	}
	if _, address, isURL := strings.Cut(l.Advertise.Web, "://"); isURL {
		return "https://" + strings.TrimSuffix(address, api.MQTTPath)
	}
	return "https://" + cmp.Or(l.Advertise.Web, bound)
}

// begin logs in as a new device and saves the login. It then ends the login that the file had before.
func (l *savedLogin) begin(cmd *cobra.Command) error {
	fmt.Fprintf(cmd.ErrOrStderr(), "Logging in to %s as %s.\n", l.Server, l.User)
	password, err := readPassword(cmd.Context(), cmd.InOrStdin(), cmd.ErrOrStderr())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), apiTimeout)
	defer cancel()
	device := "cli-" + strings.ToLower(rand.Text()[:10])
	in := accounts.LoginInput{User: l.User, Password: string(password), Device: device}
	if err := l.client().send(ctx, http.MethodPost, "/auth/login", "", in, &l.Tokens); err != nil {
		return fmt.Errorf("login: %w", err)
	}
	if l.Tokens.Token == "" {
		return errors.New("login: the broker sent no token")
	}
	earlier, _ := readLogin(ctx) // A new login also replaces a damaged file.
	if err := l.save(ctx); err != nil {
		return fmt.Errorf("cannot save the login: %w; XDG_CONFIG_HOME chooses another directory", err)
	}
	if earlier != nil {
		if err := earlier.end(ctx); err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), "madang: warning:", err)
		}
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Saved the login in %s; `madang logout` ends it.\n", programOf(ctx).loginFile)
	return err
}

func newLogoutCommand() *cobra.Command {
	return &cobra.Command{
		Use: "logout", Short: "End the saved login at its server, and delete it", Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), apiTimeout)
			defer cancel()
			l, err := readLogin(ctx)
			if errors.Is(err, fs.ErrNotExist) {
				_, err = fmt.Fprintln(cmd.OutOrStdout(), "No login is saved.")
				return err
			}
			if err != nil {
				return err
			}
			file := programOf(ctx).loginFile
			if err := l.end(ctx); err != nil {
				return fmt.Errorf("%w; try again, or delete %s if that server is gone", err, file)
			}
			if err := os.Remove(file); err != nil {
				return err
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "Logged out of %s.\n", l.Server)
			return err
		},
	}
}
