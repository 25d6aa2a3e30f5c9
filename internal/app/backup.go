package app

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/files/s3"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/backup"
	"github.com/madang-chat/madang/internal/config"
	"github.com/madang-chat/madang/internal/textfile"
)

// backupStopTimeout limits the wait for a network file system, whose calls cannot be cancelled.
const backupStopTimeout = 5 * time.Second

// BackupTarget returns the target of backup.url, or nil without one. It makes no request. dial may be nil.
func BackupTarget(c *config.Config, dial outbound.Dial) (backup.Target, error) {
	place, err := backupPlace(c, dial)
	if err != nil || place == nil || c.Backup.KeyFile == "" {
		return place, err
	}
	text, err := textfile.Read(c.Backup.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("backup.key_file: %w", err)
	}
	encrypted, err := backup.Encrypt(place, text)
	if err != nil {
		return nil, fmt.Errorf("backup.key_file: %s %w", c.Backup.KeyFile, err)
	}
	return encrypted, nil
}

func backupPlace(c *config.Config, dial outbound.Dial) (backup.Target, error) {
	switch b := &c.Backup; {
	case b.URL == "":
		return nil, nil
	case !b.IsBucket():
		return backup.Dir(b.URL), nil
	case !strings.HasPrefix(b.URL, "http"):
		return nil, errors.New("backup.url: must be the path of a directory, or https://HOST/BUCKET/PREFIX")
	case b.CredentialsFile == "":
		return nil, errors.New("backup.url: a bucket needs backup.credentials_file; the node uses no variables of AWS and no role of the machine")
	}
	return newBucket("backup", c.Backup.S3, c.Node.DataDir, dial, nil)
}

// openBackup prepares the continuous backup.
func (a *App) openBackup(o *Options) error {
	target, err := BackupTarget(a.cfg, a.dial)
	if err != nil {
		return err
	}
	a.backup = &backup.Writer{
		Target: target, Retention: a.cfg.Backup.Retention, Node: a.node, Store: a.store, FS: cmp.Or(o.FS, vfs.Default),
		Log: a.proposer(), Files: a.archive(), Version: a.version, Logger: a.log.With("component", "backup"), OnBase: a.alerts.RecordBackup,
		Interval: a.cfg.Backup.Interval,
	}
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "madang_backup_lag_seconds", Help: "Age of the oldest change that the continuous backup may lack; 0 on a follower, and without backup.url.",
	}, func() float64 {
		lag, _ := a.backup.Lag()
		return lag.Seconds()
	}))
	return nil
}

func (a *App) keepBackup() {
	if a.backup.Target == nil {
		return
	}
	if bucket, ok := backup.Unwrap(a.backup.Target).(*s3.Bucket); ok {
		defer bucket.Close()
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-a.ready:
			a.backup.Run(a.ctx)
		case <-a.ctx.Done():
		}
	}()
	<-a.ctx.Done()
	select {
	case <-done:
	case <-time.After(backupStopTimeout):
		a.log.Warn("backup.url hangs, so the node stops without its last upload")
	}
}

func (a *App) reloadBackup() error {
	if bucket, ok := backup.Unwrap(a.backup.Target).(*s3.Bucket); ok {
		return bucket.Reload()
	}
	return nil
}
