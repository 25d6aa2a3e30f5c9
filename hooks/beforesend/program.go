package beforesend

import (
	"context"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/deletion"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/storage/command"
)

// Program has the hooks that check what is appended to a room. Each may be nil.
type Program struct {
	Message  hooks.MessageHook
	Deletion hooks.DeletionHook
	Reaction hooks.ReactionHook
}

// checks reports whether one of the hooks must be asked about a command.
func (p *Program) checks(c *command.Append) bool {
	return (p.Message != nil && hasContent(c)) || (p.Deletion != nil && c.Type == envelope.TypeDelete) ||
		(p.Reaction != nil && c.Type == envelope.TypeReaction)
}

// hasContent reports whether a command has text or data that its sender chose. A single emoji does not count.
func hasContent(c *command.Append) bool {
	if c.Type == envelope.TypeReaction {
		return !c.Off && !text.IsEmoji(c.Emoji)
	}
	return c.Type != envelope.TypeDelete
}

// check asks the hooks about a command. It returns the same as checkMessage.
func (p *Program) check(ctx context.Context, c *command.Append, files []byte, limit int) (tail []byte, err error) {
	switch {
	case c.Type == envelope.TypeDelete && p.Deletion != nil:
		err = p.Deletion.CheckDeletion(ctx, deletion.Of(c))
	case c.Type == envelope.TypeReaction && p.Reaction != nil:
		err = p.Reaction.CheckReaction(ctx, hooks.Reaction{
			Namespace: c.Room.NS, Room: c.Room.Room, Seq: c.Target, User: c.From.User, Guest: c.From.Guest,
			Emoji: c.Emoji, Off: c.Off,
		})
	}
	if err != nil || p.Message == nil || !hasContent(c) {
		return nil, err
	}
	return checkMessage(ctx, p.Message, c, files, limit)
}
