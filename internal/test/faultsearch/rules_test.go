package faultsearch

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// Whole nodes run with edit_window and with a suspended tenant. Each node proposes what these rules forbid, without the
// checks that it would make itself, as a node does that lags.

var (
	byAdmin    = command.Actor{User: "root", Admin: true}
	byOwner    = command.Actor{User: "owner"}
	keptRoom   = command.RoomKey{NS: "kept", Room: "r"}
	pausedRoom = command.RoomKey{NS: "paused", Room: "r"}
)

func messageTo(room command.RoomKey) command.Command {
	return &command.Append{
		Room: room, From: byOwner, Type: "text", Tail: []byte(`,"data":"x"`), AutoCreate: command.Public,
	}
}

func (n *wholeNode) propose(cmd command.Command) (command.Result, error) {
	ctx, cancel := context.WithTimeout(n.p.ctx, callTime)
	defer cancel()
	return command.Wait(ctx, command.NodeLog{Node: n.raft(), Level: n.Store().Level}, cmd)
}

func (w *world) beginRules() error {
	n, ok := w.leaderOr(w.hosts[0]).node().(*wholeNode)
	if !ok {
		return errors.New("no node runs")
	}
	for _, cmd := range []command.Command{
		&command.SetRules{NS: keptRoom.NS, By: byAdmin, EditWindow: new(int64(1))},
		&command.RoomCreate{Room: keptRoom, By: byOwner, Kind: command.Public},
		messageTo(keptRoom),
		&command.PutNamespace{NS: pausedRoom.NS, IsSuspended: new(true)},
	} {
		if r, err := n.propose(cmd); err != nil {
			return err
		} else if r.Outcome != command.Done && r.Outcome != command.Conflict {
			return errors.New(r.Text())
		}
	}
	clock.Sleep(w.ctx, 2*time.Second)
	w.hasRules.Store(true)
	return nil
}

// checkRules checks that Apply refuses each forbidden command, if it gets there.
func (n *wholeNode) checkRules() {
	owner := command.UserKey{NS: keptRoom.NS, User: byOwner.User}
	for cmd, want := range map[command.Command]command.Outcome{
		&command.RoomDelete{Room: keptRoom, By: byOwner}:                  command.Forbidden,
		&command.DeleteUser{Key: owner, By: byOwner, Mode: command.Erase}: command.Forbidden,
		messageTo(pausedRoom): command.Paused,
	} {
		if r, err := n.propose(cmd); err == nil && r.Outcome != want && !n.p.hasEnded() {
			n.p.w.violatef("%T at %s gives %+v", cmd, n.p, r)
		}
	}
}
