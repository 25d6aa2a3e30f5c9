package storage

import (
	"math"
	"strconv"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// A clear deletes the viewers' messages of the last minutes in three steps, because thousands of deletions for each of
// thousands of readers would stall the room:
//
//  1. Its entry and the room's settings name the range, which live screens remove immediately.
//  2. A bulk deletion replaces the messages by stubs, at full speed and without entries.
//  3. The leader appends the entries of type delete that other clients need, at a limited rate and newest first.

// MaxClearSeconds limits the age of the messages that a clear deletes to an hour.
const MaxClearSeconds = 60 * 60

func (t *tx) clearMessages(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	switch {
	case d.settings.Kind != command.Public:
		return nil, refused("only a public room can be cleared; in others, mute or ban with delete_messages")
	case c.DeleteSeconds <= 0 || c.DeleteSeconds > MaxClearSeconds:
		return nil, refused("seconds must be between 1 and %d", MaxClearSeconds)
	}
	since := max(t.now, d.head.TS) - c.DeleteSeconds*1000
	return &actResult{extra: strconv.AppendInt([]byte(`,"since":`), since, 10), after: func(e *Entry) uint64 {
		st := d.changeSettings()
		st.ClearSeq, st.ClearSince = e.Seq, since
		return 0
	}}, command.Result{}
}

// erasedPage lists messages that a clear has erased, and that still need their entries of type delete.
type erasedPage struct {
	Action uint64   `cbor:"1,keyasint"` // seq of the clear's entry
	Seqs   []uint64 `cbor:"2,keyasint"`
}

// erasedPageKey sorts the newest page first. The seq of a message identifies a page, since each is erased only once.
func erasedPageKey(k RoomKey, newest uint64) []byte {
	return kv.AppendNumber(key(prefixErasedPage, k.NS, k.Room), math.MaxUint64-newest)
}

func (t *tx) publishDeletions(c *command.PublishDeletions) command.Result {
	d, k := t.room(c.Room), erasedPageKey(c.Room, c.Page)
	page := findRecord[erasedPage](t, k)
	if page == nil {
		return command.Result{Present: true}
	}
	t.del(k)
	if action := t.existingEntry(d, page.Action); action != nil { // Otherwise retention has removed the messages too.
		for _, seq := range page.Seqs {
			if d.head.has(seq) {
				t.pushDeletion(d, t.moderatorOf(d, action), seq)
			}
		}
	}
	return command.Result{Seq: d.head.Seq}
}

// UnpublishedDeletions returns the next command for each room whose erased messages still need their entries.
func (s *Store) UnpublishedDeletions() (pages []*command.PublishDeletions, err error) {
	prefix := []byte{prefixErasedPage}
	err = s.snapshot(func(r pebble.Reader) (err error) {
		for next := prefix; next != nil && err == nil; {
			start := next
			next = nil
			err = kv.Scan(r, prefix, start, func(k, _ []byte) (bool, error) {
				room, err := roomOfKey(k)
				pages = append(pages, &command.PublishDeletions{Room: room, Page: math.MaxUint64 - kv.LastNumber(k)})
				next = kv.End(key(prefixErasedPage, room.NS, room.Room))
				return false, err
			})
		}
		return err
	})
	return pages, err
}
