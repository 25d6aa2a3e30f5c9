package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// InboxInput are the params of Inbox. At most one of Before and After may be set. Without them the page ends at the
// head.
type InboxInput struct {
	Before *uint64 `json:"before,omitempty" doc:"entries before this seq"`
	After  *uint64 `json:"after,omitempty" doc:"entries after this seq"`
	Limit  int     `json:"limit,omitempty" minimum:"0" doc:"entries per page, 50 by default, at most 1000"`
	Read   *uint64 `json:"read,omitempty" query:"-" doc:"first move the read mark forward to this seq"`

	rpc.PageSize
}

// InboxPage is a part of the caller's inbox, in ascending order of seq. More and Next are as in Page.
type InboxPage struct {
	Entries []json.RawMessage `json:"entries"`
	Head    uint64            `json:"head"`
	First   uint64            `json:"first"`  // oldest entry kept
	Read    uint64            `json:"read"`   // seq up to which the caller has read
	Unread  uint64            `json:"unread"` // entries after it, without own actions and mentions that are read or removed
	More    bool              `json:"more"`
	Next    uint64            `json:"next,omitempty"`
}

// AppendJSON appends the page as JSON. The entries keep their bytes.
func (p InboxPage) AppendJSON(dst []byte) []byte { return appendPage(dst, &p, &p.Entries) }

// Inbox returns a page of the caller's inbox, which has entries of the types invited, removed, role, mentioned and
// contact.
func (c *Calls) Inbox(ctx context.Context, id auth.Identity, in InboxInput) (InboxPage, error) {
	if err := c.hasInbox(id); err != nil {
		return InboxPage{}, err
	}
	limit, err := rpc.PageLimit(in.Limit, defaultHistory, maxHistory)
	if err != nil {
		return InboxPage{}, err
	}
	if in.Before != nil && in.After != nil {
		return InboxPage{}, problem.New(problem.BadPayload, "Give only one of before and after.")
	}
	if in.Read != nil {
		if _, err := c.InboxRead(ctx, id, InboxReadInput{Seq: *in.Read}); err != nil {
			return InboxPage{}, err
		}
	}
	room, err := c.readLog(id, command.InboxLog(id.Namespace, id.User).Room)
	if err != nil {
		return InboxPage{}, err
	}
	mark, err := c.readMark(room.Key, id.User)
	if err != nil {
		return InboxPage{}, err
	}
	head := room.Head
	page := InboxPage{Head: head.Seq, First: head.First, Read: mark.Seq, Unread: mark.Unread}
	w := c.windowOf(room, false, in.Bytes())
	var got []*storage.Entry
	if in.After != nil {
		got, page.Next, page.More, err = w.forward(afterSeq(*in.After), head.Seq, limit)
	} else {
		to := head.Seq
		if in.Before != nil {
			to = min(to, max(*in.Before, 1)-1)
		}
		got, page.Next, page.More, err = w.backward(to, limit)
	}
	if err != nil {
		return InboxPage{}, c.StoreError(err)
	}
	page.Entries = w.raw(got)
	return page, nil
}

// InboxReadInput are the params of InboxRead.
type InboxReadInput struct {
	Seq uint64 `json:"seq" doc:"all entries up to this seq have been read"`
}

// InboxRead moves the read mark of the caller's inbox forward. The mark never moves back.
func (c *Calls) InboxRead(ctx context.Context, id auth.Identity, in InboxReadInput) (ReadMark, error) {
	if err := c.hasInbox(id); err != nil {
		return ReadMark{}, err
	}
	res, err := c.Write(ctx, &command.InboxRead{NS: id.Namespace, User: id.User, Seq: in.Seq})
	if err != nil {
		return ReadMark{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		m, err := c.cfg.Store.InboxMark(id.Namespace, id.User)
		return m.Read >= res.Seq, err
	})
	if err != nil {
		return ReadMark{}, c.StoreError(err)
	}
	return c.readMark(command.InboxLog(id.Namespace, id.User), id.User)
}

// hasInbox refuses guests and service keys, which have neither an inbox nor contacts.
func (c *Calls) hasInbox(id auth.Identity) error {
	if err := guest.Refuse(id, "have an inbox or contacts"); err != nil {
		return err
	}
	if !topic.ValidUser(id.User) {
		return problem.New(problem.Forbidden, "Service keys have neither an inbox nor contacts.")
	}
	return nil
}
