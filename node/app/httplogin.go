package app

import (
	"context"
	"log/slog"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/httplogin"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/node/config"
)

// NewHTTPLogin returns the client of auth.http, or nil without auth.http.url. It makes no request. dial may be nil.
func NewHTTPLogin(c *config.Config, dial outbound.Dial, log *slog.Logger) (*httplogin.Client, error) {
	h := &c.Auth.HTTP
	if h.URL == "" {
		return nil, nil
	}
	return httplogin.New(httplogin.Config{
		Target: webhook.Target{URL: h.URL, SecretFile: h.SecretFile, CAFile: h.CAFile, AllowPrivate: h.AllowPrivate, Timeout: h.Timeout, Dial: dial},
		Format: h.Format, Encoding: h.Encoding, HeadersFile: h.HeadersFile, Logger: log,
	})
}

// openHTTPLogin returns the hook of auth.http, or nil.
func (a *App) openHTTPLogin() (_ hooks.LoginHook, err error) {
	if a.httpLogin, err = NewHTTPLogin(a.cfg, a.dial, a.log.With("component", "auth")); a.httpLogin == nil {
		return nil, err
	}
	a.onStop("auth.http", func(context.Context) error { a.httpLogin.Close(); return nil })
	return a.httpLogin, nil
}

func (a *App) reloadHTTPLogin() error {
	if a.httpLogin == nil {
		return nil
	}
	return a.httpLogin.Reload()
}
