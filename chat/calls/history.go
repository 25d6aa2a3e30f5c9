package calls

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Views of the history.
const (
	ViewChat = "chat" // messages only; of those with the same collapse_key only the newest
	ViewLog  = "log"  // entries of all types, without the text that edits and collapse keys have superseded

	ViewTimeline = "timeline" // as ViewChat, with system entries and without the answers of threads
)

// Limits for a page.
const (
	defaultHistory = 50
	maxHistory     = 1000
	examined       = 10_000 // entries read for one page, including those that are left out
)

// HistoryInput are the params of History. At most one of Before, After and Around may be set. Without them the page
// ends at the head.
type HistoryInput struct {
	Room   string  `json:"room" doc:"id of the room"`
	Before *uint64 `json:"before,omitempty" doc:"entries before this seq"`
	After  *uint64 `json:"after,omitempty" doc:"entries after this seq"`
	Around *uint64 `json:"around,omitempty" doc:"the entry with this seq, and entries on both sides of it"`
	Limit  int     `json:"limit,omitempty" minimum:"0" doc:"entries per page, 50 by default, at most 1000"`
	View   string  `json:"view,omitempty" enum:"chat,log,timeline" doc:"chat: only messages, the default; timeline: messages and system entries, without the answers of threads; log: all entries, as delivered"`

	HistoryFilter

	rpc.PageSize
}

// Page is a part of a room's log, in ascending order of seq.
//
// More is true if there are further entries in the requested direction: earlier ones, later ones with After, or either
// with Around. Next is the value for "before" or "after" of the next page. It is absent if More is false, and with
// Around. It may differ from the first or last message, because a page also ends after many skipped entries, or when it
// is full.
type Page struct {
	Messages []json.RawMessage `json:"messages"`
	Head     uint64            `json:"head"`
	First    uint64            `json:"first"` // oldest entry kept
	More     bool              `json:"more"`
	Next     uint64            `json:"next,omitempty"`
}

// AppendJSON appends the page as JSON. The messages keep their bytes.
func (p Page) AppendJSON(dst []byte) []byte { return appendPage(dst, &p, &p.Messages) }

// History returns a page of a room that the caller may read. Expired entries are left out.
func (c *Calls) History(_ context.Context, id auth.Identity, in HistoryInput) (Page, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultHistory, maxHistory)
	if err != nil {
		return Page{}, err
	}
	given := 0
	for _, p := range []*uint64{in.Before, in.After, in.Around} {
		if p != nil {
			given++
		}
	}
	if given > 1 {
		return Page{}, problem.New(problem.BadPayload, "Give only one of before, after and around.")
	}
	if in.View != "" && in.View != ViewChat && in.View != ViewLog && in.View != ViewTimeline {
		return Page{}, problem.New(problem.BadPayload, "view must be chat, timeline or log, not %.40q.", in.View)
	}
	if err := in.check(); err != nil {
		return Page{}, err
	}
	room, err := c.readLog(id, in.Room)
	if err != nil {
		return Page{}, err
	}
	if in.Mention != "" {
		if id.Visitor { // The result would confirm a guessed login.
			return Page{}, access.RefuseVisitor(id, "filter by mention")
		}
		if in.Mention, err = c.memberInAnyCase(room.Key, in.Mention); err != nil {
			return Page{}, c.StoreError(err)
		}
	}
	page := Page{Head: room.Head.Seq, First: room.Head.First}
	w := c.windowOf(room, in.View != ViewLog, in.Bytes())
	w.reader, w.timeline, w.head = id.User, in.View == ViewTimeline, page.Head
	if err := w.limitToTimes(&in.HistoryFilter); err != nil {
		return Page{}, c.StoreError(err)
	}
	if err := errors.Join(w.showThreads(), w.useThreadIndex()); err != nil {
		return Page{}, c.StoreError(err)
	}
	var got []*storage.Entry
	switch {
	case in.After != nil:
		got, page.Next, page.More, err = w.forward(afterSeq(*in.After), room.Head.Seq, limit)
	case in.Around != nil:
		got, page.More, err = w.collectAround(*in.Around, limit)
	default:
		to := room.Head.Seq
		if in.Before != nil {
			to = min(to, max(*in.Before, 1)-1)
		}
		if in.SkipDeleted && w.chat && !w.timeline && in.Thread == 0 {
			w.deleted, w.work = c.deletedRuns.of(room), examinedForDeleted
		}
		got, page.Next, page.More, err = w.backward(to, limit)
		w.deleted.endRun()
	}
	if err != nil {
		return Page{}, c.StoreError(err)
	}
	page.Messages = w.raw(got)
	if w.err != nil {
		return Page{}, c.StoreError(w.err)
	}
	return page, nil
}

// afterSeq returns seq+1 without overflow.
func afterSeq(seq uint64) uint64 {
	if seq+1 == 0 {
		return seq
	}
	return seq + 1
}

