package webhook

import (
	"math"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/storage/command"
)

// programName is the name under which the log stores the position of Config.Program. No webhook can have it.
const programName = "~go"

// programHook returns the settings for the event hook of a Go program.
func programHook(to hooks.EventHook) Hook {
	return Hook{
		Name: programName, to: to, Concurrency: 1, isStrict: true,
		Retries: []time.Duration{time.Second, 2 * time.Second, 5 * time.Second, 15 * time.Second, time.Minute},
	}
}

// StartCommands returns the commands that a node must commit before it accepts clients. They turn the feed on for
// Config.Program, which would otherwise miss the first messages.
func (h *Hooks) StartCommands() []command.Command {
	if h.cfg.Program == nil {
		return nil
	}
	const keepOthers = math.MaxInt64 / 2 // only the leader's list removes webhooks
	return []command.Command{&command.FeedHooks{Names: []string{programName}, Keep: keepOthers}}
}
