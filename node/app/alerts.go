package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/panics"
	"github.com/madang-chat/madang/node/alert"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	alertsFile = "alerts.json"
	// announceTime is how long a node that stops waits for the other nodes to learn of it.
	announceTime = 250 * time.Millisecond
)

// openAlerts reads the state of the alerts. It runs before the store opens, so that a failed start can be reported.
func (a *App) openAlerts(fs vfs.FS, dir string) error {
	channels, err := alertChannels(a.cfg, a.dial)
	if err != nil {
		return err
	}
	a.checkClusterCertificate = transport.ValidityCheck(a.cfg.Cluster.CertFile)
	a.alerts = alert.New(alert.Config{
		Node: a.nodeName(), Channels: channels, Facts: a.alertFacts,
		File:   vfsdisk.SmallFile{FS: fs, Path: fs.PathJoin(dir, alertsFile)},
		Errors: &a.errorLog, Logger: a.log.With("component", "alerts"),
	})
	a.onStop("alerts", func(context.Context) error { a.alerts.Close(); return nil })
	a.metrics.MustRegister(alertMetrics{a.alerts})
	return nil
}

// alertChannels returns the receivers of a configuration. The host under which clients reach the node names the cluster.
func alertChannels(c *config.Config, dial outbound.Dial) (*alert.Channels, error) {
	s := alert.Settings{Alerts: c.Alerts, Dial: dial}
	s.Mail, s.MailSection = c.AlertMail()
	address := cmp.Or(c.Listeners.Advertise.Web, c.Listeners.Advertise.MQTTS, c.Listeners.Advertise.MQTT)
	if !strings.Contains(address, "://") {
		address = "//" + address
	}
	if u, err := url.Parse(address); err == nil {
		s.Cluster = u.Hostname()
	}
	return alert.NewChannels(s)
}

func (a *App) reloadAlerts(c *config.Config) error {
	channels, err := alertChannels(c, a.dial)
	if err == nil {
		a.alerts.SetChannels(channels)
	}
	return err
}

// alertFacts returns the state of the node for its alerts.
func (a *App) alertFacts() alert.Facts {
	f := alert.Facts{
		IsStarting: a.notStarted() != nil, DataDir: a.space.dir, IsDiskLow: a.full.Load(), IsDiskStalled: a.node.Stalled() != nil,
		FailingWebhooks: a.webhooks.Failing(), Certificates: a.certificateFaults(), ReloadError: a.reloadError(), Panics: panics.Total(),
	}
	f.FailingPushes = a.pushSender.Failing()
	f.LogError = a.events.OutputFault()
	f.SSOFailure = a.sso.Failing()
	f.SuspendedPasswords = a.usage.suspendedPasswords.Load()
	f.RetentionLoss = a.waitingRetentions()
	f.IsMemoryLow = a.memory.isAlerting.Load()
	f.IsDiskSlow = a.node.IsDiskSlow()
	f.ClockFault = a.node.ClockFault()
	f.Applied, _ = a.store.Applied()
	f.BackupLag, f.BackupError = a.backup.Lag()
	f.HasData = a.usage.counts.Load().hasData()
	f.IsBackupRefused = backup.IsRefusal(f.BackupError)
	f.Refused = alert.Refusals{Busy: a.TurnedAway(), Full: a.refusals.Count(limit.Connections)}
	f.WritersWaited = a.writers.Busy()
	f.LimitsReached = a.refusals.Reached(clock.Now(), alert.RefusalMemory, a.broker.AddConnectedUsers)
	f.ForeignSeeds = a.node.ForeignSeeds()
	f.OthersApplied = a.roster.newestApplied()
	f.KeysFetched, f.HasKeySet = a.auth.KeysFetched()
	f.Behind = a.node.Behind()
	if err := a.behind(); err != nil && len(a.servingOthers()) > 0 && !f.IsStarting {
		f.Behind = err // The cluster has a leader, even if this node knows none.
	} else if lost := a.leaderLost.Load(); lost != nil {
		f.LeaderLost = *lost
	}
	for _, m := range a.node.Members() {
		f.Members = append(f.Members, m.ID)
	}
	return f
}

