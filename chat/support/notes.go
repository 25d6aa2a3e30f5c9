package support

import (
	"fmt"

	"github.com/madang-chat/madang/storage"
)

// noteIndex has the notes of a desk by conversation. It reads the room desk once, at the first erasure, and later only its
// new entries. An edit cannot take a note out of it.
type noteIndex struct {
	seqs map[string][]uint64
	read uint64 // the last entry that seqs covers
}

// find returns the seqs of the notes about a conversation that are not deleted.
func (x *noteIndex) find(store *storage.Store, ns, id string) ([]uint64, error) {
	k := deskRoomOf(ns)
	if err := x.catchUp(store, k); err != nil {
		return nil, fmt.Errorf("read the notes: %w", err)
	}
	var left []uint64
	for _, seq := range x.seqs[id] {
		e, err := store.View(k).Record().Get(seq)
		if err != nil {
			return nil, fmt.Errorf("read note %d: %w", seq, err)
		}
		if e != nil && e.Erased == 0 {
			left = append(left, seq)
		}
	}
	if left == nil {
		delete(x.seqs, id)
	}
	return left, nil
}

func (x *noteIndex) catchUp(store *storage.Store, k storage.RoomKey) error {
	room, err := store.Room(k)
	if err != nil || room == nil {
		return err
	}
	if x.seqs == nil {
		x.seqs = map[string][]uint64{}
	}
	for e, err := range store.View(k).Record().Forward(x.read+1, room.Head.Seq) {
		if err != nil {
			return err
		}
		x.read = e.Seq
		if e.Type == typeNote && e.Erased == 0 {
			id := fieldOf[string](e.JSON, "data", "conversation")
			x.seqs[id] = append(x.seqs[id], e.Seq)
		}
	}
	return nil
}
