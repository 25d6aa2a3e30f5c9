package calls

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// SyncToken says which list of rooms a client has. A forged one only makes that client miss its own rows.
//
// The store keeps nothing of a membership that has ended. So the token has a digest of the list's rooms, and a client
// that has missed a removal gets the whole list.
type SyncToken struct {
	storage.Revision

	Digest uint64 // EmptyDigest plus the RoomDigest of each room
}

// EmptyDigest returns the digest of a list without rooms. It includes the rights on which rows depend.
func EmptyDigest(id auth.Identity) uint64 {
	return xxhash.Sum64String(fmt.Sprint(id.Login(), "/", id.Admin, getsPreviews(id)))
}

// RoomDigest returns what a room adds to the digest of a list.
func RoomDigest(room string) uint64 { return xxhash.Sum64String(room) }

// AppendTo appends the token as clients get it.
func (t SyncToken) AppendTo(b []byte) []byte {
	raw := make([]byte, 0, 4*binary.MaxVarintLen64)
	for _, v := range [...]uint64{uint64(t.Era), t.Index, uint64(t.Time), t.Digest} {
		raw = binary.AppendUvarint(raw, v)
	}
	return base64.RawURLEncoding.AppendEncode(append(b, topic.SyncTokenPrefix...), raw)
}

// ParseSyncToken returns the zero token for a text that it cannot read. A newer release may have written it.
func ParseSyncToken(text string) SyncToken {
	raw, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, topic.SyncTokenPrefix))
	var v [4]uint64
	r := bytes.NewReader(raw)
	for i := 0; i < len(v) && err == nil; i++ {
		v[i], err = binary.ReadUvarint(r)
	}
	if err != nil || r.Len() > 0 {
		return SyncToken{}
	}
	return SyncToken{storage.Revision{Era: int64(v[0]), Index: v[1], Time: int64(v[2])}, v[3]}
}

// RoomList has the rooms of a user. It includes all changes up to its revision.
type RoomList struct {
	Revision storage.Revision
	Rooms    []string // in byte order

	store *storage.Store
	id    auth.Identity
	marks []storage.Mark // of each room
}

// ReadRoomList reads the rooms of a user. It returns nil if they are more than most; 0 = no limit.
func ReadRoomList(store *storage.Store, id auth.Identity, most int) (*RoomList, error) {
	l := &RoomList{Revision: store.Revision(), store: store, id: id}
	fits := true
	err := store.UserMarks(id.Namespace, id.User, "", func(room string, m storage.Mark) bool {
		l.Rooms, l.marks = append(l.Rooms, room), append(l.marks, m)
		fits = most <= 0 || len(l.Rooms) <= most
		return fits
	})
	if err != nil || !fits {
		return nil, err
	}
	return l, nil
}

// Since returns the rooms whose rows a client with a token needs, those with the newest messages first. With isReset
// these are all, and the client must drop its other rooms.
func (l *RoomList) Since(token SyncToken) (rooms []string, isReset bool, err error) {
	isReset = token.Era == 0 || token.Era != l.Revision.Era
	if !isReset {
		var digest uint64
		if rooms, digest, err = l.changedSince(token.Revision); err != nil {
			return nil, false, err
		}
		isReset = digest != token.Digest
	}
	if isReset {
		rooms = slices.Clone(l.Rooms)
	}
	return rooms, isReset, l.sortByNewest(rooms)
}

// changedSince also returns the digest of the rooms in which the user has been a member since the revision.
func (l *RoomList) changedSince(since storage.Revision) (rooms []string, digest uint64, err error) {
	digest = EmptyDigest(l.id)
	for i, room := range l.Rooms {
		hasChanged, wasListed, err := l.compare(room, &l.marks[i], since)
		if err != nil {
			return nil, 0, err
		}
		if hasChanged {
			rooms = append(rooms, room)
		}
		if wasListed {
			digest += RoomDigest(room)
		}
	}
	return rooms, digest, nil
}

func (l *RoomList) compare(room string, mark *storage.Mark, since storage.Revision) (hasChanged, wasListed bool, err error) {
	r, err := l.store.Room(storage.RoomKey{NS: l.id.Namespace, Room: room})
	if r == nil {
		return true, false, err
	}
	if hasChanged, err = l.store.HasRowChanged(r, l.id.User, mark, since); !hasChanged || err != nil {
		return false, true, err
	}
	m, err := l.store.Member(r.Key, l.id.User)
	return true, m.Role != "" && m.At <= since.Time && (m.Banned <= since.Time || l.id.Admin), err
}

func (l *RoomList) sortByNewest(rooms []string) error {
	places := make([]newestPlace, len(rooms))
	for i, room := range rooms {
		r, err := l.store.Room(storage.RoomKey{NS: l.id.Namespace, Room: room})
		if err != nil {
			return err
		}
		if places[i].room = room; r != nil {
			places[i].ts = cmp.Or(r.Head.SaidTS, r.Head.TS)
		}
	}
	slices.SortFunc(places, newestPlace.compare)
	for i := range places {
		rooms[i] = places[i].room
	}
	return nil
}
