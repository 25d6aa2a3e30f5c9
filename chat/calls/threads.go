package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for a page of threads.
const (
	defaultThreads  = 20
	maxThreads      = 100
	examinedThreads = 256 // including those that are left out
)

// ThreadsInput are the params of Threads.
type ThreadsInput struct {
	Room  string `json:"room" doc:"id of the room"`
	After uint64 `json:"after,omitempty" doc:"next of the previous page"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"threads per page, 20 by default, at most 100"`

	rpc.PageSize
}

// ThreadsPage has first messages of threads, newest answer first.
type ThreadsPage struct {
	Messages []json.RawMessage `json:"messages"`
	More     bool              `json:"more"`
	Next     uint64            `json:"next,omitempty"`
}

// AppendJSON appends the page as JSON. The messages keep their bytes.
func (p ThreadsPage) AppendJSON(dst []byte) []byte { return appendPage(dst, &p, &p.Messages) }

// Threads returns the messages with answers in a room that the caller may read.
func (c *Calls) Threads(_ context.Context, id auth.Identity, in ThreadsInput) (ThreadsPage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultThreads, maxThreads)
	if err != nil {
		return ThreadsPage{}, err
	}
	room, _, err := c.Readable(id, in.Room)
	if err != nil {
		return ThreadsPage{}, err
	}
	w := c.windowOf(room, true, in.Bytes())
	w.reader = id.User
	if err := w.showThreads(); err != nil {
		return ThreadsPage{}, c.StoreError(err)
	}
	page, err := w.listThreads(in.After, limit)
	if err != nil {
		return ThreadsPage{}, c.StoreError(err)
	}
	return page, nil
}

// listThreads collects the threads whose newest answer is before a seq; 0 = all threads.
func (w *window) listThreads(before uint64, limit int) (page ThreadsPage, err error) {
	page.Messages = []json.RawMessage{}
	if w.threads == nil {
		return page, nil
	}
	listed, err := w.store.NewestThreads(w.room.Key, before-1, examinedThreads+1) // 0 becomes the highest number
	if err != nil {
		return page, err
	}
	for i, thread := range listed {
		first, err := w.firstWithAnswers(thread.Thread)
		if err != nil {
			return page, err
		}
		if i == examinedThreads || first != nil && (len(page.Messages) == limit || !w.take(first)) {
			page.More, page.Next = true, thread.Last+1
			break
		}
		if first != nil {
			page.Messages = append(page.Messages, w.jsonOf(first))
		}
	}
	return page, w.err
}

// firstWithAnswers returns the first message of a thread, or nil if the reader sees no such message or no answer.
func (w *window) firstWithAnswers(thread uint64) (*storage.Entry, error) {
	first, err := w.view.Get(thread)
	if first == nil || err != nil {
		return nil, err
	}
	if err := w.fold([]*storage.Entry{first}); err != nil {
		return nil, err
	}
	if answers, err := w.answersOf(thread); len(answers) == 0 || err != nil {
		return nil, err
	}
	return first, nil
}

// ThreadReadInput are the params of ThreadRead.
type ThreadReadInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Thread uint64 `json:"thread" doc:"seq of the message that began the thread"`
	Seq    uint64 `json:"seq" doc:"all replies up to this seq have been read"`
}

// ThreadMark is the position up to which a member has read a thread. It is also the payload of me/threads.
type ThreadMark struct {
	Room   string `json:"room"`
	Thread uint64 `json:"thread" doc:"seq of the message that began the thread"`
	Read   uint64 `json:"read" doc:"all replies up to this seq have been read"`
	Unread uint64 `json:"unread" doc:"later replies of others, among the newest 100"`
}

// ThreadRead moves the caller's mark in a thread forward. It stores nothing for a thread without answers.
func (c *Calls) ThreadRead(ctx context.Context, id auth.Identity, in ThreadReadInput) (ThreadMark, error) {
	if err := guest.Refuse(id, "set read marks"); err != nil {
		return ThreadMark{}, err
	}
	room, _, err := c.Readable(id, in.Room)
	if err != nil {
		return ThreadMark{}, err
	}
	if in.Thread == 0 || in.Seq == 0 {
		return ThreadMark{}, problem.New(problem.BadPayload,
			"thread must be the seq of the first message, and seq that of the newest reply that was read.")
	}
	res, err := c.Write(ctx, &command.ReadThread{Room: room.Key, User: id.User, Thread: in.Thread, Seq: in.Seq})
	if err != nil {
		return ThreadMark{}, err
	}
	var mark *ThreadMark
	if err := c.Settle(ctx, func() (isStored bool, err error) {
		mark, err = c.threadMark(storage.ThreadMarkChange{Room: room.Key, User: id.User, Thread: in.Thread})
		return mark != nil && mark.Read >= res.Seq, err
	}); err != nil {
		return ThreadMark{}, c.StoreError(err)
	}
	if mark == nil {
		return ThreadMark{}, problem.New(problem.NotMember, "Read marks are for members; join the room first.")
	}
	return *mark, nil
}

// threadMark returns a user's present mark in a thread, or nil if the user is not a member.
func (c *Calls) threadMark(of storage.ThreadMarkChange) (*ThreadMark, error) {
	room, err := c.cfg.Store.Room(of.Room)
	if room == nil || err != nil {
		return nil, err
	}
	marks, err := threadMarksOf(c.cfg.Store, of.Room, of.User)
	if marks == nil || err != nil {
		return nil, err
	}
	read := marks.ReadIn(of.Thread)
	answers, err := c.cfg.Store.Answers(room, of.Thread, of.User, read)
	return &ThreadMark{Room: of.Room.Room, Thread: of.Thread, Read: read, Unread: answers.Unread}, err
}

// ThreadMarkPayload returns the payload of me/threads, or nil if the membership has ended. It reads the disk.
func (c *Calls) ThreadMarkPayload(of storage.ThreadMarkChange) ([]byte, error) {
	mark, err := c.threadMark(of)
	if mark == nil || err != nil {
		return nil, err
	}
	return rpc.Encode(mark)
}

// threadMarksOf returns a user's marks, or nil if the user is not a member. Answers from before the membership are read.
func threadMarksOf(s *storage.Store, k storage.RoomKey, user string) (*storage.ThreadMarks, error) {
	member, err := s.Member(k, user)
	if member.Role == "" || err != nil {
		return nil, err
	}
	marks, err := s.ThreadMarks(k, user)
	marks.All = max(marks.All, member.Since)
	return &marks, err
}
