package webhook

import (
	"context"
	"log/slog"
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

// The hook of a program needs no connections, so nearly every user has a lane of their own. A call that hangs then
// delays only the events of its user.
const (
	programLanes = 1 << 16
	programQueue = 100_000 // events that wait in all lanes
)

// programNotifier returns the notifier for the events about users of a Go program.
func programNotifier(to hooks.UserEventHook, log *slog.Logger, stats *counters) *notifier {
	n := newNotifier(Hook{Name: programName, to: userEventHook{to}, Concurrency: programLanes}, log, stats)
	n.perLane, n.most = notifyQueue, programQueue
	return n
}

// userEventHook makes a hooks.EventHook of a hooks.UserEventHook.
type userEventHook struct{ hooks.UserEventHook }

func (h userEventHook) HandleEvent(ctx context.Context, e Event) error {
	return h.HandleUserEvent(ctx, e)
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
