package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/pubsub"
	"github.com/madang-chat/madang/cmd/cli/shell"
)

const (
	apiTimeout = 40 * time.Second // longer than limits.ack_wait, so that the broker answers first
	maxAnswer  = 16 << 20

	defaultServer = "http://127.0.0.1:8080"
)

// apiClient calls the HTTP API of a running broker.
type apiClient struct {
	server, user, token, caFile string
	namespace                   string // "" = that of the login
	passwordStdin               bool
	refusesRedirects            bool
	header                      http.Header // added to each request
}

func (c *apiClient) register(cmd *cobra.Command) {
	fl := cmd.Flags()
	fl.StringVar(&c.server, "server", defaultServer, "`URL` of the broker's web listener; MADANG_SERVER replaces the default")
	fl.StringVar(&c.token, "token", "", "`token` to log in with (default: MADANG_TOKEN)")
	fl.StringVar(&c.user, "user", "", "`user` to log in as, with --password-stdin")
	fl.StringVar(&c.caFile, "cafile", "", "`file` with the certificates (PEM) to trust for https")
	fl.BoolVar(&c.passwordStdin, "password-stdin", false, "read the user's password from the first line of stdin")
}

// registerInNamespace is register for a command that works within one namespace.
func (c *apiClient) registerInNamespace(cmd *cobra.Command) {
	c.register(cmd)
	cmd.Flags().StringVar(&c.namespace, "namespace", "",
		"`namespace` to work in, with an API key for all namespaces (default: that of the login)")
}

// call sends body to a path below /api/v1 and decodes the answer into result; both may be nil. If the broker refuses
// the request, the error has its reason and code.
func (c *apiClient) call(cmd *cobra.Command, method, path string, body, result any) error {
	ctx, cancel := context.WithTimeout(cmd.Context(), apiTimeout)
	defer cancel()
	token, err := c.login(ctx, cmd)
	if err != nil {
		return err
	}
	return c.send(ctx, method, path, token, body, result)
}

// login returns the token for the request. Every command calls it first.
func (c *apiClient) login(ctx context.Context, cmd *cobra.Command) (string, error) {
	if !c.namesLogin(cmd) {
		if err := c.useSavedLogin(ctx, cmd); err != nil {
			return "", err
		}
	}
	if err := c.chooseServer(cmd); err != nil {
		return "", err
	}
	if c.user == "" {
		if c.passwordStdin {
			return "", shell.Usagef("--password-stdin needs --user")
		}
		token := cmp.Or(c.token, os.Getenv("MADANG_TOKEN"))
		if token == "" {
			return "", shell.Usagef("no login: give --token or MADANG_TOKEN, or --user with --password-stdin, " +
				"or run `madang login`")
		}
		return token, nil
	}
	if c.token != "" || !c.passwordStdin {
		return "", shell.Usagef("--user needs --password-stdin and cannot be combined with --token")
	}
	password, err := readPassword(ctx, cmd.InOrStdin(), cmd.ErrOrStderr())
	if err != nil {
		return "", err
	}
	var answer struct {
		Token string `json:"token"`
	}
	body := map[string]string{"user": c.user, "password": string(password)}
	if err := c.send(ctx, http.MethodPost, "/auth/login", "", body, &answer); err != nil {
		return "", fmt.Errorf("login: %w", err)
	}
	if answer.Token == "" {
		return "", errors.New("login: the broker sent no token")
	}
	c.token, c.user, c.passwordStdin = answer.Token, "", false // stdin can be read only once; later calls use the token
	return answer.Token, nil
}

func (c *apiClient) send(ctx context.Context, method, path, token string, body, result any) error {
	resp, err := c.open(ctx, method, path, token, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(data, result); err != nil {
		return fmt.Errorf("%s did not answer with JSON: %w", c.server, err)
	}
	return nil
}

// open sends a request and returns the response, whose body the caller reads and closes. If the broker refuses the
// request, open returns an error.
func (c *apiClient) open(ctx context.Context, method, path, token string, body any) (*http.Response, error) {
	var content io.Reader
	if body != nil {
		data, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		content = bytes.NewReader(data)
	}
	return c.stream(ctx, method, path, token, "application/json", content)
}

// stream is like open, but sends the body while it reads it from content.
func (c *apiClient) stream(ctx context.Context, method, path, token, contentType string, content io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(c.server, "/")+"/api/v1"+path, content)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, c.header)
	req.Header.Set("Accept", "application/json, application/problem+json")
	if content != nil {
		req.Header.Set("Content-Type", contentType)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
		if c.namespace != "" {
			req.Header.Set("Madang-Namespace", c.namespace)
		}
	}
	conf, err := pubsub.Trust(c.caFile)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: conf, DisableKeepAlives: true}
	transport.DialContext = dialOf(ctx)
	client := http.Client{Transport: transport, CheckRedirect: keepTLS}
	if c.refusesRedirects {
		client.CheckRedirect = refuseRedirect
	}
	resp, err := client.Do(req)
	if err, ok := errors.AsType[*url.Error](err); ok {
		return nil, pubsub.ConnectError(req.URL.Host, err.Err)
	}
	if err != nil {
		return nil, err
	}
	if resp.StatusCode >= 300 {
		defer resp.Body.Close()
		data, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
		if err != nil {
			return nil, fmt.Errorf("read the answer: %w", err)
		}
		return nil, refusal(resp, data)
	}
	return resp, nil
}

// refusal returns the error for a problem document (RFC 9457), or for the status if there is no such document.
func refusal(resp *http.Response, data []byte) error {
	var p struct {
		Title      string   `json:"title"`
		Detail     string   `json:"detail"`
		Code       string   `json:"code"`
		RetryAfter *float64 `json:"retry_after"`
	}
	if json.Unmarshal(data, &p) != nil || p.Title == "" && p.Code == "" {
		return fmt.Errorf("%s %s: %s", resp.Request.Method, resp.Request.URL.Path, resp.Status)
	}
	text := cmp.Or(p.Detail, p.Title, resp.Status) // the title fits all refusals with the code, so its advice may be wrong here
	if p.Code != "" {
		text += " (" + p.Code + ")"
	}
	var wait time.Duration
	if p.RetryAfter != nil {
		wait = time.Duration(*p.RetryAfter * float64(time.Second))
		text += fmt.Sprintf("; try again in %g s", *p.RetryAfter)
	}
	return &refusalError{p.Code, text, wait}
}

// refusalError is an answer of the broker that has an error code.
type refusalError struct {
	code, text string
	retryAfter time.Duration // 0 = the broker names no time
}

func (e *refusalError) Error() string { return e.text }

// newTable returns a command that prints the answer of a path. show writes it as columns separated by tabs; with --json
// the answer is printed unchanged.
func newTable(c *apiClient, use, short, path, heading string, show func(w io.Writer, answer []byte) error) *cobra.Command {
	var asJSON bool
	cmd := &cobra.Command{
		Use: use, Short: short, Args: shell.ExactArgs(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var answer json.RawMessage
			if err := c.call(cmd, http.MethodGet, path, nil, &answer); err != nil {
				return err
			}
			if asJSON {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), strings.TrimSpace(string(answer)))
				return err
			}
			tw := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			// Scripts read the output of a pipe line by line, so a pipe gets no heading.
			if f, ok := cmd.OutOrStdout().(*os.File); ok && heading != "" && shell.IsTerminal(f) {
				fmt.Fprintln(tw, heading)
			}
			if err := show(tw, answer); err != nil {
				return err
			}
			return tw.Flush()
		},
	}
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the answer as JSON")
	return cmd
}
