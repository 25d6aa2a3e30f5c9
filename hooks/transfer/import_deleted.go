package transfer

import (
	"bytes"
	"context"
	"time"

	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The export of a room can be older than the deletion of a user. The import then repeats that deletion before it adds
// the members and opens the room.

const deletionPoll = 100 * time.Millisecond

// namingFields has the beginning and the end of each field of an export that can name users.
var namingFields = [][2]string{{`"user":"`, `"`}, {`"owner":"`, `"`}, {`"mentions":["`, `"]`}}

// noteUsers collects the names in a line. A name too many only repeats a deletion that finds nothing.
func (i *importer) noteUsers(line []byte) {
	for _, field := range namingFields {
		for _, rest := range bytes.Split(line, []byte(field[0]))[1:] {
			users, _, _ := bytes.Cut(rest, []byte(field[1]))
			for user := range bytes.SplitSeq(users, []byte(`","`)) {
				if len(i.named) < maxImportedMembers && topic.ValidUser(string(user)) {
					i.named[string(user)] = true
				}
			}
		}
	}
}

// dropDeletedMember removes the membership of a deleted user from a line. A mute or ban stays, as in a deletion.
func (i *importer) dropDeletedMember(l *command.ImportLine) error {
	m := l.Member
	if m == nil {
		return nil
	}
	u, err := i.service.cfg.Store.User(i.cmd.Room.NS, m.User)
	if err != nil {
		return i.service.calls.StoreError(err)
	}
	if u == nil || u.Deleted == "" {
		return nil
	}
	m.Member.Role, m.Member.Cleared = "", 0
	if !m.Member.Known() { // the log counts the lines, and ignores the mark of a user who is no member
		l.Member, l.Mark = nil, &command.ImportMark{User: m.User}
	}
	return nil
}

// repeatDeletions removes the deleted users from the lines that are imported so far.
func (i *importer) repeatDeletions(ctx context.Context) error {
	for user := range i.named {
		k := storage.UserKey{NS: i.cmd.Room.NS, User: user}
		mode, err := i.awaitDeletion(ctx, k) // a running deletion may have passed this room
		if err == nil && mode != "" {
			err = i.repeatDeletion(ctx, k, mode)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (i *importer) repeatDeletion(ctx context.Context, k storage.UserKey, mode command.DeleteMode) error {
	if i.service.calls.Level() < 3 { // Apply repeats no deletion
		return nil
	}
	if err := i.flush(ctx); err != nil {
		return err
	}
	// A repeat ignores the condition. It protects a new user who has got the name meanwhile.
	never := &command.Condition{Match: []string{"deleted"}}
	if _, err := i.service.calls.Write(ctx, &command.DeleteUser{Key: k, By: i.cmd.By, Mode: mode, If: never}); err != nil {
		return err
	}
	if err := i.service.cfg.Barrier(ctx); err != nil {
		return err
	}
	_, err := i.awaitDeletion(ctx, k)
	return err
}

// awaitDeletion returns how a user was deleted, or "". It waits while the leader works on that deletion.
func (i *importer) awaitDeletion(ctx context.Context, k storage.UserKey) (command.DeleteMode, error) {
	for {
		switch u, err := i.service.cfg.Store.User(k.NS, k.User); {
		case err != nil:
			return "", i.service.calls.StoreError(err)
		case u == nil:
			return "", nil
		case u.Deletion == nil:
			return u.Deleted, nil
		}
		if !clock.Sleep(ctx, deletionPoll) {
			return "", problem.New(problem.NoQuorum, "The deletion of %s has not finished; send the file again.", k.User)
		}
	}
}
