package alert

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Facts is the state of a node from which its faults follow. A node reads it from memory.
type Facts struct {
	Members            []string  // names of the nodes of the cluster
	LeaderLost         time.Time // zero = a leader is known
	IsStarting         bool      // the node has not been ready since startup
	Applied            uint64    // index of the newest applied raft entry
	OthersApplied      uint64    // the highest such index of the other nodes
	ForeignSeeds       []string  // These nodes of cluster.join belong to another cluster.
	Behind             error     // It says why the node makes no progress.
	DataDir            string
	IsDiskLow          bool
	IsDiskSlow         bool
	IsDiskStalled      bool
	IsMemoryLow        bool
	FailingWebhooks    map[string]string // last error by name; only the leader has any
	FailingPushes      map[string]string // the same for push providers
	SSOFailure         string            // last error of a refresh at the OpenID provider; only the leader has one
	SuspendedPasswords int64             // accounts that cannot log in until they are linked to single sign-on
	RetentionLoss      string            // what the waiting rules of retention will delete; only the leader knows it
	Certificates       []string          // one sentence for each certificate that has expired or expires soon
	HasKeySet          bool              // auth.jwt.jwks_url is set
	KeysFetched        time.Time         // zero = never
	ClockFault         string            // It says why an operator should check the clocks.
	ReloadError        error
	LogError           error         // why the log takes no lines
	BackupLag          time.Duration // of the continuous backup; a follower has one only if the leader writes none
	IsBackupRefused    bool          // BackupError says what the operator must do
	BackupError        error         // its cause
	HasData            bool          // the cluster has something to lose; only needed before the first backup
	Refused            Refusals
	WritersWaited      time.Duration // total time during which messages have waited for space in the log
	LimitsReached      []string      // keys of the limits that have held back ordinary users within RefusalMemory
	Panics             uint64        // recovered since the process started
}

// takesWrites reports whether the node knows a leader and makes progress.
func (f Facts) takesWrites() bool { return f.LeaderLost.IsZero() && f.Behind == nil }

// fault is a condition that holds now.
type fault struct {
	name, node string
	text       string
	detail     string        // for notices only, since it may name users and rooms
	since      time.Time     // zero = since the first evaluation that found it
	grace      time.Duration // after which it becomes an alert
	isMuted    bool          // it is listed, but no notice is due now
	isOpen     bool
}

func (f *fault) alert() Alert {
	return Alert{Name: f.name, Node: f.node, Since: f.since.UnixMilli(), Text: f.text}
}

// findFaultsLocked replaces the faults by those of the facts.
func (m *Monitor) findFaultsLocked(facts *Facts, now time.Time) {
	if f := m.faults[subject{name: NoLeader}]; f != nil && f.isOpen {
		m.leaderlessAt = now
	}
	found := slices.Concat(m.memberFaultsLocked(facts, now), m.serviceFaultsLocked(facts, now), m.ownFaultsLocked(facts, now))
	faults := map[subject]*fault{}
	for _, f := range found {
		s := subject{f.name, f.node}
		old := m.faults[s]
		switch {
		case old != nil && (old.isOpen || f.since.IsZero()):
			f.since, f.isOpen = old.since, old.isOpen
		case f.since.IsZero():
			f.since = now
		}
		f.isOpen = f.isOpen || now.Sub(f.since) >= f.grace
		if seen, ok := m.openElsewhereLocked(s, now); ok && !f.isOpen { // that node has watched the fault for longer
			f.since, f.isOpen = time.UnixMilli(seen.Since), true
		}
		faults[s] = f
	}
	m.faults = faults
}

// memberFaultsLocked returns no_leader and node_down.
func (m *Monitor) memberFaultsLocked(facts *Facts, now time.Time) (faults []*fault) {
	isLeaderless := !facts.LeaderLost.IsZero()
	var silent []string
	for _, name := range facts.Members {
		p := m.peers[name]
		if name == m.cfg.Node || p.isHeard(now) {
			continue
		}
		silent = append(silent, name)
		f := &fault{
			name: NodeDown, node: name, grace: restartGrace,
			text: fmt.Sprintf("Node %s does not answer. Start it, or remove it with `madang cluster remove %[1]s`.", name),
			// no_leader names the silent nodes. When a leader is back, they get time to return too.
			isMuted: isLeaderless || now.Sub(m.leaderlessAt) < faultGrace,
		}
		if p != nil {
			f.since = p.heardAt
			if p.report != nil && !p.report.IsStopping {
				f.grace = faultGrace
			}
		}
		faults = append(faults, f)
	}
	if !isLeaderless {
		return faults
	}
	f := &fault{name: NoLeader, since: facts.LeaderLost, grace: faultGrace, text: "The cluster has no leader, so all writes fail."}
	if facts.IsStarting {
		f.grace = restartGrace
	}
	if len(silent) > 0 {
		f.text += fmt.Sprintf(" Start the nodes that %s does not hear, or repair the network: %s.", m.cfg.Node, strings.Join(silent, ", "))
	}
	return append(faults, f)
}

