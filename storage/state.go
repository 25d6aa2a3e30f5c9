package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// maxTombstones limits the tombstones of deleted keys in a room. They keep the version, so that a key that is set again
// continues it. Stored sessions get them when they resume.
const maxTombstones = 1000

const (
	stateVersion        = 1
	stateVersionTomb    = 2
	stateVersionTombPos = 3 // from level 3 on
)

func stateKey(r RoomKey, name string) []byte { return appendName(key(prefixState, r.NS, r.Room), name) }

// decodeState decodes a stored value: version, uvarint ver, the delivered JSON. The JSON of a deleted key has
// "deleted":true. Version 3 has the position of the deletion after ver.
func decodeState(b []byte) (v StateValue, err error) {
	if b == nil {
		return v, nil
	}
	v.Deleted = len(b) > 0 && (b[0] == stateVersionTomb || b[0] == stateVersionTombPos)
	version := byte(stateVersion)
	if v.Deleted {
		version = b[0]
	}
	r := readRecord(b, version)
	v.Ver = r.Uvarint()
	if version == stateVersionTombPos {
		v.deletedPos = r.Uvarint()
	}
	v.JSON = r.Rest
	if r.Bad || len(r.Rest) == 0 {
		return v, fmt.Errorf("%w: state key", r.Fault(ErrEntry))
	}
	return v, nil
}

// set reports whether the key has a value and is not deleted.
func (v *StateValue) set() bool { return v.JSON != nil && !v.Deleted }

func (t *tx) setState(c *command.SetState) command.Result {
	if c.Epoch != 0 && t.fenced(SessionID{NS: c.Room.NS, User: c.From.User, Client: c.Session}, c.Epoch) {
		return command.Result{Outcome: command.Fenced}
	}
	role, refused := t.checkStateWriter(c)
	if refused.Outcome != command.Done {
		return refused
	}
	d := t.room(c.Room)
	switch standing := t.rank(d, c.From); {
	case standing < rankMember && d.settings.IsPublicManaged():
		return governedByBackend("only its staff can set state keys")
	case standing < rankMember:
		return command.Result{Outcome: command.NotMember, Detail: "only members can set state keys; join the room first"}
	case d.settings.StateBy == command.StateByOperators && standing < rankOperator:
		return command.Result{Outcome: command.Forbidden, Detail: "only operators, owners and admins can set state keys in this room"}
	}
	old := t.get(stateKey(d.key, c.Key))
	was, err := decodeState(old)
	if err != nil {
		t.fail(fmt.Errorf("room %q, %w %q", c.Room.Room, err, c.Key))
		return command.Result{}
	}
	if r := t.checkCondition(c.If, was.Version); r.Outcome != command.Done {
		return r
	}
	ver, has := was.Ver, uint64(0)
	if was.set() {
		has = ver
	}
	if c.IfVer != nil && *c.IfVer != has {
		detail := fmt.Sprintf("state %s has version %d, not %d", c.Key, has, *c.IfVer)
		return command.Result{Outcome: command.Conflict, Detail: detail}.WithVersion(has)
	}
	if c.Data == nil && !was.set() {
		return command.Result{Present: true, Seq: d.head.Seq, TS: d.head.TS}.WithVersion(ver)
	}
	// A desk must keep serving a held conversation, and its log contains each change of the status.
	if was.set() && d.isOnHold() && c.From.User != command.SupportUser {
		return d.checkHold("a state value cannot be replaced or deleted")
	}
	if !was.set() && c.Data != nil && c.MaxKeys > 0 && d.settings.States >= c.MaxKeys {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.state_keys",
			Detail: fmt.Sprintf("the room has %d state keys, which is the limit; delete one first", d.settings.States),
		}
	}
	t.countState(d, old != nil, was.set(), c.Data != nil)
	t.indexName(d.key, c.From.User, 0)
	ver++
	ts := max(t.now, d.head.TS)
	b := stateJSON(t, d, c, ver, ts, role)
	k := stateKey(d.key, c.Key)
	switch {
	case c.Data != nil:
		t.set(k, append(binary.AppendUvarint([]byte{stateVersion}, ver), b...))
	default:
		if d.settings.Tombs > maxTombstones {
			t.deleteTombstones(d)
		}
		t.set(k, append(t.beginTombstone(ver), b...))
	}
	by := StateWriter{}
	if c.Session != "" {
		by = StateWriter{User: strings.Clone(c.From.User), Client: strings.Clone(c.Session)}
	}
	t.changed.state(StateName{Room: d.key, Key: strings.Clone(c.Key)}, by)
	return command.Result{Seq: d.head.Seq, TS: ts}.WithVersion(ver)
}

// beginTombstone returns a stored tombstone without its JSON. From level 3 on a deletion takes a position, which orders it
// among the subscriptions of stored sessions.
func (t *tx) beginTombstone(ver uint64) []byte {
	if !t.has(since.TimedTombstones) {
		return binary.AppendUvarint([]byte{stateVersionTomb}, ver)
	}
	t.meta.Pos++
	return binary.AppendUvarint(binary.AppendUvarint([]byte{stateVersionTombPos}, ver), t.meta.Pos)
}