// certificateFaults returns one sentence for each certificate in use that has expired or expires soon.
func (a *App) certificateFaults() (faults []string) {
	listeners := a.allListeners()
	if a.acme != nil {
		delete(listeners, "web")
		delete(listeners, "mqtts")
		if a.acme.Failure() != nil {
			faults = append(faults, "The order of a certificate for acme.domain has failed. Check its DNS record and the ports 80 and 443; the log has the reason.")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(listeners)) {
		if err := listeners[name].CheckValidity(); err != nil {
			faults = append(faults, fmt.Sprintf("Renew listeners.%s.cert_file; the node loads it within 30 s: %v.", name, err))
		}
	}
	if err := a.checkClusterCertificate(); err != nil {
		faults = append(faults, fmt.Sprintf("Renew cluster.cert_file and run `systemctl restart madang`: %v.", err))
	}
	return faults
}

// announceStop notifies the other nodes of a stop on request. A node that has failed does not, unless it was removed.
func (a *App) announceStop(ctx context.Context) {
	if err := a.dead.Load(); !a.isStarted.Load() || err != nil && !errors.Is(*err, cluster.ErrRemoved) {
		return
	}
	a.alerts.AnnounceStop()
	ctx, cancel := context.WithTimeout(ctx, announceTime)
	defer cancel()
	name, data := a.roster.Own()
	a.node.Peers().Send(rosterKey, name, data)
	a.askStop.AskAll(ctx, struct{}{})
}

// defineStopQuestion defines a question without content. Its answer shows that the entry sent before it has left this node.
func (a *App) defineStopQuestion() (err error) {
	a.askStop, err = peer.Define(a.node.Peers(), "stop", func(context.Context, struct{}) struct{} { return struct{}{} })
	return err
}

// ReportFailure sends the alert node_failed for the error with which the process ends. It takes 5 s at most.
func (a *App) ReportFailure(failure error) {
	if a.alerts != nil && !errors.Is(failure, cluster.ErrRemoved) {
		a.alerts.ReportFailure(failure)
	}
}

// Alerts returns the open alerts of all nodes.
func (a *App) Alerts() api.AlertList {
	open, silent := a.alerts.List()
	list := api.AlertList{Alerts: []api.Alert{}, Silent: append([]string{}, silent...)}
	for _, o := range open {
		list.Alerts = append(list.Alerts, api.Alert{Name: o.Name, Node: o.Node, Since: o.Since, Text: o.Text, Remedy: o.Remedy()})
	}
	return list
}

// TestAlerts sends a test notice by each channel of this node.
func (a *App) TestAlerts(ctx context.Context) (api.AlertTest, error) {
	test := api.AlertTest{Node: a.nodeName()}
	for _, r := range a.alerts.Test(ctx) {
		test.Results = append(test.Results, api.AlertResult(r))
	}
	if len(test.Results) == 0 {
		return test, problem.New(problem.Conflict, "Node %s sends no alerts; set alerts.mail.server or alerts.webhook.url, and reload.", test.Node)
	}
	return test, nil
}

// alertMetrics exports the alerts that this node sees, and the time of the newest backup.
type alertMetrics struct{ monitor *alert.Monitor }

var (
	alertDesc  = prometheus.NewDesc("madang_alert", "1 while this node sees an open alert of this name, else 0.", []string{"name"}, nil)
	backupDesc = prometheus.NewDesc("madang_backup_timestamp_seconds", "Time of the newest backup of any node; 0 = none.", nil, nil)
)

func (alertMetrics) Describe(out chan<- *prometheus.Desc) {
	out <- alertDesc
	out <- backupDesc
}

func (m alertMetrics) Collect(out chan<- prometheus.Metric) {
	report := m.monitor.Report()
	open := map[string]float64{}
	for _, f := range report.Faults {
		if f.IsOpen {
			open[f.Name] = 1
		}
	}
	for _, name := range alert.Names() {
		out <- prometheus.MustNewConstMetric(alertDesc, prometheus.GaugeValue, open[name], name)
	}
	out <- prometheus.MustNewConstMetric(backupDesc, prometheus.GaugeValue, float64(report.LastBackup/1000))
}

// TurnedAway returns how many clients the node has refused because too many were connecting.
func (a *App) TurnedAway() uint64 { return a.refusals.Count(limit.ConnectQueue) }

// Strain returns a count that rises while the node is short of processor time: with each client that it refuses,
// and with each second in which messages wait for the log.
func (a *App) Strain() uint64 { return a.TurnedAway() + uint64(a.writers.Busy()/time.Second) }