// serviceFaultsLocked returns the faults of the cluster's services, such as backup_old and webhook_failing.
func (m *Monitor) serviceFaultsLocked(facts *Facts, now time.Time) (faults []*fault) {
	age := m.channels.settings.BackupAge
	last, needsBackup := cmp.Or(m.state.LastBackup, m.state.FirstStart), m.state.LastBackup != 0 || facts.HasData
	if needsBackup && age > 0 && now.Sub(time.UnixMilli(last)) > age {
		text := "The cluster has data, and no backup. Set backup.url, or schedule `madang backup`."
		if m.state.LastBackup != 0 {
			text = fmt.Sprintf("The newest backup is from %s, which is older than alerts.backup_age.", formatTime(last))
		}
		faults = append(faults, &fault{name: BackupOld, text: text, grace: faultGrace}) // a node that starts learns of newer ones meanwhile
	}
	if names := slices.Sorted(maps.Keys(facts.FailingWebhooks)); len(names) > 0 {
		faults = append(faults, &fault{
			name: WebhookFailing, grace: serviceGrace, detail: names[0] + ": " + facts.FailingWebhooks[names[0]],
			text: fmt.Sprintf("These webhooks accept no events: %s. Repair the receiver; a reload on the leader tries again at once.", strings.Join(names, ", ")),
		})
	}
	if names := slices.Sorted(maps.Keys(facts.FailingPushes)); len(names) > 0 {
		faults = append(faults, &fault{
			name: PushFailing, grace: serviceGrace, detail: names[0] + ": " + facts.FailingPushes[names[0]],
			text: fmt.Sprintf("These push providers accept no pushes: %s. Check their keys and the network, and test them with push.send.", strings.Join(names, ", ")),
		})
	}
	if facts.RetentionLoss != "" {
		faults = append(faults, &fault{
			name: RetentionWaiting,
			text: "A stricter retention will delete " + facts.RetentionLoss + ". Withdraw it if that is a mistake.",
		})
	}
	if n := facts.SuspendedPasswords; n > 0 {
		faults = append(faults, &fault{
			name: PasswordsSuspended,
			text: fmt.Sprintf("%d accounts have only a password, which auth.oidc.password_form suspends. Send each user a "+
				"password link, disable the account, or add it to auth.oidc.password_users.", n),
		})
	}
	if facts.SSOFailure != "" {
		faults = append(faults, &fault{
			name: SSOFailing, grace: serviceGrace, detail: facts.SSOFailure,
			text: "The provider of single sign-on neither confirms nor refuses some users, whose logins are suspended " +
				"after 24 hours. Check auth.oidc and the provider; if a user has left, disable them in the console.",
		})
	}
	return faults
}

