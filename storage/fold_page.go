package storage

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
)

// FoldQuery selects the folds of the messages From..To of a room.
type FoldQuery struct {
	From, To uint64
	Reader   string // the user whose reactions are wanted; "" = none

	// Head leaves replies and reactions in later entries out of the counts; 0 = all count. A client applies the
	// entries after the head of its page, and would count them twice.
	Head uint64
}

// ReaderFold is a fold with the emojis that one user has reacted with, sorted.
type ReaderFold struct {
	Fold
	Mine []string
}

// Folds returns the folds that q selects, by seq. Messages without a fold are left out.
func (s *Store) Folds(k RoomKey, q FoldQuery) (folds map[uint64]*ReaderFold, err error) {
	err = s.snapshot(func(db pebble.Reader) error {
		if folds, err = readFolds(db, k, q); err != nil || len(folds) == 0 || q.Head == 0 {
			return err
		}
		return rewindFolds(db, k, q, folds)
	})
	if err != nil {
		return nil, fmt.Errorf("folds of room %q: %w", k.Room, err)
	}
	return folds, nil
}

func readFolds(db pebble.Reader, k RoomKey, q FoldQuery) (map[uint64]*ReaderFold, error) {
	folds := map[uint64]*ReaderFold{}
	err := kv.Scan(db, key(prefixFold, k.NS, k.Room), foldKey(k, q.From), func(key, v []byte) (bool, error) {
		f := &ReaderFold{Fold: Fold{Seq: kv.LastNumber(key)}}
		if f.Seq > q.To {
			return false, nil
		}
		if err := decodeRecord(v, &f.Fold); err != nil {
			return false, fmt.Errorf("message %d: %w", f.Seq, err)
		}
		folds[f.Seq] = f
		if q.Reader == "" || len(f.Reactions) == 0 {
			return true, nil
		}
		prefix := reactionKey(k, f.Seq, q.Reader, "")
		return true, kv.Scan(db, prefix, nil, func(key, _ []byte) (bool, error) {
			f.Mine = append(f.Mine, string(key[len(prefix):]))
			return true, nil
		})
	})
	return folds, err
}

// rewindFolds undoes the replies and reactions after q.Head, the newest first. Edits and deletions stay in effect.
func rewindFolds(db pebble.Reader, k RoomKey, q FoldQuery, folds map[uint64]*ReaderFold) error {
	var later []*Entry
	if err := kv.Scan(db, key(prefixEntry, k.NS, k.Room), entryKey(k, q.Head+1), func(key, v []byte) (bool, error) {
		e, err := readEntry(kv.LastNumber(key), v)
		if err == nil && e.Erased == 0 {
			later = append(later, e)
		}
		return true, err
	}); err != nil {
		return err
	}
	for _, e := range slices.Backward(later) {
		if e.Message() {
			replyTo, _ := strconv.ParseUint(string(text.Member(e.JSON, "reply_to")), 10, 64) // 0 after an error
			if f := folds[replyTo]; f != nil && f.Replies > 0 {
				f.Replies--
			}
		} else if f := folds[e.target()]; f != nil && e.Type == TypeReaction {
			if err := f.undoReaction(e, e.User == q.Reader); err != nil {
				return err
			}
		}
	}
	return nil
}

// undoReaction reverts the effect of an entry of type reaction.
func (f *ReaderFold) undoReaction(e *Entry, isMine bool) error {
	var data map[string]json.RawMessage // a struct would also match keys in another case
	var emoji string
	err := json.Unmarshal(text.Member(e.JSON, "data"), &data)
	if err == nil {
		err = json.Unmarshal(data["emoji"], &emoji)
	}
	if err != nil {
		return fmt.Errorf("%w: seq %d: %w", ErrEntry, e.Seq, err)
	}
	isRemoval := string(data["on"]) == "false"
	isSame := func(other string) bool { return text.SameEmoji(other, emoji) }
	i := slices.IndexFunc(f.Reactions, func(r Reaction) bool { return isSame(r.Emoji) })
	if i < 0 {
		i, f.Reactions = len(f.Reactions), append(f.Reactions, Reaction{Emoji: emoji})
	}
	if isMine {
		if f.Mine = slices.DeleteFunc(f.Mine, isSame); isRemoval {
			f.Mine = append(f.Mine, f.Reactions[i].Emoji)
			slices.Sort(f.Mine)
		}
	}
	switch {
	case isRemoval:
		f.Reactions[i].N++
	case f.Reactions[i].N > 1:
		f.Reactions[i].N--
	default:
		f.Reactions = slices.Delete(f.Reactions, i, i+1)
	}
	return nil
}
