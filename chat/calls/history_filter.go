package calls

import (
	"bytes"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// HistoryFilter selects entries of a room; its zero value selects all. At most 10,000 entries are read for a page. A
// page may therefore have few entries and still have "more" and "next".
type HistoryFilter struct {
	Type    string `json:"type,omitempty" doc:"only messages of this type"`
	Thread  uint64 `json:"thread,omitempty" doc:"only the message with this seq, and its thread"`
	Mention string `json:"mention,omitempty" doc:"only messages that mention this user"`
	FromTS  int64  `json:"from_ts,omitempty" minimum:"0" doc:"only messages since this time, in ms since the epoch"`
	UntilTS int64  `json:"until_ts,omitempty" minimum:"0" doc:"only messages before this time, in ms since the epoch"`

	SkipDeleted bool `json:"skip_deleted,omitempty" doc:"leave out the stubs of deleted messages"`
}

func (f *HistoryFilter) check() error {
	switch {
	case f.Type != "" && !topic.ValidType(f.Type):
		return problem.New(problem.BadPayload, "type must be a message type, not %.40q.", f.Type)
	case f.Mention != "" && !topic.ValidUser(f.Mention):
		return problem.New(problem.BadPayload, "mention must be a user, not %.40q.", f.Mention)
	}
	if p := checkSpan(f.FromTS, f.UntilTS); p != nil {
		return p
	}
	return nil
}

// matches reports whether an entry matches the filter, except for the times and the mention.
func (f *HistoryFilter) matches(e *storage.Entry) bool {
	if (f.Type != "" && e.Type != f.Type) || (f.SkipDeleted && e.Erased > 0) {
		return false
	}
	return f.Thread == 0 || e.Seq == f.Thread || string(text.Member(e.JSON, "thread")) == strconv.FormatUint(f.Thread, 10)
}

// matchesMention reports whether an entry has the mention of the filter, in the form that the page shows.
func (w *window) matchesMention(e *storage.Entry) bool {
	if w.filter == nil || w.filter.Mention == "" {
		return true
	}
	form := e.JSON
	if f := w.folds[e.Seq]; f != nil && f.MentionsEdit != 0 {
		var err error
		if form, err = w.formOf(e); err != nil {
			w.err = err
		}
	}
	names := func(user string) bool { return bytes.Contains(text.Member(form, "mentions"), []byte(`"`+user+`"`)) }
	return names(w.filter.Mention) || (e.User != w.filter.Mention && names(command.Everybody))
}

// limitToTimes limits the window to the times of the filter.
func (w *window) limitToTimes(f *HistoryFilter) (err error) {
	w.filter, w.low, w.high = f, 0, w.room.Head.Seq
	if f.FromTS != 0 {
		if w.low, err = w.store.SeqSince(w.room.Key, &w.room.Head, f.FromTS); err != nil {
			return err
		}
	}
	if f.UntilTS != 0 {
		upto, err := w.store.SeqSince(w.room.Key, &w.room.Head, f.UntilTS)
		if err != nil {
			return err
		}
		w.high = min(w.high, max(upto, 1)-1)
	}
	return nil
}