// ownFaultsLocked returns the faults that only this node sees.
func (m *Monitor) ownFaultsLocked(facts *Facts, now time.Time) (faults []*fault) {
	add := func(name, format string, args ...any) *fault {
		f := &fault{name: name, node: m.cfg.Node, text: fmt.Sprintf(format, args...)}
		faults = append(faults, f)
		return f
	}
	if len(facts.ForeignSeeds) > 0 {
		add(OtherCluster, "cluster.join names nodes of another cluster: %s. Each restore begins its own cluster, so "+
			"restore on one node only. Choose the cluster to keep. Stop the other nodes, move their data directories "+
			"away, and start them. If you want both clusters, correct cluster.join.",
			strings.Join(facts.ForeignSeeds, ", "))
	}
	if facts.IsDiskLow {
		add(DiskLow, "The disk of %s has less free space than limits.disk_free. Free some space.", facts.DataDir)
	}
	if facts.IsMemoryLow {
		add(MemoryLow, "The node is short of memory and refuses new MQTT connections. Add memory or a node.")
	}
	if facts.IsDiskStalled {
		add(DiskStalled, "A write to the disk of %s does not end. The node takes no part in the cluster until it does.", facts.DataDir)
	}
	if facts.IsDiskSlow {
		add(DiskSlow, "Most syncs on the disk of %s take over 250 ms, which delays the writes of this node's clients. "+
			"Check whether the volume is throttled, shared or failing.", facts.DataDir).isMuted = facts.IsDiskStalled
	}
	lags, hasOtherAlert := m.trackLagLocked(facts), facts.IsDiskStalled || !facts.LeaderLost.IsZero()
	switch {
	case facts.Behind != nil && !facts.IsStarting:
		f := add(NodeLags, "The node is behind: %v. Check its links to the other nodes in both directions, and their MTU.",
			facts.Behind)
		f.grace, f.isMuted = evaluateEvery, hasOtherAlert
	case lags:
		f := add(NodeLags, "The node is more than 30 s behind the others. Move its clients, and check its CPU, disk and network.")
		f.grace, f.isMuted = faultGrace, hasOtherAlert
	}
	if facts.IsBackupRefused {
		add(BackupLags, "The leader writes no continuous backup: %v.", facts.BackupError)
	} else if facts.BackupLag > maxBackupLag {
		add(BackupLags, "The continuous backup is more than a minute behind. Check that backup.url can be reached and has space.").detail = fmt.Sprint(facts.BackupError)
	}
	if len(facts.Certificates) > 0 {
		add(CertificateExpiring, "%s", strings.Join(facts.Certificates, " "))
	}
	if facts.ClockFault != "" {
		add(ClockSuspect, "%s", facts.ClockFault)
	}
	if text := m.refusals.update(facts.Refused, now); text != "" {
		add(ClientsRefused, "%s", text).isMuted = !facts.takesWrites() // Another alert names that cause.
	}
	if m.overload.update(facts.WritersWaited, facts.takesWrites() && !facts.IsDiskStalled, now) {
		add(Overloaded, "The node is overloaded: messages arrive faster than the cluster commits them. The users who "+
			"send most wait, and no message is lost. Add processors, check the disks, or lower limits.messages_per_second.")
	}
	if len(facts.LimitsReached) > 0 {
		add(LimitReached, "These limits reject or delay users: %s. Raise them and reload, or add a node "+
			"for a limit without a configuration key. "+
			"If the log shows the address of your proxy, add it to trusted_proxies instead.",
			strings.Join(facts.LimitsReached, ", "))
	}
	if facts.HasKeySet && now.Sub(facts.KeysFetched) > jwksAge {
		add(JWKSOld, "The node cannot fetch auth.jwt.jwks_url. Tokens of new keys fail, and those of withdrawn keys work.").grace = faultGrace
	}
	if err := facts.LogError; err != nil {
		f := add(LogFailing, "The node cannot write its log: %v. It keeps serving, but lines are lost or delayed. "+
			"Start the program that reads the log. If that program read a pipe, restart the node too.", err)
		f.grace = evaluateEvery
	}
	if err := facts.ReloadError; err != nil {
		add(ReloadFailed, "The last reload failed, so old settings are in use. Correct the files, and reload again.").detail = err.Error()
	}
	if s := m.summary; s != nil && now.Sub(m.summaryAt) < summaryEvery {
		add(Error, "%s", s.text).isMuted = true // summarizeErrorsLocked queues its notices
	}
	if m.state.Crashes > 0 {
		f := add(NodeRestarted, "The node has started again after a crash, a kill or an error. Its log has the cause.")
		// After one crash the node first learns whether another node has reported the outage.
		isWaiting := len(facts.Members) > 1 && now.Sub(m.startedAt) < faultGrace
		f.since, f.isMuted = m.startedAt, m.state.Crashes == 1 && (isWaiting || m.isOutageReported)
	}
	return faults
}

// trackLagLocked records how far the other nodes are. It reports whether this node is behind their position of 30 s ago.
func (m *Monitor) trackLagLocked(facts *Facts) bool {
	if m.positions = append(m.positions, facts.OthersApplied); len(m.positions) > int(faultGrace/evaluateEvery)+1 {
		m.positions = slices.Delete(m.positions, 0, 1)
	}
	return facts.Applied < m.positions[0]
}
