// Package alert finds the faults of a node and its cluster, and reports them by mail and webhook. It needs neither a
// leader nor a majority.
//
// Every 5 s a Monitor turns the Facts of its node into faults (faults.go). A fault that has lasted long enough is an open
// alert. Nodes exchange their faults in a Report, which travels in the roster (peers.go). For each channel a record says
// what the receivers know. A notice is due when an alert and its record disagree (records.go). It waits in a queue until
// its channel accepts it (queue.go). Only then does the record change, so another node can take over.
package alert

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// Names of the alerts.
const (
	NoLeader            = "no_leader"
	NodeDown            = "node_down"
	BackupOld           = "backup_old"
	BackupLags          = "backup_lags"
	DiskLow             = "disk_low"
	DiskSlow            = "disk_slow"
	DiskStalled         = "disk_stalled"
	MemoryLow           = "memory_low"
	NodeLags            = "node_lags"
	WebhookFailing      = "webhook_failing"
	PushFailing         = "push_failing"
	SSOFailing          = "sso_failing"
	PasswordsSuspended  = "passwords_suspended"
	RetentionWaiting    = "retention_waiting"
	CertificateExpiring = "certificate_expiring"
	ClockSuspect        = "clock_suspect"
	ClientsRefused      = "clients_refused"
	Overloaded          = "overloaded"
	LimitReached        = "limit_reached"
	JWKSOld             = "jwks_old"
	OtherCluster        = "other_cluster"
	LogFailing          = "log_failing"
	ReloadFailed        = "reload_failed"
	Error               = "error"
	NodeFailed          = "node_failed"
	NodeRestarted       = "node_restarted"
)

const (
	evaluateEvery = 5 * time.Second
	heardWithin   = 4 * time.Second  // a node sends its report every second
	faultGrace    = 30 * time.Second // how long a short fault may last without an alert
	restartGrace  = 5 * time.Minute  // the same after a clean stop, and at the start
	endAfter      = 10 * time.Second // how long a fault must be gone before its end is sent
	handOverAfter = 30 * time.Second // for each node that should have sent a notice before this one
	repeatAfter   = 4 * time.Hour
	summaryEvery  = 15 * time.Minute // of errors
	stableAfter   = 15 * time.Minute // a node that runs for this long is in no restart loop
	serviceGrace  = time.Minute      // of a webhook, a push provider or an OpenID provider
	maxBackupLag  = time.Minute
	jwksAge       = time.Hour // a node fetches the key set every 5 minutes
)

// Alert is an open alert. Its text names no user and no room.
type Alert struct {
	Name  string `json:"name"`
	Node  string `json:"node,omitempty"` // the node that has the fault; "" = the whole cluster
	Since int64  `json:"since"`          // start of the fault, in milliseconds since the epoch
	Text  string `json:"text"`
}

// Remedy returns the command that ends the fault or shows its cause.
func (a Alert) Remedy() string { return strings.ReplaceAll(rules[a.Name].remedy, "NODE", a.Node) }

// subject identifies an alert.
type subject struct{ name, node string }

// subject returns the identity of the alert. A failure and the restart after it are one, so that a restart loop sends one notice.
func (a Alert) subject() subject {
	if a.Name == NodeFailed {
		return subject{NodeRestarted, a.Node}
	}
	return subject{a.Name, a.Node}
}

type rule struct {
	isShared bool // several nodes can see the fault, and one of them sends it
	remedy   string
}

const readLog = "journalctl -u madang -n 200"

var rules = map[string]rule{
	NoLeader:            {isShared: true, remedy: "systemctl start madang"},
	NodeDown:            {isShared: true, remedy: "systemctl start madang"},
	BackupOld:           {isShared: true, remedy: "madang backup madang.backup"},
	WebhookFailing:      {isShared: true, remedy: "systemctl reload madang"},
	PushFailing:         {isShared: true, remedy: readLog},
	SSOFailing:          {isShared: true, remedy: readLog},
	PasswordsSuspended:  {isShared: true, remedy: "madang config --check --config /etc/madang/madang.yaml"},
	RetentionWaiting:    {isShared: true, remedy: "madang retention show"},
	BackupLags:          {remedy: readLog},
	DiskLow:             {remedy: "df -h"},
	DiskSlow:            {remedy: "madang cluster drain NODE"},
	DiskStalled:         {remedy: "journalctl -k -n 200"},
	MemoryLow:           {remedy: readLog},
	NodeLags:            {remedy: "madang cluster drain NODE"},
	CertificateExpiring: {remedy: readLog},
	ClockSuspect:        {remedy: "timedatectl"},
	ClientsRefused:      {remedy: "madang cluster status"},
	Overloaded:          {remedy: "madang cluster status"},
	LimitReached:        {remedy: readLog},
	JWKSOld:             {remedy: readLog},
	OtherCluster:        {remedy: readLog},
	LogFailing:          {remedy: "systemctl start systemd-journald"},
	ReloadFailed:        {remedy: "madang config --check --config /etc/madang/madang.yaml"},
	Error:               {remedy: readLog},
	NodeFailed:          {remedy: readLog},
	NodeRestarted:       {remedy: readLog},
}

// Names returns the names of all alerts, sorted.
func Names() []string { return slices.Sorted(maps.Keys(rules)) }
