// Package httplogin is the login hook that asks an HTTP service of the operator (auth.http). It understands the answers of
// services for EMQX and for mosquitto-go-auth.
package httplogin

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/turns"
)

// Limits of a node's running requests. One client must not fill the service's own queue, since timeouts open the breaker.
const (
	maxConns           = 64
	maxConnsPerAddress = 16
)

// Config describes the service. Target.SecretFile may be empty: requests are then not signed.
type Config struct {
	Target webhook.Target
	Format string // FormatEMQX, FormatJSON or FormatStatus
	IsForm bool   // post a form instead of JSON
	Logger *slog.Logger
}

// Client asks the service. It caches no answer, and is safe for concurrent use.
type Client struct {
	cfg      Config
	link     atomic.Pointer[link]
	breaker  outbound.Breaker
	requests *turns.Fair[netip.Addr]
	warnACL  sync.Once
}

// link is what Reload replaces.
type link struct {
	http   *outbound.Client
	signer *webhook.Signer // nil = no signature
}

// New reads the files of c, and makes no request.
func New(c Config) (*Client, error) {
	if err := outbound.CheckURL(c.Target.URL, c.Target.AllowPrivate); err != nil {
		return nil, fmt.Errorf("auth.http.url: %w", err)
	}
	client := &Client{cfg: c, requests: turns.NewFair[netip.Addr](maxConns, maxConnsPerAddress)}
	if err := client.Reload(); err != nil {
		return nil, err
	}
	return client, nil
}

// Reload reads the secrets and the authorities again. After an error the old ones stay in use.
func (c *Client) Reload() (err error) {
	t, l := &c.cfg.Target, new(link)
	if t.SecretFile != "" {
		signer, err := webhook.ReadSecrets(t.SecretFile)
		if err != nil {
			return fmt.Errorf("auth.http.secret_file: %w", err)
		}
		l.signer = &signer
	}
	l.http, err = outbound.NewClient(outbound.Options{
		CAFile: t.CAFile, AllowPrivate: t.AllowPrivate, Timeout: t.Timeout, IdleConns: maxConns, MaxConns: maxConns, Dial: t.Dial,
	})
	if err != nil {
		return fmt.Errorf("auth.http.%w", err)
	}
	if old := c.link.Swap(l); old != nil {
		old.http.Close()
	}
	return nil
}

// Close closes idle connections.
func (c *Client) Close() { c.link.Load().http.Close() }

// Body returns the body of the request for a login, and its content type.
func (c *Client) Body(l hooks.Login) (body []byte, contentType string) {
	fields := map[string]string{"username": l.User, "password": l.Password, "clientid": l.ClientID, "peerhost": ""}
	if l.Addr.IsValid() {
		fields["peerhost"] = l.Addr.Unmap().String()
	}
	if !c.cfg.IsForm {
		body, _ = json.Marshal(fields) // strings cannot fail
		return body, "application/json"
	}
	form := url.Values{}
	for name, value := range fields {
		form.Set(name, value)
	}
	return []byte(form.Encode()), "application/x-www-form-urlencoded"
}

// Post sends a login to the service, whatever the breaker says.
func (c *Client) Post(ctx context.Context, l hooks.Login) (outbound.Answer, error) {
	body, contentType := c.Body(l)
	header, link := http.Header{"Content-Type": {contentType}, "Accept": {"application/json"}}, c.link.Load()
	if link.signer != nil {
		link.signer.SetHeaders(header, "login_"+rand.Text(), body)
	}
	return link.http.Post(ctx, c.cfg.Target.URL, header, body)
}

// CheckLogin implements hooks.LoginHook. It leaves no login undecided.
func (c *Client) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	if !c.cfg.IsForm && !utf8.ValidString(l.Password) { // JSON would turn different passwords into the same text
		return nil, hooks.Refuse("")
	}
	origin := limit.OriginOf(l.Addr)
	queued, cancel := context.WithTimeout(ctx, c.cfg.Target.Timeout)
	defer cancel()
	if err := c.requests.Acquire(queued, origin); err != nil {
		return nil, fmt.Errorf("too many logins wait for auth.http.url: %w", err)
	}
	defer c.requests.Release(origin)
	if !c.breaker.Allow() {
		return nil, errors.New("auth.http.url is not asked for a while, because it does not answer")
	}
	answer, err := c.Post(ctx, l)
	if err != nil && ctx.Err() != nil {
		c.breaker.Abandon()
		return nil, err
	}
	if c.breaker.Record(err == nil && !isDown(answer.Status)) && !c.breaker.IsOpen() {
		c.cfg.Logger.Info("auth.http.url answers again")
	}
	if err != nil {
		return nil, fmt.Errorf("auth.http.url: %w", err)
	}
	verdict, err := c.Judge(&answer)
	if err != nil {
		return nil, fmt.Errorf("auth.http.url: %w", err)
	}
	if verdict.HasACL {
		c.warnACL.Do(func() {
			c.cfg.Logger.Warn("the answers of auth.http.url have an acl, which is ignored; use room roles and auth.acl_file")
		})
	}
	if verdict.Account == nil {
		return nil, hooks.Refuse("")
	}
	return verdict.Account, nil
}

// isDown reports whether a status says that the service as a whole is unavailable. Other faults do not open the breaker,
// because a client could cause them with an odd password, and so lock out all users.
func isDown(status int) bool {
	return status == http.StatusBadGateway || status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout
}
