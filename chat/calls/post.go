package calls

import (
	"context"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// PostInput is a message from an HTTP request; see envelope.ParseHTTP.
type PostInput struct {
	Room           string
	ContentType    string
	Type           string // from the query
	CID            string // from the query
	IdempotencyKey string
	Body           []byte // not kept after the call
}

// Posted is the position of a message in its room.
type Posted struct {
	Seq       uint64 `json:"seq"`
	TS        int64  `json:"ts"`
	Duplicate bool   `json:"duplicate,omitempty"` // the cid was used before; the rest is of that message
}

// Post parses a message and commits it to the room's log.
func (c *Calls) Post(ctx context.Context, id auth.Identity, in PostInput) (Posted, error) {
	k, err := c.mayPost(id, in.Room)
	if err != nil {
		return Posted{}, err
	}
	if p := c.CheckSize(len(in.Body)); p != nil {
		return Posted{}, p
	}
	m, p := envelope.ParseHTTP(c.withFiles(envelope.Options{}), in.ContentType, in.Type, in.CID, in.IdempotencyKey, in.Body)
	if p != nil {
		return Posted{}, p
	}
	cmd, err := confirmed(c.appendOf(id, k, &m))
	if err != nil {
		return Posted{}, err
	}
	return c.post(ctx, cmd)
}

// Send is Post for a message that is already parsed. The caller has checked its size.
func (c *Calls) Send(ctx context.Context, id auth.Identity, room string, m *envelope.Message) (Posted, error) {
	cmd, err := c.AppendOf(id, room, m)
	if err != nil {
		return Posted{}, err
	}
	return c.post(ctx, cmd)
}

// withFiles returns the options for a payload on this node.
func (c *Calls) withFiles(opt envelope.Options) envelope.Options {
	opt.Files = c.cfg.Files != nil && c.cfg.Files()
	return opt
}

// CheckSize returns a refusal if a message of size bytes is too large, else nil.
func (c *Calls) CheckSize(size int) *problem.Problem {
	if most := c.MaxMessage(); size > most {
		return problem.Over(problem.TooLarge, limit.Message, "A message has at most %d bytes; this one has %d.", most, size)
	}
	return nil
}

// Draft is Prepare for a caller that can wait for the confirmation of a refusal.
func (c *Calls) Draft(
	id auth.Identity, room, typ string, payload []byte, opt envelope.Options,
) (*command.Append, error) {
	return confirmed(c.Prepare(id, room, typ, payload, opt))
}

// Prepare returns the command of an MQTT payload, and does not block. The caller adds Device, Epoch, Dup and PacketID.
// Prepare checks the writer first, so that a client without access gets that error, not one about its payload.
//
// If confirm is not nil, the command is incomplete: the caller must call confirm, which blocks, and may propose the
// command only if it returns nil. The payload must not change until then.
func (c *Calls) Prepare(
	id auth.Identity, room, typ string, payload []byte, opt envelope.Options,
) (cmd *command.Append, confirm func() *problem.Problem, err error) {
	k, err := c.mayPost(id, room)
	if err != nil {
		return nil, nil, err
	}
	if p := c.CheckSize(len(payload)); p != nil {
		return nil, nil, p
	}
	m, p := envelope.Parse(typ, payload, c.withFiles(opt))
	if p != nil {
		return nil, nil, p
	}
	if !opt.Will {
		return c.appendOf(id, k, &m)
	}
	if cmd, err = c.commandOf(id, k, &m); err == nil { // The room's rules can change until the will is published.
		err = c.readText(cmd, &m)
	}
	if err != nil {
		return nil, nil, err
	}
	if cmd.Fingerprint == 0 {
		cmd.Fingerprint = fingerprintOf(cmd)
	}
	return cmd, nil, nil
}

// AppendOf checks what this node can check and returns the command for m. The caller adds Device, Epoch, Dup and
// PacketID. The command does not alias m. A refusal may wait for the log.
func (c *Calls) AppendOf(id auth.Identity, room string, m *envelope.Message) (*command.Append, error) {
	k, err := c.mayPost(id, room)
	if err != nil {
		return nil, err
	}
	return confirmed(c.appendOf(id, k, m))
}

// MayPost returns an error if this node can already refuse messages of id to the room. The reasons are an invalid name,
// or a guest without the right to write. For users the log decides.
func (c *Calls) MayPost(id auth.Identity, room string) error {
	_, err := c.mayPost(id, room)
	return err
}

func (c *Calls) mayPost(id auth.Identity, room string) (storage.RoomKey, error) {
	k, err := roomKey(id, room)
	if err != nil {
		return k, err
	}
	return k, c.guestMayWrite(id, k)
}

// appendOf is Prepare for a parsed message.
func (c *Calls) appendOf(
	id auth.Identity, k storage.RoomKey, m *envelope.Message,
) (cmd *command.Append, confirm func() *problem.Problem, err error) {
	if m.Type == envelope.TypeSystem {
		return nil, nil, problem.New(problem.Forbidden,
			"Messages of type system come from the broker only; use another type.")
	}
	if cmd, err = c.commandOf(id, k, m); err == nil {
		confirm, err = c.admit(id, cmd, m)
	}
	if err != nil {
		return nil, nil, err
	}
	return cmd, confirm, nil
}

// readText does the costly work on a message: it corrects the mentions, runs the filter, and adds the fingerprint.
func (c *Calls) readText(cmd *command.Append, m *envelope.Message) error {
	if len(m.Mentions) > 0 {
		if err := c.correctMentions(cmd, m); err != nil {
			return err
		}
	}
	if err := c.filterMessage(cmd); err != nil {
		return err
	}
	if room, _ := c.cfg.Store.Room(cmd.Room); room != nil && room.NoRepeats { // Apply reports a failed read.
		cmd.Fingerprint = fingerprintOf(cmd)
	}
	return nil
}

// commandOf returns the command of a message after the checks that do not read its text.
func (c *Calls) commandOf(id auth.Identity, k storage.RoomKey, m *envelope.Message) (*command.Append, error) {
	if c.cfg.Desks.Has(k.NS) {
		if err := c.checkDeskMessage(id, k, m); err != nil {
			return nil, err
		}
	}
	cmd := draftOf(id, k, m)
	if m.Type == envelope.TypeReaction {
		cmd.Emoji, cmd.Off = m.Reaction()
		cmd.Many = c.cfg.Online.RoomPresence(k).Mode == ModeCount
	}
	switch {
	case m.IsChange():
	case c.IsBoundByBackend(id):
		if err := c.refuseNewDirectRoom(id, k); err != nil {
			return nil, err
		}
	case topic.InDirect(k.Room, id.User) && guest.AllowsRooms(id) && !id.Service:
		if err := c.checkRecipient(id, k); err != nil {
			return nil, err
		}
		cmd.AutoCreate, cmd.RoomsPerDay = command.Direct, c.limits().RoomsPerDay
		cmd.ByService = id.By != "" && c.cfg.Store.Rules(k.NS).WriteToStrangers == command.OnlyContacts
	case c.cfg.AutoCreate != 0 && guest.AllowsRooms(id) && topic.ValidRoom(k.Room) && !c.cfg.Desks.ReservesRoom(k):
		cmd.AutoCreate, cmd.RoomsPerDay = c.cfg.AutoCreate, c.limits().RoomsPerDay
		cmd.GuestsRead = cmd.AutoCreate == command.Public && c.cfg.Guests == command.GuestRead
		if room, err := c.cfg.Store.Room(k); err == nil && room == nil { // the message would create it
			if !topic.MayName(k.Room) {
				return nil, Unreachable(problem.NotFound, "room", k.Room)
			}
			if err := c.roomLeft(id.Namespace, id.User); err != nil {
				return nil, err
			}
		}
	}
	return cmd, nil
}

// spendRoom counts a message of that size against the room's quota on this node. It must be the last check before the
// log, so that refused messages do not use up the quota.
func (c *Calls) spendRoom(k storage.RoomKey, bytes int) *problem.Problem {
	if !c.cfg.Rooms.Enabled() {
		return nil
	}
	q := c.cfg.Rooms.Acquire(quota.Name{NS: k.NS, Name: k.Room})
	defer q.Done()
	return q.Spend(bytes)
}

// draftOf returns the command of a message without the fields that depend on the room.
func draftOf(id auth.Identity, k storage.RoomKey, m *envelope.Message) *command.Append {
	return &command.Append{
		Room: k, From: ActorOf(id), Type: m.Type, CID: m.CID, Hash: m.Hash(), TTL: m.TTL, Target: m.Target, ReplyTo: m.ReplyTo, Collapse: m.CollapseKey,
		Mentions: m.Mentions, Files: m.Files, Tail: TailOf(m),
	}
}

// TailOf returns the part of an entry that its writer has set.
func TailOf(m *envelope.Message) []byte {
	return m.AppendTail(make([]byte, 0, len(m.Data)+len(m.Meta)+128))
}

// guestMayWrite refuses guests in rooms where guests may not write, so that their messages do not reach the log.
func (c *Calls) guestMayWrite(id auth.Identity, k storage.RoomKey) error {
	if !id.Guest {
		return nil
	}
	room, err := c.cfg.Store.Room(k)
	if err != nil {
		return c.StoreError(err)
	}
	return guest.CheckWrite(id, room)
}

func (c *Calls) post(ctx context.Context, cmd *command.Append) (Posted, error) {
	if ctx.Err() != nil {
		return Posted{}, problem.New(problem.NoQuorum, "The call was cancelled before it changed anything; try again.")
	}
	res, err := c.Begin(ctx, cmd, cmd.Room)()
	if err != nil {
		return Posted{}, err
	}
	return Posted{Seq: res.Seq, TS: res.TS, Duplicate: res.Duplicate}, nil
}
