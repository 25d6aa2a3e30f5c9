package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Broadcast parses a message to all users of the caller's namespace and commits it to the log of broadcasts. It ignores
// in.Room.
func (c *Calls) Broadcast(ctx context.Context, id auth.Identity, in PostInput) (Posted, error) {
	if err := mayBroadcast(id); err != nil {
		return Posted{}, err
	}
	if p := c.CheckSize(len(in.Body)); p != nil {
		return Posted{}, p
	}
	opt := c.withFiles(envelope.Options{Use: envelope.Broadcast})
	m, p := envelope.ParseHTTP(opt, in.ContentType, in.Type, in.CID, in.IdempotencyKey, in.Body)
	if p != nil {
		return Posted{}, p
	}
	cmd := broadcastOf(id, &m)
	return c.post(ctx, cmd)
}

// broadcastJSON is Broadcast for a message that is a JSON object.
func (c *Calls) broadcastJSON(ctx context.Context, id auth.Identity, message json.RawMessage) (Posted, error) {
	return c.Broadcast(ctx, id, PostInput{ContentType: "application/json", Body: message})
}

// BroadcastsInput are the params of broadcast.list.
type BroadcastsInput struct {
	Before *uint64 `json:"before,omitempty" doc:"entries before this seq"`
	After  *uint64 `json:"after,omitempty" doc:"entries after this seq"`
	Limit  int     `json:"limit,omitempty" minimum:"0" doc:"entries per page, 50 by default, at most 1000"`

	rpc.PageSize
}

// Broadcasts returns a page of the namespace's broadcasts.
func (c *Calls) Broadcasts(ctx context.Context, id auth.Identity, in BroadcastsInput) (Page, error) {
	return c.History(ctx, id, HistoryInput{
		Room: command.BroadcastLog(id.Namespace).Room, Before: in.Before, After: in.After, Limit: in.Limit, PageSize: in.PageSize,
	})
}

// DraftBroadcast returns the command of an MQTT payload, like Draft for a room.
func (c *Calls) DraftBroadcast(id auth.Identity, typ string, payload []byte, opt envelope.Options) (*command.Append, error) {
	if err := mayBroadcast(id); err != nil {
		return nil, err
	}
	if p := c.CheckSize(len(payload)); p != nil {
		return nil, p
	}
	opt.Use = envelope.Broadcast
	m, p := envelope.Parse(typ, payload, c.withFiles(opt))
	if p != nil {
		return nil, p
	}
	return broadcastOf(id, &m), nil
}

func broadcastOf(id auth.Identity, m *envelope.Message) *command.Append {
	cmd := draftOf(id, command.BroadcastLog(id.Namespace), m)
	cmd.AutoCreate = command.Broadcast
	return cmd
}

func mayBroadcast(id auth.Identity) error {
	if err := guest.Refuse(id, "broadcast"); err != nil {
		return err
	}
	switch {
	case id.Admin:
	case !id.Service:
		return problem.New(problem.Forbidden, "Only admins and service keys of the namespace may broadcast; write to a room.")
	case !id.May(auth.ScopeBroadcast):
		return problem.New(problem.Forbidden, "To broadcast a service key needs the scope %s; this one has %s.", auth.ScopeBroadcast, id.Scopes)
	}
	return nil
}

// readLog returns a room that the caller may read, or one of two built-in logs. These are the caller's inbox
// (inbox~{user}) and the broadcasts of the namespace (broadcast~), which exist even before their first entry. Inboxes
// of other users are not_found.
func (c *Calls) readLog(id auth.Identity, name string) (*storage.Room, error) {
	k := storage.RoomKey{NS: id.Namespace, Room: name}
	if k.IsRoom() {
		room, _, err := c.Readable(id, name)
		return room, err
	}
	if r, err := c.Access().Read(id, k); err != nil {
		return nil, c.StoreError(err)
	} else if r.Verdict != access.Allowed {
		return nil, problem.New(problem.NotFound, "There is no room %.40q.", name)
	}
	room, err := c.cfg.Store.Room(k)
	if err != nil {
		return nil, c.StoreError(err)
	}
	if room == nil {
		room = &storage.Room{Key: k, Head: storage.Head{First: 1}}
	}
	return room, nil
}
