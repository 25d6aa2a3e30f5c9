package cdn

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// A window ends at the first of these limits. A viewer who needs earlier deletions loads the first page again.
const (
	updatesSpan   = 10 * time.Second
	firstMessages = 50
	maxChanges    = 256    // deletions and edits
	maxScanned    = 30_000 // A cleared message takes two entries.
	maxScanBytes  = 8 << 20

	chunkEntries = 256
	chunkBytes   = 1 << 20
)

// window reads the newest entries of a room for one response.
type window struct {
	store   *storage.Store
	room    *storage.Room
	now     int64 // log time
	isFirst bool

	after    uint64           // seq of the newest entry that was not read; 0 if all were
	messages []*storage.Entry // that a screen shows, newest first
	small    int              // how many of them are not large
	edited   map[uint64]edit  // by the seq of the message
	deleted  []uint64
}

// edit describes the newest edit of a message.
type edit struct {
	bytes         int
	isMessageRead bool
}

// read scans the log backwards, so it meets each edit before its message.
func (w *window) read() error {
	w.edited = map[uint64]edit{}
	scanned, bytes := 0, 0
	for before := w.room.Head.Seq + 1; ; {
		entries, err := w.store.ViewOf(w.room).Unedited().PageBefore(before, chunkEntries, chunkBytes)
		if len(entries) == 0 {
			return err
		}
		for _, e := range slices.Backward(entries) {
			scanned, bytes = scanned+1, bytes+len(e.JSON)
			if scanned > maxScanned || bytes > maxScanBytes || w.endsAt(e) {
				w.after = e.Seq
				return w.addEarlierEdited()
			}
			w.add(e)
		}
		before = entries[0].Seq
	}
}

func (w *window) endsAt(e *storage.Entry) bool {
	if w.isFirst {
		return w.small >= firstMessages // Large messages may not fit, and must not leave the page empty.
	}
	return e.TS < w.now-updatesSpan.Milliseconds() || len(w.deleted)+len(w.edited) >= maxChanges
}

func (w *window) add(e *storage.Entry) {
	switch {
	case e.Type == storage.TypeDelete && !w.isFirst:
		w.deleted = append(w.deleted, targetOf(e))
	case e.Type == storage.TypeEdit:
		if _, hasNewer := w.edited[targetOf(e)]; !hasNewer {
			w.edited[targetOf(e)] = edit{bytes: len(e.JSON)}
		}
	case e.Message(), e.IsAnnouncement():
		w.addMessage(e)
	}
}

func (w *window) addMessage(e *storage.Entry) {
	if newest, found := w.edited[e.Seq]; found {
		w.edited[e.Seq] = edit{bytes: newest.bytes, isMessageRead: true}
	}
	if !w.isShown(e) {
		return
	}
	w.messages = append(w.messages, e)
	if w.sizeOf(e) <= largeMessage {
		w.small++
	}
}

// sizeOf estimates the bytes of a message in its current form.
func (w *window) sizeOf(e *storage.Entry) int { return max(len(e.JSON), w.edited[e.Seq].bytes) }

// addEarlierEdited adds the messages before the window that were edited within it.
func (w *window) addEarlierEdited() error {
	if w.isFirst {
		return nil
	}
	for seq, newest := range w.edited {
		if newest.isMessageRead {
			continue
		}
		e, err := w.store.ViewOf(w.room).Get(seq)
		if err != nil {
			return err
		}
		if e != nil {
			w.add(e)
		}
	}
	slices.SortFunc(w.messages, func(a, b *storage.Entry) int { return -bySeq(a, b) })
	return nil
}

func (w *window) isEdited(e *storage.Entry) bool {
	_, found := w.edited[e.Seq]
	return found
}

// isShown is false for stubs, silent messages, and streams that still grow.
func (w *window) isShown(e *storage.Entry) bool {
	return e.Erased == 0 && text.Member(e.JSON, "silent") == nil && (!e.OpensStream() || w.isEdited(e))
}

func targetOf(e *storage.Entry) uint64 {
	seq, _ := strconv.ParseUint(string(text.Member(e.JSON, "target")), 10, 64) // 0 names no message
	return seq
}

// pinnedMessage returns nil if the message is gone or too large.
func (w *window) pinnedMessage(seq uint64) (json.RawMessage, error) {
	e, err := w.store.ViewOf(w.room).Get(seq)
	if e == nil || e.Erased > 0 {
		return nil, err
	}
	form, err := w.formOf(e, true)
	if len(form) > maxPinBytes {
		return nil, nil
	}
	return form, err
}

// formOf returns a message with its newest edit. It leaves out the random ids, which do not compress, and reactions.
func (w *window) formOf(e *storage.Entry, mayBeEdited bool) (json.RawMessage, error) {
	form := e.JSON
	if mayBeEdited {
		message, err := current.Read(w.store, nil, w.room.Key, e)
		if err != nil {
			return nil, err
		}
		form = current.Form(e, &storage.Fold{}, message.Edit, nil)
	}
	from := text.WithMember(text.Member(form, "from"), "device", nil)
	return text.WithMember(text.WithMember(form, "from", from), "cid", nil), nil
}
