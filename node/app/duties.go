package app

import (
	"maps"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
)

// newDuties gives the leader's periodic work its settings.
func (a *App) newDuties() *leader.Duties {
	d := &leader.Duties{
		Store: a.store, Log: a.commands(), Cluster: a.node, Logger: a.log.With("component", "duties"),
		OfVoters:       func(setting string) (leader.Retention, bool, error) { return a.ofVoters(declaredName(setting)) },
		Settings:       slices.Sorted(maps.Keys(waitingSettings(a.cfg))),
		PlainRetention: func() leader.Retention { return a.mildest(plainSetting) },
		Dedupe:         a.dedupe,
		IsLoginValid:   a.auth.IsLoginValid,
	}
	if a.auth.GuestsAdmitted() { // They read those rooms already.
		d.OldGuests = command.GuestRead
	}
	return d
}
