package calls

import (
	"slices"

	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/storage"
)

// After a raid, a whole audience asks for a page with skip_deleted that lies behind thousands of stubs and deletions.
// So a node remembers the long runs of entries without a message. They stay valid, because no stub becomes a message.
const (
	examinedForDeleted = 3 * examined
	minDeletedRun      = 2 * backwardChunk // seqs
	maxDeletedRuns     = 64                // of one room
	roomsWithRuns      = 1024
)

// roomVersion distinguishes a room from an earlier one of the same name.
type roomVersion struct {
	key     storage.RoomKey
	madePos uint64
}

// deletedRuns has the known runs of each room. A stored slice is never changed.
type deletedRuns struct {
	byRoom *lru.Map[roomVersion, []storage.SeqRange]
}

func newDeletedRuns() deletedRuns {
	return deletedRuns{lru.New[roomVersion, []storage.SeqRange](roomsWithRuns)}
}

func (d deletedRuns) of(room *storage.Room) *runFinder {
	f := &runFinder{all: d, room: roomVersion{room.Key, room.MadePos}}
	f.known, _ = d.byRoom.Get(f.room)
	return f
}

// runFinder skips and records runs while a page is read backwards. A nil finder does nothing.
type runFinder struct {
	all   deletedRuns
	room  roomVersion
	known []storage.SeqRange
	run   storage.SeqRange // the run that is being read; zero = none
}

// skip returns the newest seq up to the given one that is in no known run.
func (f *runFinder) skip(seq uint64) uint64 {
	for f != nil {
		i := slices.IndexFunc(f.known, func(r storage.SeqRange) bool { return r.From <= seq && seq <= r.To })
		if i < 0 {
			break
		}
		f.run = storage.SeqRange{From: f.known[i].From, To: max(f.run.To, f.known[i].To)}
		seq = f.run.From - 1
	}
	return seq
}

// add takes the next earlier entry.
func (f *runFinder) add(e *storage.Entry) {
	switch {
	case f == nil:
	case e.Message() && (e.Erased == 0 || e.Expiry != 0): // A correction of the time can undo an expiry.
		f.endRun()
	default:
		f.run = storage.SeqRange{From: e.Seq, To: max(f.run.To, e.Seq)}
	}
}

// endRun stores the current run if it is long. It replaces the known runs that it contains.
func (f *runFinder) endRun() {
	if f == nil {
		return
	}
	run := f.run
	f.run = storage.SeqRange{}
	if run.To-run.From < minDeletedRun || slices.Contains(f.known, run) {
		return
	}
	f.all.byRoom.Update(f.room, func(runs []storage.SeqRange, _ bool) []storage.SeqRange {
		runs = slices.DeleteFunc(slices.Clone(runs), func(r storage.SeqRange) bool {
			return r.From >= run.From && r.To <= run.To
		})
		return append(runs[max(0, len(runs)+1-maxDeletedRuns):], run)
	})
}
