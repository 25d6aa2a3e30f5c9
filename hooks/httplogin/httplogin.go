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
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/limit"
)

// Limits of a node's running requests. One client must not fill the service's own queue, since timeouts open the breaker.
const (
	maxConns           = 64
	maxConnsPerAddress = 16
)

// Values of Config.Encoding.
const (
	EncodingForm  = "form"
	EncodingQuery = "query" // a GET with the fields in its URL
)

// Config describes the service. Target.SecretFile may be empty: requests are then not signed.
type Config struct {
	Target      webhook.Target
	Format      string // FormatEMQX, FormatJSON or FormatStatus
	Encoding    string // EncodingForm or EncodingQuery; any other value means JSON
	HeadersFile string // with lines "Name: value" for each request; "" = none
	Logger      *slog.Logger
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
	header http.Header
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

// Reload reads the secrets, the headers and the authorities again. After an error the old ones stay in use.
func (c *Client) Reload() (err error) {
	t, l := &c.cfg.Target, new(link)
	if t.SecretFile != "" {
		signer, err := webhook.ReadSecrets(t.SecretFile)
		if err != nil {
			return fmt.Errorf("auth.http.secret_file: %w", err)
		}
		l.signer = &signer
	}
	if l.header, err = readHeaders(c.cfg.HeadersFile); err != nil {
		return fmt.Errorf("auth.http.headers_file: %w", err)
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

// Body returns the body or the query of the request for a login, and its content type.
func (c *Client) Body(l hooks.Login) (body []byte, contentType string) {
	fields := map[string]string{"username": l.User, "password": l.Password, "clientid": l.ClientID, "peerhost": ""}
	if l.Addr.IsValid() {
		fields["peerhost"] = l.Addr.Unmap().String()
	}
	if c.isJSON() {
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
	link := c.link.Load()
	header := link.header.Clone()
	if link.signer != nil {
		link.signer.SetHeaders(header, "login_"+rand.Text(), body)
	}
	if c.cfg.Encoding != EncodingQuery {
		header.Set("Content-Type", contentType)
		return link.http.Post(ctx, c.cfg.Target.URL, header, body)
	}
	to, _ := url.Parse(c.cfg.Target.URL) // New has checked it
	to.RawQuery = strings.TrimPrefix(to.RawQuery+"&"+string(body), "&")
	return link.http.Do(ctx, http.MethodGet, to.String(), header, nil)
}

func (c *Client) isJSON() bool {
	return c.cfg.Encoding != EncodingForm && c.cfg.Encoding != EncodingQuery
}

// CheckLogin implements hooks.LoginHook. It leaves no login undecided.
func (c *Client) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	if c.isJSON() && !utf8.ValidString(l.Password) { // JSON would turn different passwords into the same text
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
