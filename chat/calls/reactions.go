package calls

import (
	"context"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Limits for a page of Reactions.
const (
	defaultReactions = 100
	maxReactions     = 1000
	reactionsRead    = 10_000 // including those with another emoji
)

// ReactionsInput are the params of Reactions.
type ReactionsInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Seq   uint64 `json:"seq" doc:"the message"`
	Emoji string `json:"emoji,omitempty" doc:"only reactions with this emoji"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"reactions per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// ListedReaction is a reaction of one user.
type ListedReaction struct {
	User string `json:"user"`
	Display
	Emoji string `json:"emoji"`
}

// ReactionsPage is a page of the reactions to a message, in byte order of their users. With an emoji that few users
// chose, a page can have few or no reactions although more follow, because the work for one page is limited.
type ReactionsPage struct {
	Reactions []ListedReaction `json:"reactions"`
	Next      string           `json:"next,omitempty"` // the "after" of the next page, if there is one
	More      bool             `json:"more"`
}

// Reactions returns the users who reacted to a message. Guests may not list them.
func (c *Calls) Reactions(_ context.Context, id auth.Identity, in ReactionsInput) (ReactionsPage, error) {
	if err := guest.Refuse(id, "list reactions"); err != nil {
		return ReactionsPage{}, err
	}
	limit, err := rpc.PageLimit(in.Limit, defaultReactions, maxReactions)
	if err != nil {
		return ReactionsPage{}, err
	}
	room, _, err := c.Readable(id, in.Room)
	if err != nil {
		return ReactionsPage{}, err
	}
	if in.Seq == 0 || in.Seq > room.Head.Seq {
		return ReactionsPage{}, problem.New(problem.NotFound, "There is no message %d in room %q.", in.Seq, in.Room)
	}
	if c.cfg.Store.ViewOf(room).HidesChangesOf(in.Seq) {
		return ReactionsPage{Reactions: []ListedReaction{}}, nil
	}
	at := storage.UserReaction{Seq: in.Seq}
	at.User, at.Emoji, _ = strings.Cut(in.After, "/")
	found, next, err := c.reactionsTo(room.Key, at, in.Emoji, limit)
	if err != nil {
		return ReactionsPage{}, c.StoreError(err)
	}
	page := ReactionsPage{Reactions: make([]ListedReaction, len(found)), Next: next}
	for i, r := range found {
		d, err := c.DisplayOf(id.Namespace, r.User)
		if err != nil {
			return ReactionsPage{}, c.StoreError(err)
		}
		page.Reactions[i] = ListedReaction{User: r.User, Display: d, Emoji: r.Emoji}
	}
	if n := rpc.CountFitting(page.Reactions, in.Bytes()); n < len(found) {
		page.Reactions, page.Next = page.Reactions[:n], afterReaction(found[n-1])
	}
	page.More = page.Next != ""
	return page, nil
}

func afterReaction(r storage.UserReaction) string { return r.User + "/" + r.Emoji }

// reactionsTo returns at most limit reactions to the message of after, beginning behind after. "" = any emoji. next is
// where the next page begins, "" on the last page.
func (c *Calls) reactionsTo(
	k storage.RoomKey, after storage.UserReaction, emoji string, limit int,
) (found []storage.UserReaction, next string, err error) {
	seq := after.Seq
	for work := reactionsRead; work > 0; work -= maxReactions {
		page, err := c.cfg.Store.Reactions(k, after, maxReactions)
		if err != nil {
			return nil, "", err
		}
		for _, r := range page {
			switch {
			case r.Seq != seq:
				return found, "", nil
			case emoji != "" && !text.SameEmoji(r.Emoji, emoji):
			case len(found) == limit:
				return found, afterReaction(found[limit-1]), nil
			default:
				found = append(found, r)
			}
			after = r
		}
		if len(page) < maxReactions {
			return found, "", nil
		}
	}
	return found, afterReaction(after), nil
}
