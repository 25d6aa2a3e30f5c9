package transfer

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"slices"
	"sort"
	"strconv"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// This file finds what earlier imports of a history have left.

// historyIndex has the seqs of imported messages by their ids. It reads those of earlier imports only if it needs one.
type historyIndex struct {
	store  *storage.Store
	room   storage.RoomKey
	unread uint64 // the entries up to this seq are not loaded

	earlier, added []importedSeq // ascending by id
	written        []writtenSeq  // the loaded messages that were written in Madang, ascending
	removed        []uint64      // seqs of the loaded messages that are gone, ascending; 0 stands for all trimmed ones
	accounted      int           // the elements of removed below this index stand for earlier ids of the file
	departed       map[string]bool
	pardoned       map[string]bool // a ban or mute was lifted in Madang
	hasOwnTexts    bool            // a loaded message or edit was written in Madang
}

type importedSeq struct {
	id  HistoryID
	seq uint64
}

type writtenSeq struct {
	seq  uint64
	user string
}

func (x *historyIndex) add(id HistoryID, seq uint64) { x.added = append(x.added, importedSeq{id, seq}) }

func (x *historyIndex) dropLast(n int) { x.added = x.added[:len(x.added)-n] }

// seqOf returns 0 for an unknown id.
func (x *historyIndex) seqOf(id HistoryID) (seq uint64, err error) {
	all := x.added
	if id != 0 && (len(all) == 0 || id < all[0].id) {
		err = x.load()
		all = x.earlier
	}
	if i, ok := slices.BinarySearchFunc(all, id, func(m importedSeq, id HistoryID) int { return cmp.Compare(m.id, id) }); ok {
		seq = all[i].seq
	}
	return seq, err
}

// accountFor reports whether an earlier import has stored a message. A removed message has lost its id, so it stands
// for one id between those of its neighbours. The index must be loaded.
func (x *historyIndex) accountFor(id HistoryID) bool {
	i := sort.Search(len(x.earlier), func(i int) bool { return x.earlier[i].id >= id })
	from, to := uint64(0), uint64(math.MaxUint64)
	if i > 0 {
		from = x.earlier[i-1].seq
	}
	if i < len(x.earlier) {
		to = x.earlier[i].seq
		if x.earlier[i].id == id {
			return true
		}
	}
	j, _ := slices.BinarySearch(x.removed, from)
	j = max(j, x.accounted)
	if j == len(x.removed) || x.removed[j] >= to {
		return false
	}
	if x.removed[j] != 0 {
		x.accounted = j + 1
	}
	return true
}

// seqUpTo returns the seq of the newest message whose id is at most id, or 0. The index must be loaded.
func (x *historyIndex) seqUpTo(id HistoryID) uint64 {
	for _, all := range [][]importedSeq{x.added, x.earlier} {
		if n := sort.Search(len(all), func(i int) bool { return all[i].id > id }); n > 0 {
			return all[sort.Search(n, func(i int) bool { return all[i].id == all[n-1].id })].seq
		}
	}
	return 0
}

// nextWritten returns the first message after a seq that somebody other than reader wrote in Madang, or the highest
// number. The index must be loaded.
func (x *historyIndex) nextWritten(after uint64, reader string) uint64 {
	for _, m := range x.written[sort.Search(len(x.written), func(i int) bool { return x.written[i].seq > after }):] {
		if m.user != reader {
			return m.seq
		}
	}
	return math.MaxUint64
}

func (x *historyIndex) load() error {
	if x.unread == 0 {
		return nil
	}
	room, err := x.store.Room(x.room)
	if room == nil {
		return err
	}
	x.departed, x.pardoned = map[string]bool{}, map[string]bool{}
	if room.IsTrimmed() {
		x.removed = append(x.removed, 0)
	}
	for e, err := range x.store.View(x.room).Record().Forward(1, x.unread) {
		if err != nil {
			return err
		}
		x.note(e)
	}
	// Any writer can set meta. The sort is stable, so the older message with an id counts.
	slices.SortStableFunc(x.earlier, func(a, b importedSeq) int { return cmp.Compare(a.id, b.id) })
	x.unread = 0
	return nil
}

