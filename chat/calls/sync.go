package calls

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// maxSyncRooms is the maximal number of rooms in one Sync.
const maxSyncRooms = 100

// syncWait limits the wait of Sync for entries that its caller has and this node lacks.
const syncWait = time.Second

// SyncInput are the params of Sync.
type SyncInput struct {
	Rooms map[string]uint64 `json:"rooms" doc:"newest seq that the caller has of each room; 0 = none"`
	Limit int               `json:"limit,omitempty" doc:"entries per room, 50 by default, at most 1000"`

	rpc.PageSize
}

// UnmarshalJSON also accepts the rooms without the outer object: {"general":41}.
func (in *SyncInput) UnmarshalJSON(b []byte) error {
	var keys map[string]json.RawMessage
	if err := json.Unmarshal(b, &keys); err != nil {
		return err
	}
	if r, ok := keys["rooms"]; !ok || r[0] != '{' {
		return json.Unmarshal(b, &in.Rooms)
	}
	type plain SyncInput
	return rpc.StrictJSON(b, (*plain)(in))
}

// SyncedRoom has the entries that a caller missed in one room.
type SyncedRoom struct {
	Room     string            `json:"room"`
	From     uint64            `json:"from"`  // first missing entry
	To       uint64            `json:"to"`    // the caller now has all entries up to here
	Gap      bool              `json:"gap"`   // entries are no longer stored, or a restore removed them
	First    uint64            `json:"first"` // oldest entry kept
	Live     bool              `json:"live"`  // To is the head of the room
	Messages []json.RawMessage `json:"messages"`
	Error    *problem.Problem  `json:"error,omitempty"` // why the room cannot be read; the other fields are then zero
}

// Synced is the result of Sync. Direct rooms come first, then the others in byte order of their names. If More is true,
// some rooms have further entries; call Sync again with the To of each room.
type Synced struct {
	Rooms []SyncedRoom `json:"rooms"`
	More  bool         `json:"more"`
}

// AppendJSON appends the result as JSON. The messages keep their bytes.
func (s Synced) AppendJSON(dst []byte) []byte {
	dst = append(dst, `{"rooms":[`...)
	for i := range s.Rooms {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = s.Rooms[i].appendJSON(dst)
	}
	dst = append(dst, `],"more":`...)
	dst = strconv.AppendBool(dst, s.More)
	return append(dst, '}')
}

func (r SyncedRoom) appendJSON(dst []byte) []byte {
	if r.Error == nil {
		return appendPage(dst, &r, &r.Messages)
	}
	dst = problem.AppendString(append(dst, `{"room":`...), r.Room)
	return append(r.Error.AppendJSON(append(dst, `,"error":`...)), '}')
}

// syncedBytes is an upper bound for the size of a room in the answer, without its name and messages.
const syncedBytes = 160

// Sync returns the entries that the caller missed in the given rooms, up to a limit. A room that cannot be read has an
// Error; the others are not affected.
func (c *Calls) Sync(ctx context.Context, id auth.Identity, in SyncInput) (Synced, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultHistory, maxHistory)
	if err != nil {
		return Synced{}, err
	}
	if len(in.Rooms) > maxSyncRooms {
		return Synced{}, problem.New(problem.BadPayload, "rooms: at most %d rooms at a time.", maxSyncRooms)
	}
	budget := in.Bytes()
	out := Synced{Rooms: make([]SyncedRoom, 0, len(in.Rooms))}
	readable := make([]*storage.Room, 0, len(in.Rooms))
	catchUp := sync.OnceValue(func() bool { return c.catchUp(ctx) })
	for _, name := range syncOrder(in.Rooms) {
		room, err := c.readLog(id, name)
		r := SyncedRoom{Room: name}
		switch have := in.Rooms[name]; {
		case err != nil || have <= room.Head.Seq:
		case catchUp():
			room, err = c.readLog(id, name)
		default: // The caller may come from a node that is ahead, so it has missed nothing that this node knows.
			r.From, r.To, r.First, r.Live = have+1, have, room.Head.First, true
			room = nil
		}
		if err != nil {
			r.Room, r.Error = name[:min(len(name), topic.MaxRoom)], rpc.ProblemFrom(err)
			budget -= len(r.appendJSON(nil))
		} else {
			budget -= len(name) + syncedBytes
		}
		out.Rooms, readable = append(out.Rooms, r), append(readable, room)
	}
	var w *window // One window has the budgets of all rooms.
	for i, room := range readable {
		if room == nil {
			continue
		}
		if w == nil {
			w = c.windowOf(room, false, budget)
		}
		w.room, w.view = room, c.cfg.Store.ViewOf(room)
		live, err := w.syncRoom(&out.Rooms[i], in.Rooms[room.Key.Room], limit)
		if err != nil {
			return Synced{}, c.StoreError(err)
		}
		out.More = out.More || !live
	}
	return out, nil
}

// catchUp waits briefly until this node has all acknowledged writes, and reports whether it has them.
func (c *Calls) catchUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, syncWait)
	defer cancel()
	return c.cfg.Barrier == nil || c.cfg.Barrier(ctx) == nil
}

// syncRoom fills in r for a caller who has all entries up to and including have.
func (w *window) syncRoom(r *SyncedRoom, have uint64, limit int) (live bool, err error) {
	head := w.room.Head
	if have > head.Seq { // the room was restored to an earlier state; only its head is certain
		have, r.Gap = head.Seq, true
	}
	have = w.room.Start(have+1) - 1
	r.From, r.To, r.First, r.Live = have+1, head.Seq, head.First, true
	r.Gap = r.Gap || have+1 < head.First || head.HoleAfter(have+1)
	if have == head.Seq {
		return true, nil
	}
	if w.work <= 0 {
		r.To, r.Live = have, false
		return false, nil
	}
	got, next, more, err := w.forward(have+1, head.Seq, limit)
	if err != nil {
		return false, err
	}
	if more {
		r.To, r.Live = max(next, have), false
	}
	r.Messages = w.raw(got)
	return r.Live, w.err
}

// syncOrder returns the rooms with direct rooms first, since users usually read those first.
func syncOrder(rooms map[string]uint64) []string {
	names := make([]string, 0, len(rooms))
	for name := range rooms {
		names = append(names, name)
	}
	slices.SortFunc(names, func(a, b string) int {
		if da, db := topic.IsDirect(a), topic.IsDirect(b); da != db {
			if da {
				return -1
			}
			return 1
		}
		if a < b {
			return -1
		}
		return 1
	})
	return names
}
