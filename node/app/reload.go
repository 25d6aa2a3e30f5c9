package app

import (
	"crypto/sha256"
	"errors"
	"os"
	"reflect"
	"strings"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/api/ops"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/node/config"
)

// startKeys name the files that a node reads only at its start.
var startKeys = []string{
	"cluster.secret_file", "cluster.other_secret_file", "cluster.cert_file", "cluster.key_file", "cluster.ca_file", "files.s3.ca_file",
	"backup.ca_file", "backup.key_file", "acme.ca_file",
}

// reloads is what a node remembers for SIGHUP and for changed files.
type reloads struct {
	atStart     map[string][sha256.Size]byte // hashes of the files of startKeys, by key
	opsAccess   atomic.Pointer[ops.Access]
	last        atomic.Pointer[error] // result of the last SIGHUP; nil = there was none
	lastOfFiles atomic.Pointer[error] // result of the last reload of changed files since then

	turn    chan struct{} // full during a reload; no mutex, because a reload can wait
	applied fileHashes    // at the last reload, also a failed one; needs the turn
}

// lock waits until no other reload runs.
func (r *reloads) lock() (unlock func()) {
	r.turn <- struct{}{}
	return func() { <-r.turn }
}

// openReloads records the hashes of the configuration's files, and registers the metrics of reloads and of the key set.
// It runs before any part reads those files, so that no change goes unnoticed.
func (a *App) openReloads(*Options) error {
	a.reloads.atStart = hashStartFiles(a.cfg)
	a.reloads.applied, a.reloads.turn = hashReloadableFiles(a.cfg, a.cfg), make(chan struct{}, 1)
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "madang", Name: "reload_ok", Help: "0 if the last reload failed in whole or in part, else 1.",
	}, func() float64 {
		if a.reloadError() != nil {
			return 0
		}
		return 1
	}))
	if a.cfg.Auth.JWT.JWKSURL == "" {
		return nil
	}
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "madang", Name: "jwks_fetch_timestamp_seconds", Help: "Time of the last successful fetch of auth.jwt.jwks_url; 0 = never.",
	}, func() float64 {
		at, _ := a.auth.KeysFetched()
		return float64(max(at.Unix(), 0))
	}))
	return nil
}

func hashStartFiles(c *config.Config) map[string][sha256.Size]byte {
	sums := map[string][sha256.Size]byte{}
	for _, key := range startKeys {
		if data, err := os.ReadFile(config.Lookup(key).Value(c)); err == nil {
			sums[key] = sha256.Sum256(data)
		}
	}
	return sums
}

// reloadError returns the error of the last SIGHUP, or else that of the last changed files, or nil.
func (a *App) reloadError() error {
	for _, err := range []*error{a.reloads.last.Load(), a.reloads.lastOfFiles.Load()} {
		if err != nil && *err != nil {
			return *err
		}
	}
	return nil
}

// ReloadFrom applies what can change at runtime, as SIGHUP does, and logs the result. load returns a configuration that has
// passed Check. If load fails, nothing changes.
func (a *App) ReloadFrom(load func() (*config.Config, error)) error {
	defer a.reloads.lock()()
	c, err := load()
	if err != nil {
		a.reloads.last.Store(&err)
		a.log.Error("cannot reload the configuration; the old one stays in use", "err", err, "alert", "reload_failed")
		return err
	}
	if a.cfg.IsCopy {
		c = c.ForCopy()
	}
	a.warnOfRestart(c)
	a.ReloadLimits(c)
	a.reloads.applied = hashReloadableFiles(a.cfg, c)
	err = errors.Join(a.Reload(), a.ReloadHooks(c))
	a.reloads.lastOfFiles.Store(nil)
	a.reloads.last.Store(&err)
	if err != nil {
		a.log.Error("the reload was incomplete; the parts that failed keep their old settings", "err", err, "alert", "reload_failed")
		return err
	}
	a.log.Info("configuration reloaded")
	return nil
}

// warnOfRestart logs the keys and the files that differ from those of the start, and that a reload cannot apply.
func (a *App) warnOfRestart(c *config.Config) {
	_, restart := config.Changed(a.cfg, c)
	var names []string
	for _, k := range restart {
		names = append(names, k.Name)
	}
	if !reflect.DeepEqual(a.cfg.Support, c.Support) { // a list, which is not among the keys
		names = append(names, "support")
	}
	if len(names) > 0 {
		a.log.Warn("changed keys that take effect with the next start", "keys", strings.Join(names, " "))
	}
	now := hashStartFiles(c)
	for _, key := range startKeys {
		if file := config.Lookup(key).Value(c); file != "" && now[key] != a.reloads.atStart[key] {
			a.log.Warn("a changed file takes effect with the next start", "key", key, "file", file)
		}
	}
}

// reloadAuth reads users and keys again. Roles and the previous secret come from the newest configuration.
func (a *App) reloadAuth() error {
	c := &a.limited.Load().Auth
	return a.auth.ReloadWith(auth.Reloadable{Admins: c.Admins, Auditors: c.Auditors, HMACPreviousSecretFile: c.JWT.HMACPreviousSecretFile})
}
