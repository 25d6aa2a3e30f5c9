package app

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/node/acme"
	"github.com/madang-chat/madang/node/config"
)

const acmeRequestTimeout = 30 * time.Second

// acmeFile returns the path of the certificate. Each authority has its own directory, so the change from a test authority
// orders a new certificate.
func acmeFile(c *config.Config) string {
	return filepath.Join(c.Node.DataDir, "acme", fmt.Sprintf("%.4x", sha256.Sum256([]byte(c.ACME.Directory))), c.ACME.Domain+".pem")
}

// openACME prepares the certificate of acme.domain for the listeners.
func (a *App) openACME(*Options) error {
	c := &a.cfg.ACME
	if c.Domain == "" {
		return nil
	}
	trust, err := outbound.TLS(c.CAFile)
	if err != nil {
		return fmt.Errorf("acme.ca_file: %w", err)
	}
	dir := filepath.Dir(acmeFile(a.cfg))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	a.acme = &acme.Manager{
		Domain: c.Domain, Email: c.Email, Directory: c.Directory, HasHTTP: c.Bind != "", Logger: a.log.With("component", "acme"),
		Client: &http.Client{
			Timeout: acmeRequestTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: trust, DialContext: a.dial},
		},
		Certificate: vfsdisk.SmallFile{FS: vfs.Default, Path: acmeFile(a.cfg)},
		AccountKey:  vfsdisk.SmallFile{FS: vfs.Default, Path: filepath.Join(dir, "account.key")},
		History:     vfsdisk.SmallFile{FS: vfs.Default, Path: filepath.Join(dir, c.Domain+".json")},
		Reload:      a.reloadACMEListeners,
	}
	return a.acme.Open()
}

func (a *App) reloadACMEListeners() error {
	err := a.web.listener.ReloadCertificate()
	if l := a.listeners["mqtts"]; l != nil {
		err = errors.Join(err, l.ReloadCertificate())
	}
	return err
}

// openRedirect opens the port of acme.bind.
func (a *App) openRedirect(*Options) error {
	if a.acme == nil || !a.acme.HasHTTP {
		return nil
	}
	l, err := transport.Listen(a.listenerConfig("acme", &config.Listener{Bind: a.cfg.ACME.Bind}), a.log.With("component", "transport"))
	if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "listeners."))
	}
	a.redirect = &webServer{name: "acme", listener: l, http: transport.NewHTTPServer(a.acme.Handler(a.pagesURL()))}
	a.onStop("listener acme", a.redirect.stop)
	return nil
}

func (a *App) startACME() {
	if a.acme != nil && !a.cfg.IsCopy { // a copy keeps its self-signed certificate
		a.redirect.start(a)
		a.running.Go(func() { a.acme.Run(a.ctx) })
	}
}
