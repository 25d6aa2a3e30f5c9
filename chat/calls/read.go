package calls

import (
	"bytes"
	"context"
	"strconv"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// ReadInput are the params of Read. A mark without a seq stays unchanged.
type ReadInput struct {
	Room      string `json:"room" doc:"id of the room"`
	Seq       uint64 `json:"seq,omitempty" doc:"all entries up to this seq have been read"`
	Delivered uint64 `json:"delivered,omitempty" doc:"a device has received all entries up to this seq"`
}

// ReadMark is the position up to which a member has read a room.
type ReadMark struct {
	Room      string `json:"room"`
	Seq       uint64 `json:"seq"`
	Delivered uint64 `json:"delivered"`
	Unread    uint64 `json:"unread"` // messages of others after Seq that can still be read
}

// AppendJSON appends the JSON of the mark. A message causes one for each reader, so it needs no reflection.
func (m ReadMark) AppendJSON(b []byte) []byte {
	b = problem.AppendString(append(b, `{"room":`...), m.Room)
	b = strconv.AppendUint(append(b, `,"seq":`...), m.Seq, 10)
	b = strconv.AppendUint(append(b, `,"delivered":`...), m.Delivered, 10)
	return append(strconv.AppendUint(append(b, `,"unread":`...), m.Unread, 10), '}')
}

// readMark returns the mark of a member, or that of the caller's inbox, from this node's store.
func (c *Calls) readMark(k storage.RoomKey, user string) (ReadMark, error) {
	m, unread, err := c.cfg.Store.Unread(k, user)
	if err != nil {
		return ReadMark{}, c.StoreError(err)
	}
	return ReadMark{Room: k.Room, Seq: m.Read, Delivered: m.Delivered, Unread: unread}, nil
}

// Read moves the caller's marks forward. They never move back.
func (c *Calls) Read(ctx context.Context, id auth.Identity, in ReadInput) (ReadMark, error) {
	if k := (storage.RoomKey{NS: id.Namespace, Room: in.Room}); guest.AllowsOwnLogs(id) && k == command.InboxLog(id.Namespace, id.User) {
		return c.InboxRead(ctx, id, InboxReadInput{Seq: in.Seq})
	}
	mark, err := c.MarkOf(id, in)
	if err != nil {
		return ReadMark{}, err
	}
	res, err := c.Write(ctx, &command.Marks{Marks: []command.MarkOf{mark}})
	if err != nil {
		return ReadMark{}, err
	}
	var r *storage.Room
	err = c.Settle(ctx, func() (bool, error) {
		var err error
		if r, err = c.cfg.Store.Room(mark.Room); err != nil || r == nil {
			return true, err
		}
		m, err := c.cfg.Store.Mark(mark.Room, id.User)
		return m.Read >= res.Seq && m.Delivered >= min(in.Delivered, r.Head.Seq), err
	})
	if err != nil {
		return ReadMark{}, c.StoreError(err)
	}
	if r == nil {
		return ReadMark{}, noRoom(in.Room)
	}
	return c.readMark(mark.Room, id.User)
}

// MarkOf makes the checks of a mark that this node can make.
func (c *Calls) MarkOf(id auth.Identity, in ReadInput) (command.MarkOf, error) {
	if err := guest.Refuse(id, "set read marks"); err != nil {
		return command.MarkOf{}, err
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return command.MarkOf{}, err
	}
	if in.Seq == 0 && in.Delivered == 0 {
		return command.MarkOf{}, problem.New(problem.BadPayload, `A read mark must be {"seq":42}, or {"delivered":42}.`)
	}
	r, err := c.cfg.Store.Room(k)
	if err != nil {
		return command.MarkOf{}, c.StoreError(err)
	}
	if r == nil {
		return command.MarkOf{}, noRoom(in.Room)
	}
	m, err := c.cfg.Store.Member(k, id.User)
	if err != nil {
		return command.MarkOf{}, c.StoreError(err)
	}
	if m.Role == "" {
		return command.MarkOf{}, problem.New(problem.NotMember, "Read marks are for members; join the room first.")
	}
	if err := c.refuseBannedMember(id, m); err != nil {
		return command.MarkOf{}, err
	}
	return command.MarkOf{Room: k, User: id.User, Read: in.Seq, Delivered: in.Delivered}, nil
}

// ParseMark parses the payload of a publish to rooms/{room}/read.
func (c *Calls) ParseMark(id auth.Identity, room string, payload []byte) (command.MarkOf, error) {
	if err := guest.Refuse(id, "set read marks"); err != nil {
		return command.MarkOf{}, err
	}
	if in, ok := parseUsualMark(payload); ok {
		in.Room = room
		return c.MarkOf(id, in)
	}
	var in struct {
		Seq       uint64 `json:"seq"`
		Delivered uint64 `json:"delivered"`
	}
	err := rpc.StrictJSON(textfile.UTF8(payload), &in)
	if err != nil {
		return command.MarkOf{}, problem.New(problem.BadPayload,
			`A read mark must be {"seq":42}, or {"delivered":42}; %s.`, rpc.JSONFault(err))
	}
	return c.MarkOf(id, ReadInput{Room: room, Seq: in.Seq, Delivered: in.Delivered})
}

// parseUsualMark parses a mark as libraries write it: without spaces, and with seq before delivered. Marks are most of
// what the clients of a messenger publish, and StrictJSON takes fifty times as long. ok is false for any other payload.
func parseUsualMark(b []byte) (in ReadInput, ok bool) {
	if in.Seq, b, ok = cutNumber(b, `{"seq":`); !ok {
		in.Delivered, b, ok = cutNumber(b, `{"delivered":`)
	} else if len(b) > 1 {
		in.Delivered, b, ok = cutNumber(b, `,"delivered":`)
	}
	return in, ok && string(b) == "}"
}

// cutNumber cuts a text and a positive number of at most 16 digits from the start of b. Without them it returns b.
func cutNumber(b []byte, before string) (n uint64, rest []byte, ok bool) {
	rest, ok = bytes.CutPrefix(b, []byte(before))
	if !ok || len(rest) == 0 || rest[0] < '1' || rest[0] > '9' {
		return 0, b, false
	}
	for digits := 0; digits < 16 && len(rest) > 0 && rest[0] >= '0' && rest[0] <= '9'; digits++ {
		n, rest = n*10+uint64(rest[0]-'0'), rest[1:]
	}
	return n, rest, true
}