// window reads the entries of a room for one page.
type window struct {
	store  *storage.Store
	view   storage.View
	read   entryReader
	room   *storage.Room // its head limits what is read
	chat   bool          // messages only
	budget int           // maximal size of a page, in bytes
	bytes  int           // bytes left on this page
	work   int           // entries that may still be read
	begun  bool          // the page has an entry

	timeline    bool         // with chat: system entries too, and no answers of threads
	threads     *pageThreads // nil = the page shows nothing of threads
	indexedFrom uint64       // with the filter thread: the index applies from this seq on; 0 = all entries are read

	deleted *runFinder // nil = no run of deleted messages is skipped

	filter *HistoryFilter                 // nil = all entries
	low    uint64                         // with a filter: the first entry,
	high   uint64                         // and the last, that may match
	err    error                          // error while a message was brought into its current form
	reader string                         // the page shows which reactions are theirs; "" = nobody's
	head   uint64                         // the head that the page reports, at which its counts end; 0 = none
	folds  map[uint64]*storage.ReaderFold // of the entries read so far
	forms  map[uint64][]byte              // messages in their current form, if it differs from the delivered one
}

func (c *Calls) windowOf(room *storage.Room, chat bool, budget int) *window {
	view := c.cfg.Store.ViewOf(room)
	if chat {
		view = view.Unedited()
	}
	return &window{
		store: c.cfg.Store, view: view, read: c.readEntries, room: room, chat: chat,
		budget: budget, bytes: budget, work: examined,
	}
}

func (w *window) wants(e *storage.Entry) bool {
	isInView := !w.chat || e.Message() || w.timeline && e.Type == storage.TypeSystem
	if !isInView || w.isOutside(e) || (w.filter != nil && !w.filter.matches(e)) || !w.matchesMention(e) {
		return false
	}
	isShown, err := w.view.Shows(e)
	w.err = cmp.Or(w.err, err)
	return isShown
}

// fold reads the edits, reactions, replies and threads of messages, for the views chat and timeline.
func (w *window) fold(es []*storage.Entry) error {
	if !w.chat {
		return nil
	}
	if err := w.readThreads(es[0].Seq, es[len(es)-1].Seq); err != nil {
		return err
	}
	folds, err := w.store.Folds(w.room.Key, storage.FoldQuery{From: es[0].Seq, To: es[len(es)-1].Seq, Reader: w.reader, Head: w.head})
	if w.folds == nil {
		w.folds = folds
	} else {
		maps.Copy(w.folds, folds)
	}
	return err
}

// formOf returns a message in its current form, with its edits and reactions; other entries as delivered. It reads the
// edit only on demand, because an edit may be larger than the page.
func (w *window) formOf(e *storage.Entry) ([]byte, error) {
	f := w.folds[e.Seq]
	if f == nil || e.Erased > 0 {
		return e.JSON, nil
	}
	if form := w.forms[e.Seq]; form != nil {
		return form, nil
	}
	edit, err := w.store.EditOf(w.room.Key, &f.Fold)
	if err != nil {
		return nil, err
	}
	if w.forms == nil {
		w.forms = map[uint64][]byte{}
	}
	w.forms[e.Seq] = current.Form(e, &f.Fold, edit, f.Mine)
	return w.forms[e.Seq], nil
}

// take reports whether e fits on the page, and counts its size. The first entry of a page always fits; see jsonOf.
func (w *window) take(e *storage.Entry) bool {
	size := len(w.jsonOf(e)) + 1
	if size > w.bytes && w.begun {
		return false
	}
	w.bytes -= size
	w.begun = true
	return true
}

// Sizes of one read of the store.
const (
	forwardChunk      = 256
	forwardChunkBytes = 1 << 20
	backwardChunk     = 64 // reading backwards has no limit in bytes
	backwardLeast     = 16
)

// forward collects up to limit entries of from..to in order. more is true if it stopped before the end; the next page
// then begins after next. To make sure of that, it looks for one entry beyond the limit.
func (w *window) forward(from, to uint64, limit int) (got []*storage.Entry, next uint64, more bool, err error) {
	from = max(from, w.room.Head.First)
	if w.filter != nil {
		from, to = max(from, w.low), min(to, w.high)
	}
	for from <= to {
		n := min(limit+1-len(got), forwardChunk)
		if w.chat {
			n = min(n+backwardLeast, forwardChunk)
		}
		first, last, err := w.skipForward(from, to)
		if first > last || err != nil {
			return got, 0, false, err
		}
		es, err := w.read(w.view, first, last, n, forwardChunkBytes)
		if err != nil {
			return nil, 0, false, err
		}
		if len(es) == 0 {
			return got, 0, false, nil // trimmed meanwhile
		}
		if err := w.fold(es); err != nil {
			return nil, 0, false, err
		}
		for _, e := range es {
			if w.work--; w.work < 0 {
				return got, e.Seq - 1, true, nil
			}
			if !w.wants(e) {
				continue
			}
			if len(got) == limit || !w.take(e) {
				return got, e.Seq - 1, true, nil
			}
			got = append(got, e)
		}
		from = es[len(es)-1].Seq + 1
	}
	return got, 0, false, nil
}

