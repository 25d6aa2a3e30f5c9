package app

import (
	"fmt"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/command"
)

// The leader deletes for the whole cluster, so it applies the mildest value of each such setting among the voters.
// The log stores the settings under these names.
const (
	roomsSetting  = "rooms"
	plainSetting  = "plain"
	backupSetting = "backup"
	deskSetting   = "desk/" // followed by the namespace
)

func roomsRetention(c *config.Config) command.Retention {
	r := c.Rooms.Retention
	return command.Retention{Age: r.Age, Count: uint64(r.Count), Bytes: uint64(r.Bytes)}
}

func plainRetention(c *config.Config) command.Retention {
	return command.Retention{Age: c.Limits.PlainLogAge, Bytes: uint64(c.Limits.PlainLogBytes)}
}

func retentionSettings(c *config.Config) []command.RetentionSetting {
	all := []command.RetentionSetting{
		{Name: roomsSetting, Value: roomsRetention(c)}, {Name: plainSetting, Value: plainRetention(c)},
	}
	addAge := func(name string, age time.Duration) {
		all = append(all, command.RetentionSetting{Name: name, Value: command.Retention{Age: age}})
	}
	if c.Backup.URL != "" {
		addAge(backupSetting, c.Backup.Retention)
	}
	for _, d := range c.Support {
		addAge(deskSetting+d.Namespace, d.Keep)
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
func (a *App) ofVoters(name string, own command.Retention) (_ command.Retention, isComplete bool, _ error) {
	var others []string
	for _, m := range a.node.Members() {
		if m.Voter && m.ID != a.nodeName() {
			others = append(others, m.ID)
		}
	}
	return a.store.MildestSetting(name, own, others)
}

// mildest is ofVoters for the voters that have declared the setting. After a failed read it keeps everything.
func (a *App) mildest(name string, own command.Retention) command.Retention {
	r, _, err := a.ofVoters(name, own)
	if err != nil && a.ctx.Err() == nil {
		a.log.Error("read the retention settings of the voters", "setting", name, "err", err)
	}
	return r
}

// mildestAge returns a function for the mildest value of a setting that is only an age; 0 = for ever.
func (a *App) mildestAge(name string, own time.Duration) func() time.Duration {
	return func() time.Duration { return a.mildest(name, command.Retention{Age: own}).Age }
}

// waitingRetentions describes the waiting rules for the alert, or returns "".
func (a *App) waitingRetentions() string {
	const mostNamed = 5
	losses := a.duties.Losses()
	var parts []string
	for _, l := range losses[:min(len(losses), mostNamed)] {
		where, due := "namespace "+l.NS, time.UnixMilli(l.Due).UTC().Format("2006-01-02 15:04 UTC")
		if l.NS == "" {
			where = "the namespaces that follow rooms.retention"
		}
		parts = append(parts, fmt.Sprintf("%d entries of %s at %s", l.Entries, where, due))
	}
	if len(losses) > mostNamed {
		parts = append(parts, fmt.Sprintf("entries of %d more namespaces", len(losses)-mostNamed))
	}
	return strings.Join(parts, ", ")
}
