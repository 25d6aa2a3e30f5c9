package calls

import (
	"math"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// pageThreads is what a window has read about the threads of its room.
type pageThreads struct {
	marks   *storage.ThreadMarks // of the reader; nil = not a member
	outside map[uint64]uint64    // answers of the current chunk that the timeline leaves out, with their threads
	isShown map[uint64]bool      // by thread: the reader sees its first message

	// answers has a key for each message with answers. Its value is the member "answers"; nil = not read yet.
	answers map[uint64][]byte
}

// showThreads makes the window add "answers" to messages, and leave answers out of the timeline.
func (w *window) showThreads() error {
	if !w.chat || !w.room.HasThreads {
		return nil
	}
	marks, err := threadMarksOf(w.store, w.room.Key, w.reader)
	w.threads = &pageThreads{marks: marks, isShown: map[uint64]bool{}, answers: map[uint64][]byte{}}
	return err
}

// readThreads reads which of the entries from..to have answers, and which are answers.
func (w *window) readThreads(from, to uint64) error {
	if w.threads == nil {
		return nil
	}
	threads, err := w.store.Threads(w.room.Key, from, to)
	for _, thread := range threads {
		w.threads.answers[thread] = nil
	}
	if err == nil && w.timeline && w.filter.Thread == 0 {
		w.threads.outside, err = w.store.OutsideAnswers(w.room.Key, from, to)
	}
	return err
}

// isOutside reports whether the timeline leaves out an entry as an answer. It keeps an answer whose first message the
// reader does not see, since nothing else would lead to it.
func (w *window) isOutside(e *storage.Entry) bool {
	if w.threads == nil || w.threads.outside[e.Seq] == 0 {
		return false
	}
	thread := w.threads.outside[e.Seq]
	isShown, isKnown := w.threads.isShown[thread]
	if !isKnown {
		first, err := w.view.Get(thread)
		if err != nil {
			w.err = err
		}
		isShown = first != nil
		w.threads.isShown[thread] = isShown
	}
	return isShown
}

// withAnswers adds the member "answers" to the form of a message that has answers.
func (w *window) withAnswers(seq uint64, form []byte) ([]byte, error) {
	if w.threads == nil {
		return form, nil
	}
	answers, err := w.answersOf(seq)
	if len(answers) == 0 {
		return form, err
	}
	return slices.Concat(form[:len(form)-1], answers, []byte("}")), nil
}

// answersOf returns the member "answers" of a message, with its comma. It is empty for a message without answers.
func (w *window) answersOf(seq uint64) (member []byte, err error) {
	member, hasAnswers := w.threads.answers[seq]
	if hasAnswers && member == nil {
		member, err = w.readAnswers(seq)
		w.threads.answers[seq] = member
	}
	return member, err
}

func (w *window) readAnswers(thread uint64) ([]byte, error) {
	read := uint64(math.MaxUint64) // only members have unread answers
	if w.threads.marks != nil {
		read = w.threads.marks.ReadIn(thread)
	}
	a, err := w.store.Answers(w.room, thread, w.reader, read)
	if a.Last == 0 || err != nil {
		return []byte{}, err
	}
	last, err := w.read(w.view, a.Last, a.Last, 1, 1)
	if len(last) == 0 || err != nil {
		return []byte{}, err
	}
	b := strconv.AppendUint([]byte(`,"answers":{"count":`), a.Count, 10)
	b = strconv.AppendUint(append(b, `,"last":{"seq":`...), a.Last, 10)
	b = strconv.AppendInt(append(b, `,"ts":`...), last[0].TS, 10)
	b = append(append(append(b, `,"from":`...), text.Member(last[0].JSON, "from")...), '}')
	if a.Unread > 0 {
		b = strconv.AppendUint(append(b, `,"unread":`...), a.Unread, 10)
	}
	if w.threads.marks != nil && read > 0 {
		b = strconv.AppendUint(append(b, `,"read":`...), read, 10)
	}
	return append(b, '}'), nil
}

// useThreadIndex lets a window with the filter thread skip the entries of other threads. The index has only messages.
func (w *window) useThreadIndex() (err error) {
	if w.chat && w.filter.Thread != 0 {
		w.indexedFrom, err = w.store.ThreadsIndexedFrom(w.room)
	}
	return err
}

// isIndexedFirst reports whether the first message of the filter's thread is stored, in the part that the index covers.
func (w *window) isIndexedFirst() bool {
	thread, h := w.filter.Thread, &w.room.Head
	return thread >= w.indexedFrom && thread <= h.Seq && h.Index(thread) != h.Index(thread+1)
}

// skipForward returns the part of from..to that is to be read next. That is one entry where the index applies. Entries
// from before the index are read from the first message on. first is above last if no entry can match.
func (w *window) skipForward(from, to uint64) (first, last uint64, err error) {
	if w.indexedFrom == 0 {
		return from, to, nil
	}
	thread := w.filter.Thread
	if max(from, thread) < w.indexedFrom {
		return max(from, thread), to, nil
	}
	seq, err := w.store.ThreadMessageFrom(w.room.Key, thread, from)
	if thread >= from && (seq == 0 || thread < seq) && w.isIndexedFirst() {
		seq = thread
	}
	if seq == 0 {
		return 1, 0, err
	}
	return seq, min(seq, to), err
}

// skipBackward is skipForward for the n entries up to a seq. last is 0 if no entry can match.
func (w *window) skipBackward(to, n uint64) (last, count uint64, err error) {
	if w.indexedFrom == 0 {
		return to, n, nil
	}
	thread := w.filter.Thread
	seq, err := w.store.ThreadMessageUpTo(w.room.Key, thread, to)
	if thread <= to && thread > seq && w.isIndexedFirst() {
		seq = thread
	}
	if to = min(to, w.indexedFrom-1); seq != 0 || to < thread {
		return seq, 1, err
	}
	return to, n, err
}
