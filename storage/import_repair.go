package storage

import (
	"bytes"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Imports of earlier releases kept the JSON of their files, in which erasures could miss a name. RepairImports visits
// the entries and then the state keys of each imported room. It gives them the node's form (import_form.go), indexes
// their names, and repeats the deletions that have missed them.

const keyImportRepair = keyMetaApplied + "si" // key at which RepairImports continues; no record = all are done

// HasUnrepairedImports reports whether the store needs another RepairImports.
func (s *Store) HasUnrepairedImports() (bool, error) {
	next, err := s.read([]byte(keyImportRepair))
	return next != nil, err
}

// beginImportRepair runs when the level reaches 8. A store without imports needs no RepairImports.
func (t *tx) beginImportRepair() {
	if first := t.nextImportedRoom(nil); first != nil {
		t.continueRepairAt(first)
	}
}

func (t *tx) continueRepairAt(next []byte) {
	t.set([]byte(keyImportRepair), append([]byte{recordVersion}, next...))
	t.changed.Migration = true
}

// nextImportedRoom returns the first key to repair in the first imported room from a key of importKey on, or nil.
func (t *tx) nextImportedRoom(from []byte) (first []byte) {
	t.fail(kv.Scan(t.s.db, append([]byte{prefixSearch}, importKind...), from, func(k, v []byte) (bool, error) {
		var p Imported
		if err := decodeRecord(v, &p); err != nil {
			return false, err
		}
		prefix := byte(prefixEntry)
		if p.History != nil { // The node has encoded the entries of a history.
			prefix = prefixState
		}
		first = append([]byte{prefix}, k[1+len(importKind):]...)
		return false, nil
	}))
	return first
}

// repairImports repairs one page. Its command has a batch of its own, so Pebble has all earlier changes.
func (t *tx) repairImports() command.Result {
	stored := t.get([]byte(keyImportRepair))
	if len(stored) == 0 {
		return command.Result{Present: true}
	}
	next := stored[1:]
	for left := migrationPage; next != nil && left > 0 && t.err == nil; left-- {
		next = t.repairRecordsOfRoom(next, &left)
	}
	if next == nil {
		t.del([]byte(keyImportRepair))
	} else {
		t.continueRepairAt(next)
	}
	return command.Result{}
}

// repairRecordsOfRoom repairs the entries or the state keys of one room from a key on, while records are left in the
// page. It returns the key at which the repair continues, or nil at the end.
func (t *tx) repairRecordsOfRoom(from []byte, left *int) (next []byte) {
	room, err := roomOfKey(from)
	if err != nil {
		t.fail(err)
		return nil
	}
	prefix, isEntry := key(from[0], room.NS, room.Room), from[0] == prefixEntry
	t.fail(kv.Scan(t.s.db, prefix, from, func(k, v []byte) (bool, error) {
		if *left <= 0 {
			next = bytes.Clone(k)
			return false, nil
		}
		*left -= 1 + len(v)>>12 // large records count more
		if isEntry {
			return true, t.repairEntry(room, kv.LastNumber(k), v)
		}
		return true, t.repairState(room, string(k[len(prefix):]))
	}))
	switch {
	case next != nil:
		return next
	case isEntry:
		return key(prefixState, room.NS, room.Room)
	}
	return t.nextImportedRoom(append(importKey(room), 0))
}

func (t *tx) repairEntry(room RoomKey, seq uint64, stored []byte) error {
	e, err := decodeEntry(seq, stored)
	if err != nil {
		return err
	}
	normal := normalEntry(e.Type, e.User, e.JSON)
	if bytes.Equal(normal, e.JSON) {
		return nil
	}
	if e.Erased == 0 {
		e.Was = e.size()
	}
	e.JSON = normal
	d := t.room(room)
	t.rewriteEntry(d, e)
	eachNameIn(room, e, func(user string) {
		if mode := t.deletionSince(room.NS, user, e.TS); mode == "" {
			t.indexName(room, user, seq)
		} else if user != e.User { // No deletion has missed a sender, whose name is also outside the JSON.
			t.removeName(d, seq, user, mode)
		}
	})
	return nil
}

func (t *tx) repairState(room RoomKey, name string) error {
	k := stateKey(room, name)
	stored := t.get(k)
	v, err := decodeState(stored)
	if err != nil || !v.set() {
		return err
	}
	normal := normalState(v.JSON)
	if bytes.Equal(normal, v.JSON) {
		return nil
	}
	t.set(k, slices.Concat(stored[:len(stored)-len(v.JSON)], normal))
	user := writerOf(normal)
	setAt, _ := strconv.ParseInt(string(text.Member(normal, "ts")), 10, 64) // Without a time, only today's owner counts.
	if mode := t.deletionSince(room.NS, user, setAt); mode != "" {
		t.removeNameFromState(t.room(room), name, user, mode)
	} else {
		t.indexName(room, user, 0)
	}
	return nil
}