func (x *historyIndex) note(e *storage.Entry) {
	var fields struct {
		Event string `json:"event"`
		User  string `json:"user"`
	}
	if id := importIDOf(e); id != 0 {
		x.earlier = append(x.earlier, importedSeq{id, e.Seq})
	} else if e.Erased != 0 {
		x.removed = append(x.removed, e.Seq)
	} else if e.Message() || e.Type == storage.TypeEdit {
		x.hasOwnTexts = true
		if e.Message() && !e.IsSilent() {
			x.written = append(x.written, writtenSeq{e.Seq, e.User})
		}
	}
	if e.Type != storage.TypeSystem || json.Unmarshal(text.Member(e.JSON, "data"), &fields) != nil {
		return
	}
	switch fields.Event {
	case "left", "removed", "banned":
		x.departed[fields.User] = true
	case "unbanned", "unmuted":
		x.pardoned[fields.User] = true
	}
}

// importIDOf returns the id of an imported message, or 0.
func importIDOf(e *storage.Entry) (id HistoryID) {
	var meta map[string]json.RawMessage // a struct would also match the app's keys in another letter case
	if !e.Message() || json.Unmarshal(text.Member(e.JSON, "meta"), &meta) != nil ||
		json.Unmarshal(meta["import_id"], &id) != nil {
		return 0
	}
	return id
}

const importsPage = 500

// ImportsInput are the params of imports.list.
type ImportsInput struct {
	After string `json:"after,omitempty" doc:"next of the last page"`
}

// ImportedSource is a room with the history of another system.
type ImportedSource struct {
	Room   string `json:"room"`
	Source string `json:"source" doc:"name of the room in the other system"`
	LastID string `json:"last_id" doc:"id of the newest imported message, in decimal"`
	Done   bool   `json:"done" doc:"an import has ended, so the room is open"`

	Size RoomSize `json:"size,omitzero" doc:"only if the retention limits it"`
}

// ImportsPage is a page of imports.list.
type ImportsPage struct {
	Rooms      []ImportedSource `json:"rooms" doc:"in the order of their ids"`
	More       bool             `json:"more"`
	Next       string           `json:"next,omitempty"`
	MaxMessage int              `json:"max_message" doc:"bytes of data that an imported message may have; 0 = no limit"`

	Retention ImportLimits `json:"retention,omitzero" doc:"an import that exceeds it fails without accept_loss"`
	UsersLeft *int64       `json:"users_left,omitempty" doc:"free places of the namespace's max_users, if it has one"`
}

// Imports lists the imported histories, so that a converter can leave out what a room has.
func (s *Service) Imports(_ context.Context, id auth.Identity, in ImportsInput) (ImportsPage, error) {
	if !id.Admin {
		return ImportsPage{}, problem.New(problem.Forbidden, "Only admins may import rooms.")
	}
	out := ImportsPage{Rooms: []ImportedSource{}, MaxMessage: s.calls.MaxMessage()}
	out.Retention = s.importLimits(id.Namespace)
	if most := s.cfg.Store.Tenant(id.Namespace).MaxUsers; most > 0 {
		out.UsersLeft = new(max(most-s.cfg.Store.Usage(id.Namespace).Users, 0))
	}
	err := s.cfg.Store.Histories(id.Namespace, in.After, func(room string, p *storage.Imported) bool {
		if out.More = len(out.Rooms) == importsPage; out.More {
			out.Next = out.Rooms[importsPage-1].Room
		} else {
			out.Rooms = append(out.Rooms, ImportedSource{
				Room: room, Source: p.History.Source, LastID: strconv.FormatUint(p.History.LastID, 10), Done: p.Room == nil,
			})
		}
		return !out.More
	})
	limitsSize := out.Retention.Entries > 0 || out.Retention.Bytes > 0
	for i := 0; limitsSize && i < len(out.Rooms) && err == nil; i++ {
		var room *storage.Room
		room, err = s.cfg.Store.PeekRoom(storage.RoomKey{NS: id.Namespace, Room: out.Rooms[i].Room})
		out.Rooms[i].Size = sizeOf(room)
	}
	if err != nil {
		return ImportsPage{}, s.calls.StoreError(err)
	}
	return out, nil
}