// deleteTombstones deletes the older half of a room's tombstones, and all of them below level 3. The count includes the key
// being deleted, which is written afterwards.
func (t *tx) deleteTombstones(d *draft) {
	var all []StateValue
	prefix := key(prefixState, d.key.NS, d.key.Room)
	t.eachKey(prefix, kv.End(prefix), func(k, b []byte) {
		if v, err := decodeState(b); err != nil {
			t.fail(fmt.Errorf("room %q, %w %q", d.key.Room, err, k))
		} else if v.Deleted {
			all = append(all, StateValue{Key: string(k[len(prefix):]), deletedPos: v.deletedPos})
		}
	})
	kept := 0
	if t.has(since.TimedTombstones) {
		kept = min(len(all), maxTombstones/2)
		slices.SortFunc(all, func(a, b StateValue) int {
			return cmp.Or(cmp.Compare(a.deletedPos, b.deletedPos), strings.Compare(a.Key, b.Key))
		})
	}
	for _, v := range all[:len(all)-kept] {
		t.del(stateKey(d.key, v.Key))
	}
	d.changeSettings().Tombs = uint64(kept) + 1
}

// countState updates the room's numbers of set keys and of tombstones.
func (t *tx) countState(d *draft, known, was, is bool) {
	if was == is {
		return
	}
	st := d.changeSettings()
	if is {
		st.States++
		if known {
			st.Tombs--
		}
	} else {
		st.States--
		st.Tombs++
	}
}

// stateJSON returns the delivered form of the value.
func stateJSON(t *tx, d *draft, c *command.SetState, ver uint64, ts int64, role Role) []byte {
	b := append(t.json[:0], `{"room":"`...)
	b = append(append(b, d.key.Room...), `","key":"`...)
	b = append(append(b, c.Key...), `","ver":`...)
	b = strconv.AppendUint(b, ver, 10)
	b = strconv.AppendUint(append(b, `,"seq":`...), d.head.Seq, 10)
	b = strconv.AppendInt(append(b, `,"ts":`...), ts, 10)
	b = appendFrom(b, t.currentSender(d.key.NS, c.From), role, "")
	if c.Data == nil {
		b = append(b, `,"deleted":true`...)
	} else {
		if c.Base64 {
			b = append(b, `,"encoding":"base64"`...)
		}
		b = append(append(b, `,"data":`...), c.Data...)
	}
	b = append(b, '}')
	t.json = b
	return bytes.Clone(b)
}

// StateValue is the last value of a state key, in its delivered form. Deleted keys have one until their tombstone is
// removed.
type StateValue struct {
	Key     string
	Ver     uint64
	JSON    []byte
	Deleted bool

	deletedPos uint64 // position of the deletion; 0 = it was before level 3
}

// DeletedAfter reports whether the key was deleted after a position. A deletion from before level 3 always counts as later.
func (v *StateValue) DeletedAfter(pos uint64) bool {
	return v.Deleted && (v.deletedPos == 0 || v.deletedPos > pos)
}

// State returns the value of a state key. It is nil if the key was never set, or if its tombstone was removed.
func (s *Store) State(k RoomKey, name string) (*StateValue, error) {
	b, err := s.read(stateKey(k, name))
	if b == nil || err != nil {
		return nil, err
	}
	v, err := decodeState(b)
	if err != nil {
		return nil, fmt.Errorf("room %q, %w %q", k.Room, err, name)
	}
	v.Key, v.JSON = name, text.WholeJSON(slices.Clone(v.JSON))
	return &v, nil
}

// States calls f for each state key that is set in the room, in byte order, starting after the given name, until f
// returns false. With deleted it includes the tombstones. f must not use the store.
func (s *Store) States(k RoomKey, after string, deleted bool, f func(StateValue) (more bool)) error {
	prefix := key(prefixState, k.NS, k.Room)
	start := prefix
	if after != "" {
		start = append(stateKey(k, after), 0)
	}
	return s.snapshot(func(r pebble.Reader) error {
		return kv.Scan(r, prefix, start, func(key, b []byte) (bool, error) {
			v, err := decodeState(b)
			if err != nil {
				return false, fmt.Errorf("room %q, %w %q", k.Room, err, key)
			}
			v.Key, v.JSON = string(key[len(prefix):]), text.WholeJSON(slices.Clone(v.JSON))
			return v.Deleted && !deleted || f(v), nil
		})
	})
}

// checkStateWriter applies the rules that state values share with messages, and returns the writer's role.
func (t *tx) checkStateWriter(c *command.SetState) (Role, command.Result) {
	if r := t.checkAccount(c.Room.NS, c.From.User); r.Outcome != command.Done {
		return "", r
	}
	d := t.room(c.Room)
	if !d.exists() {
		return "", noRoom(c.Room)
	}
	role, r := t.checkWriter(d, c.From)
	if r.Outcome != command.Done {
		return "", r
	}
	return role, t.checkBlocks(d, c.From)
}
