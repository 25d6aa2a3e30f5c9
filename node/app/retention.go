package app

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/retention"
	"github.com/madang-chat/madang/storage/command"
)

// The leader deletes for the whole cluster, so it applies the mildest value of each such setting among the voters.
// The log stores the settings under these names, and under those of declaredName.
const (
	roomsSetting = "rooms"
	plainSetting = "plain"
)

// declaredName returns the name under which the nodes declare a setting that waits, or with "" the default.
func declaredName(setting string) string {
	return cmp.Or(strings.TrimPrefix(setting, "/"), roomsSetting)
}

func roomsRetention(c *config.Config) command.Retention {
	r := c.Rooms.Retention
	return command.Retention{Age: r.Age, Count: uint64(r.Count), Bytes: uint64(r.Bytes)}
}

// waitingSettings returns the ages of this node's settings whose shorter values wait.
func waitingSettings(c *config.Config) map[string]time.Duration {
	ages := map[string]time.Duration{}
	if c.Backup.URL != "" {
		ages[command.BackupSetting] = c.Backup.Retention
	}
	for _, d := range c.Support {
		ages[command.DeskSetting+d.Namespace] = d.Keep
	}
	return ages
}

func retentionSettings(c *config.Config) []command.RetentionSetting {
	plain := command.Retention{Age: c.Limits.PlainLogAge, Bytes: uint64(c.Limits.PlainLogBytes)}
	all := []command.RetentionSetting{{Name: roomsSetting, Value: roomsRetention(c)}, {Name: plainSetting, Value: plain}}
	for setting, age := range waitingSettings(c) {
		all = append(all, command.RetentionSetting{Name: declaredName(setting), Value: command.Retention{Age: age}})
	}
	return all
}

// declareRetention commits the settings of this node.
func (a *App) declareRetention() {
	for {
		r, err := command.Wait(a.ctx, a.commands(), &command.DeclareRetention{Settings: retentionSettings(a.cfg)})
		if (err == nil && r.Outcome == command.Done) || !clock.Sleep(a.ctx, time.Second) {
			return
		}
	}
}

// ofVoters returns the mildest value of a setting among this node and the other voters; see Store.MildestSetting.
func (a *App) ofVoters(name string) (_ command.Retention, isComplete bool, _ error) {
	var own command.Retention
	for _, s := range retentionSettings(a.cfg) {
		if s.Name == name {
			own = s.Value
		}
	}
	var others []string
	for _, m := range a.node.Members() {
		if m.Voter && m.ID != a.nodeName() {
			others = append(others, m.ID)
		}
	}
	return a.store.MildestSetting(name, own, others)
}

// mildest is ofVoters for the voters that have declared the setting. After a failed read it keeps everything.
func (a *App) mildest(name string) command.Retention {
	r, _, err := a.ofVoters(name)
	if err != nil && a.ctx.Err() == nil {
		a.log.Error("read the retention settings of the voters", "setting", name, "err", err)
	}
	return r
}

// ageInForce returns a function for the age of a setting that waits, such as command.BackupSetting; 0 = for ever.
func (a *App) ageInForce(setting string) func() time.Duration {
	return func() time.Duration {
		rule := a.mildest(declaredName(setting))
		if all := a.store.Retentions(); all.HasRule(setting) {
			rule = rule.Mildest(all.InForce(setting))
		}
		return rule.Age
	}
}

// waitingRetentions describes the waiting rules for the alert, or returns "".
func (a *App) waitingRetentions() string {
	const mostNamed = 5
	losses := a.duties.Losses()
	var parts []string
	for _, l := range losses[:min(len(losses), mostNamed)] {
		where, due := "namespace "+l.NS, time.UnixMilli(l.Due).UTC().Format("2006-01-02 15:04 UTC")
		if l.NS == "" || command.IsSetting(l.NS) {
			where = "the namespaces that follow " + retention.SettingOf(l.NS)
		}
		what := fmt.Sprintf("%d entries of %s", l.Entries, where)
		if l.NS == command.BackupSetting {
			what = "the parts of the backup that are older than backup.retention"
		}
		parts = append(parts, what+" at "+due)
	}
	if len(losses) > mostNamed {
		parts = append(parts, fmt.Sprintf("entries of %d more namespaces", len(losses)-mostNamed))
	}
	return strings.Join(parts, ", ")
}