// backward collects up to limit entries, the last of them at to or before it. It returns them in ascending order. more
// is true if it stopped before the oldest entry; the next page then ends before next.
func (w *window) backward(to uint64, limit int) (got []*storage.Entry, next uint64, more bool, err error) {
	first := max(w.room.Head.First, 1)
	if w.filter != nil {
		first, to = max(first, w.low), min(to, w.high)
	}
	defer func() { slices.Reverse(got) }()
	for below := to + 1; below > first; {
		chunk := uint64(min(max(limit+1-len(got), backwardLeast), backwardChunk))
		last, n, err := w.skipBackward(w.deleted.skip(below-1), chunk)
		if err != nil {
			return nil, 0, false, err
		}
		from, to := w.room.Head.Run(last, n)
		if from = max(from, first); from > to {
			return got, 0, false, nil
		}
		es, err := w.read(w.view, from, to, int(n), int(^uint(0)>>1))
		if err != nil {
			return nil, 0, false, err
		}
		if len(es) == 0 {
			return got, 0, false, nil // trimmed meanwhile
		}
		if err := w.fold(es); err != nil {
			return nil, 0, false, err
		}
		for _, e := range slices.Backward(es) {
			if w.work--; w.work < 0 {
				return got, e.Seq + 1, true, nil
			}
			w.deleted.add(e)
			if !w.wants(e) {
				continue
			}
			if len(got) == limit || !w.take(e) {
				return got, e.Seq + 1, true, nil
			}
			got = append(got, e)
		}
		below = from
		if w.chat && !w.timeline && w.deleted == nil && !slices.ContainsFunc(es, (*storage.Entry).Message) {
			if below, err = w.view.AfterMessage(&w.room.Head, es[0]); err != nil {
				return nil, 0, false, err
			}
		}
	}
	return got, 0, false, nil
}

// collectAround collects the entries on both sides of seq. At most half of the limit are later entries. The rest are earlier
// ones, including seq.
func (w *window) collectAround(seq uint64, limit int) (got []*storage.Entry, more bool, err error) {
	seq = min(seq, w.room.Head.Seq)
	total := w.bytes
	w.bytes = total / 2
	later, _, moreLater, err := w.forward(seq+1, w.room.Head.Seq, limit/2)
	if err != nil {
		return nil, false, err
	}
	w.bytes += total - total/2
	w.work = max(w.work, examined/2)
	got, _, moreEarlier, err := w.backward(seq, limit-len(later))
	return append(got, later...), moreLater || moreEarlier, err
}

func (w *window) raw(es []*storage.Entry) []json.RawMessage {
	out := make([]json.RawMessage, len(es))
	for i, e := range es {
		out[i] = w.jsonOf(e)
	}
	return out
}

// jsonOf returns an entry in its current form. An entry that is larger than a whole page becomes a stub with
// "omitted":"too_large", so that clients can page past it. This happens to rpc answers, which are smaller than the
// largest message.
func (w *window) jsonOf(e *storage.Entry) json.RawMessage {
	form, err := w.formOf(e)
	if err == nil {
		form, err = w.withAnswers(e.Seq, form)
	}
	if err != nil {
		w.err, form = err, e.JSON
	}
	if len(form)+1 <= w.budget {
		return form
	}
	b := append(make([]byte, 0, 256), `{"room":`...)
	b = problem.AppendString(b, w.room.Key.Room)
	b = append(b, `,"seq":`...)
	b = strconv.AppendUint(b, e.Seq, 10)
	b = append(b, `,"n":`...)
	b = strconv.AppendUint(b, e.N, 10)
	b = append(b, `,"ts":`...)
	b = strconv.AppendInt(b, e.TS, 10)
	b = append(b, `,"type":`...)
	b = problem.AppendString(b, e.Type)
	if topic.IsSender(e.User) {
		b = append(append(append(b, `,"from":{"user":"`...), e.User...), `"}`...)
	}
	return append(b, `,"omitted":"too_large"}`...)
}

// CurrentForm returns a message as the view chat shows it, and the seqs of its edits.
func (c *Calls) CurrentForm(room *storage.Room, e *storage.Entry) (form []byte, edits []uint64, err error) {
	w := c.windowOf(room, true, math.MaxInt)
	if err := w.fold([]*storage.Entry{e}); err != nil {
		return nil, nil, err
	}
	form = w.jsonOf(e)
	if f := w.folds[e.Seq]; f != nil {
		edits = f.Edits
	}
	return form, edits, w.err
}
