package storage

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// The last activity of a user is one number. Each node commits it for many users at once, at most once a minute per
// user. Connecting and disconnecting therefore adds nothing to the log.

const activeVersion = 1

func activeKey(ns, user string) []byte { return appendName(key(prefixActive, ns), user) }

func decodeActive(b []byte) (int64, error) {
	if b == nil {
		return 0, nil
	}
	r := readRecord(b, activeVersion)
	at := int64(r.Uvarint())
	if !r.End() {
		return 0, fmt.Errorf("%w: last activity", r.Fault(ErrEntry))
	}
	return at, nil
}

func (t *tx) active(c *command.Active) command.Result {
	for _, u := range c.Users {
		// nodes commit activity up to a minute late
		if !t.serves(u.NS) || (t.has(since.DeletedUsers) && t.deleted(u.NS, u.User)) {
			continue
		}
		if resumedAt := t.placement(u.NS).ResumedAt; resumedAt > 0 && u.At <= resumedAt { // of the former owner
			continue
		}
		k := activeKey(u.NS, u.User)
		was, err := decodeActive(t.get(k))
		if err != nil {
			t.fail(fmt.Errorf("user %q: %w", u.User, err))
			return command.Result{}
		}
		if at := min(u.At, t.now); at > was || was > t.now { // A correction of log time leaves was in the future.
			t.set(k, binary.AppendUvarint([]byte{activeVersion}, uint64(at)))
			if t.isCounted(k) && (was == 0 || MonthOf(at) > MonthOf(was)) {
				t.countActive(u.NS, u.User, at)
			}
		}
	}
	return command.Result{}
}

// LastActive returns the committed time of a user's last activity in ms; 0 = never.
func (s *Store) LastActive(ns, user string) (int64, error) {
	b, err := s.read(activeKey(ns, user))
	if err != nil {
		return 0, err
	}
	at, err := decodeActive(b)
	if err != nil {
		return 0, fmt.Errorf("user %q: %w", user, err)
	}
	return at, nil
}

// Namespaces returns, in byte order, the namespaces that have a room, a session, a user or recorded activity.
func (s *Store) Namespaces() (out []string, err error) {
	found := map[string]struct{}{}
	err = s.snapshot(func(r pebble.Reader) error {
		for i := range recordKinds {
			if !recordKinds[i].showsNamespace {
				continue
			}
			prefix := recordKinds[i].prefix[0]
			from, to := []byte{prefix}, []byte{prefix + 1}
			for more := true; more; { // reads one key per namespace
				more = false
				if err := kv.ScanRange(r, from, to, func(k, _ []byte) (bool, error) {
					n, err := splitNames(k, 1)
					if err != nil {
						return false, err
					}
					found[n[0]] = struct{}{}
					from, more = kv.End(key(prefix, n[0])), true
					return false, nil
				}); err != nil {
					return err
				}
			}
		}
		return nil
	})
	return slices.Sorted(maps.Keys(found)), err
}
