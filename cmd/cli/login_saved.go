package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/protocol/problem"
)

// renewWait limits the wait for a new token while the saved one is valid. A renewal needs a majority of the voters,
// and `cluster status` must work without one.
const renewWait = 3 * time.Second

var errLoginEnded = errors.New("it has ended")

// savedLogin is the content of the file that `madang login` writes.
type savedLogin struct {
	Server string         `json:"server"`
	CAFile string         `json:"cafile,omitempty"`
	User   string         `json:"user"`
	Tokens accounts.Token `json:"tokens"`
}

// userLoginFile returns the path of the saved login, or "" for a user without a home directory.
func userLoginFile() string {
	dir := os.Getenv("XDG_CONFIG_HOME")
	if !filepath.IsAbs(dir) {
		home, err := os.UserHomeDir()
		if err != nil {
			return ""
		}
		dir = filepath.Join(home, ".config")
	}
	return filepath.Join(dir, "madang", "login.json")
}

// readLogin returns the saved login. Without one, the error matches fs.ErrNotExist.
func readLogin(ctx context.Context) (*savedLogin, error) {
	file := programOf(ctx).loginFile
	var l savedLogin
	data, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(data, &l)
	}
	if err != nil {
		return nil, shell.Usagef("cannot read the login in %s: %w; run `madang login`", file, err)
	}
	return &l, nil
}

// save replaces the file of the login. Only its owner can read the new file.
func (l *savedLogin) save(ctx context.Context) error {
	file := programOf(ctx).loginFile
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return disk.Replace(disk.Replacement{
		Name: file, TempDir: filepath.Dir(file), TempPattern: ".login-*",
		Write: func(f *os.File) error { return json.NewEncoder(f).Encode(l) },
	})
}

func (l *savedLogin) client() *apiClient {
	return &apiClient{server: l.Server, caFile: l.CAFile, refusesRedirects: true}
}

// renew gets a new token, so that a long command has a token's whole lifetime. While the cluster cannot issue a token,
// renew keeps the saved one until that expires.
func (l *savedLogin) renew(ctx context.Context, c *apiClient) error {
	isValid := clock.UnixMilli() < l.Tokens.ExpiresAt
	if l.Tokens.Renewal == "" {
		if isValid {
			return nil
		}
		return errLoginEnded
	}
	wait := apiTimeout
	if isValid {
		wait = renewWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	err := c.send(ctx, http.MethodPost, "/auth/renew", "", accounts.RenewInput{Renewal: l.Tokens.Renewal}, &l.Tokens)
	switch {
	case isUnauthenticated(err):
		return errLoginEnded
	case isValid:
		return nil
	}
	return err
}

func isUnauthenticated(err error) bool {
	refused, ok := errors.AsType[*refusalError](err)
	return ok && (refused.code == string(problem.Unauthenticated) || refused.code == string(problem.TokenExpired))
}

// end logs the device out at its server. A login that has ended already is no error.
func (l *savedLogin) end(ctx context.Context) error {
	c := l.client()
	err := l.renew(ctx, c)
	if err == nil || errors.Is(err, errLoginEnded) { // A token can outlast its refresh token.
		device := map[string]string{"device": l.Tokens.Device}
		err = c.send(ctx, http.MethodPost, "/auth/logout", l.Tokens.Token, device, nil)
	}
	if err == nil || isUnauthenticated(err) {
		return nil
	}
	return fmt.Errorf("cannot log the device %s of %s out of %s: %w", l.Tokens.Device, l.User, l.Server, err)
}

// namesServer reports whether a flag or a variable chooses the server.
func namesServer(cmd *cobra.Command) bool {
	return cmd.Flags().Changed("server") || os.Getenv("MADANG_SERVER") != ""
}

// namesLogin reports whether a flag or a variable chooses the login. An empty flag counts too, so that a script with
// an unset variable fails instead of acting as the saved admin.
func (c *apiClient) namesLogin(cmd *cobra.Command) bool {
	hasFlag := cmd.Flags().Changed("token") || cmd.Flags().Changed("user") || c.passwordStdin
	return hasFlag || cmp.Or(c.token, os.Getenv("MADANG_TOKEN")) != ""
}

// useSavedLogin gives the client the server, certificate and token of `madang login`, if a login is saved.
func (c *apiClient) useSavedLogin(ctx context.Context, cmd *cobra.Command) error {
	l, err := readLogin(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if !namesServer(cmd) {
		c.server = l.Server
	}
	if err := c.chooseServer(cmd); err != nil {
		return err
	}
	if strings.TrimSuffix(c.server, "/") != l.Server {
		return shell.Usagef("no login for %s, because the saved one is for %s: give --token, or --user with "+
			"--password-stdin, or run `madang login` for this server", c.server, l.Server)
	}
	c.caFile, c.refusesRedirects = cmp.Or(c.caFile, l.CAFile), true
	fmt.Fprintf(cmd.ErrOrStderr(), "Using %s as %s.\n", l.Server, l.User)
	if err := l.renew(ctx, c); err != nil {
		return fmt.Errorf("cannot use the saved login: %w; run `madang login` again", err)
	}
	c.token = l.Tokens.Token
	_ = l.save(ctx) // If this fails, the file still has the right refresh token.
	return nil
}

// refuseRedirect keeps the secrets of a saved login from reaching another server.
func refuseRedirect(next *http.Request, _ []*http.Request) error {
	return fmt.Errorf("the server redirects to %s://%s, but a saved login is for one server; log in with that --server",
		next.URL.Scheme, next.URL.Host)
}
