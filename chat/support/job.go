package support

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	commitWait = 10 * time.Second // for one command
	retryPause = 5 * time.Second  // after a command or a read has failed
)

// Job keeps the tickets of one desk while this node leads. All fields are required.
//
//	changes, deadlines ──> term ──> readConversation ──> plan ──> commands ──> log
//
// The job stores nothing of its own: a new leader compares all conversations with their tickets.
type Job struct {
	Desk   Desk
	Keep   func() time.Duration // time without a message after which a conversation is erased; 0 = never
	Store  *storage.Store
	Log    command.Log
	Leader feed.Leader
	Mailer Mailer
	Logger *slog.Logger
}

// Run does the work whenever this node leads, until ctx ends.
func (j *Job) Run(ctx context.Context) { leading.Run(ctx, j.Leader, j.lead) }

// lead runs terms until ctx ends. A term ends early if the room desk is missing or the store fails.
func (j *Job) lead(ctx context.Context) {
	for ctx.Err() == nil {
		err := j.createDesk(ctx)
		if err == nil {
			err = runTerm(ctx, j)
		}
		if err != nil && ctx.Err() == nil {
			j.Logger.Error("the desk cannot keep its tickets", "desk", j.Desk.Namespace, "err", err)
			clock.Sleep(ctx, retryPause)
		}
	}
}

// createDesk creates the room desk if it is missing, and restores its settings. Its first command also proves that the store of
// a new leader has all earlier commands.
func (j *Job) createDesk(ctx context.Context) error {
	k := deskRoomOf(j.Desk.Namespace)
	if err := j.commit(ctx, &command.RoomCreate{Room: k, By: supportActor, Kind: command.Private}); err != nil && !errors.Is(err, errOutdated) {
		return err
	}
	room, err := j.Store.Room(k)
	switch {
	case err != nil:
		return err
	case room == nil:
		return fmt.Errorf("the room %s was deleted", k.Room)
	}
	if err := checkOwnRoom(room); err != nil || isDeskIntact(room) {
		return err
	}
	return j.commit(ctx, &command.RoomSet{Room: k, By: supportActor, Kind: new(command.Private), Notify: new(command.NotifyMentions)})
}

// checkOwnRoom refuses a room that a user created before the namespace had a desk.
func checkOwnRoom(r *storage.Room) error {
	if r.Owner != access.SupportUser {
		return fmt.Errorf("user %q has created the room %s; delete it, or give the desk another namespace", r.Owner, r.Key.Room)
	}
	return nil
}

// isDeskIntact reports whether the room desk is as the job needs it. An admin may choose another notify.
func isDeskIntact(r *storage.Room) bool {
	return r != nil && r.Owner == access.SupportUser && r.Kind == command.Private && r.Notify != command.NotifyDefault
}

// errOutdated means that a command was refused because the store has changed since its plan.
var errOutdated = errors.New("the state has changed")

// commit proposes a command and waits until it is applied.
func (j *Job) commit(ctx context.Context, cmd command.Command) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, commitWait)
	defer cancel()
	r, err := command.Wait(ctx, j.Log, cmd)
	switch {
	case err != nil:
		return err
	case r.Outcome == command.Done:
		return nil
	case r.Outcome == command.Conflict || r.Outcome == command.Outdated || r.Outcome == command.NotFound:
		return fmt.Errorf("%w: %s", errOutdated, r.Text())
	}
	return fmt.Errorf("%s: %s", r.Outcome, r.Text())
}
