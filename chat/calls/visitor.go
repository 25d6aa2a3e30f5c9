package calls

import (
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// answerDepth is the number of a conversation's newest entries among which an upload needs an operator's message.
const answerDepth = 200

// Aliases returns what hides the logins of a desk's staff. Everything that is sent to a visitor must pass through it.
func (c *Calls) Aliases(ns string) access.Aliases {
	if c.cfg.HashKey == nil {
		return access.Aliases{}
	}
	return access.Aliases{Key: c.cfg.HashKey(ns)}
}

// checkDeskMessage applies the rules of a namespace with a desk to a message, and counts that of a visitor.
func (c *Calls) checkDeskMessage(id auth.Identity, k storage.RoomKey, m *envelope.Message) error {
	if !id.Visitor {
		return c.checkDirectRoom(k)
	}
	if err := access.CheckVisitorMessage(id, m); err != nil {
		return err
	}
	if most, size := int(c.limits().VisitorMessage), len(m.Data)+len(m.Meta); most > 0 && size > most {
		return problem.Over(problem.TooLarge, limit.VisitorMessage, "A visitor's message has at most %d bytes; this one has %d.", most, size)
	}
	q := c.cfg.Visitors.Acquire(quota.Name{NS: id.Namespace, Name: id.User})
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return problem.Over(problem.RateLimited, limit.VisitorMessagesPerMinute, "Too many messages in a minute; wait a moment.").After(wait)
	}
	return nil
}

// checkDirectRoom refuses a direct room with a visitor.
func (c *Calls) checkDirectRoom(k storage.RoomKey) error {
	one, other, _ := topic.SplitDirect(k.Room)
	if err := c.cfg.Desks.CheckRecipient(k.NS, one); err != nil {
		return err
	}
	return c.cfg.Desks.CheckRecipient(k.NS, other)
}

// checkAnswered refuses a visitor an upload until an operator has written in the conversation. Otherwise anybody could fill the disk.
func (c *Calls) checkAnswered(id auth.Identity) error {
	room, _, err := c.Readable(id, access.ConversationOf(id.User))
	if err != nil {
		return err
	}
	for e, err := range c.cfg.Store.View(room.Key).Backward(room.Head.Seq+1, answerDepth) {
		if err != nil {
			return c.StoreError(err)
		}
		if !e.Message() || e.User == id.User || e.User == access.SupportUser || e.User == "" {
			continue
		}
		if is, err := c.Access().IsOperator(id.Namespace, e.User); err != nil {
			return c.StoreError(err)
		} else if is {
			return nil
		}
	}
	return problem.New(problem.Forbidden, "Visitors can send files only after an operator has answered; write a message first.")
}

// asDesk returns the owner of a desk's rooms, in whose rooms an operator searches.
func (c *Calls) asDesk(id auth.Identity) (auth.Identity, error) {
	switch is, err := c.Access().IsOperator(id.Namespace, id.User); {
	case err != nil:
		return id, c.StoreError(err)
	case !is:
		return id, problem.New(problem.Forbidden, "desk is for the members of the room desk of a support desk; ask an admin to invite you.")
	}
	return auth.Identity{Namespace: id.Namespace, User: access.SupportUser}, nil
}
