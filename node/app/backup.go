package app

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/command"
)

// backupStopTimeout limits the wait for a network file system, whose calls cannot be cancelled.
const backupStopTimeout = 5 * time.Second

// BackupTarget returns the target of backup.url, or nil without one. It makes no request. dial may be nil.
func BackupTarget(c *config.Config, dial outbound.Dial) (backup.Target, error) {
	place, err := backupPlace(c, dial)
	if err != nil || place == nil || !c.Backup.HasKey() {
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
		return &backup.Mount{Dir: backup.Dir(b.URL)}, nil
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
	if a.backupKeys, err = BackupKeys(a.cfg); err != nil {
		return err
	}
	a.backup = &backup.Writer{
		Target: target, Retention: a.cfg.Backup.Retention, Node: a.node, Store: a.store, FS: cmp.Or(o.FS, vfs.Default),
		Log: a.proposer(), Files: a.archive(), Version: a.version, Logger: a.log.With("component", "backup"), OnBase: a.alerts.RecordBackup,
		Interval: a.cfg.Backup.Interval, URL: a.cfg.Backup.URL,
		PruneAge: a.ageInForce(command.BackupSetting),
	}
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "madang_backup_lag_seconds",
		Help: "Age of the oldest change that the continuous backup may lack. " +
			"It is 0 without backup.url, and on a follower while the leader reports its position.",
	}, func() float64 {
		lag, _ := a.backup.Lag()
		return lag.Seconds()
	}))
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "madang_backup_checked_timestamp_seconds",
		Help: "Newest moment of the continuous backup whose base and log the leader has read back; 0 = none.",
	}, func() float64 {
		state, _ := a.store.BackupState()
		return float64(state.Checked / 1000)
	}))
	a.metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "madang_backup_verified_timestamp_seconds",
		Help: "Newest moment of the continuous backup that madang verify has restored, while it is kept intact; 0 = none.",
	}, func() float64 {
		state, _ := a.store.BackupState()
		return float64(state.Verified / 1000)
	}))
	return nil
}

// mayAwaitRestore reports whether backup.url may belong to another cluster, as after the loss of all disks. The leader
// commits the backup's id once it has found no other cluster there. So followers know it too, and need no request.
func (a *App) mayAwaitRestore() bool {
	if a.cfg.Backup.URL == "" {
		return false
	}
	id, err := a.store.Secret(backup.ClusterIDName)
	return err != nil || id == nil
}

// backupStatus returns the committed state of the continuous backup, or nil if the cluster has none or has ended it.
func (a *App) backupStatus() *api.BackupStatus {
	state, err := a.store.BackupState()
	hasEnded := a.cfg.Backup.URL == "" && a.node.LogTime()-state.At > a.cfg.Backup.Retention.Milliseconds()
	switch {
	case err != nil || state.At == 0 || hasEnded:
		return nil
	case state.Place == "":
		return &api.BackupStatus{}
	}
	return &api.BackupStatus{CompleteUntil: state.Position, CheckedUntil: state.Checked, VerifiedMoment: state.Verified}
}

func (a *App) keepBackup() {
	if bucket := backupBucket(a.backup.Target); bucket != nil {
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
	if bucket := backupBucket(a.backup.Target); bucket != nil {
		return bucket.Reload()
	}
	return nil
}
