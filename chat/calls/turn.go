package calls

import (
	"context"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Writers is the gate at which the messages of MQTT and HTTP clients wait while the log is full.
type Writers = turns.Gate[storage.UserKey]

// stalledAfter is the time without any turn after which the log counts as stuck and not as overloaded.
const stalledAfter = 5 * time.Second

// awaitTurn lets a message wait at Config.Writers, for at most Limits.AckWait. It returns false if no turn came. Other
// commands pass, so that bans, logouts and room.put work in an overload. If the log is stuck, messages pass too, and
// get the error that names that cause. The caller calls end when it has proposed the command.
func (c *Calls) awaitTurn(ctx context.Context, cmd command.Command) (end func(), mayPass bool) {
	gate := c.cfg.Writers
	if gate == nil || gate.IsOpen() {
		return func() {}, true
	}
	var writer storage.UserKey // All plain publishes over HTTP share one turn.
	switch cmd := cmd.(type) {
	case *command.Append:
		writer = storage.UserKey{NS: cmd.Room.NS, User: cmd.From.User}
	case *command.SetState:
		writer = storage.UserKey{NS: cmd.Room.NS, User: cmd.From.User}
	case *command.PlainPublish:
	default:
		return func() {}, true
	}
	began, isStalled := clock.Now(), false
	mayWait := func() bool {
		isStalled = gate.Stalled() >= stalledAfter
		return !isStalled && clock.Since(began) < c.AckWait()
	}
	hasTurn := mayWait() && gate.Await(ctx, turns.Wait[storage.UserKey]{
		Owner: writer, Items: 1, Continue: mayWait, Interval: time.Second,
	})
	if hasTurn {
		return func() { gate.Added(1) }, true
	}
	return func() {}, isStalled
}
