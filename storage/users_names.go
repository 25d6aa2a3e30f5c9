package storage

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"sort"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
)

// userNames keeps the user index of each searched namespace in memory, as one text. A search for a part of a name reads
// all of it, which takes much longer from the store. Keys that came later are in a short list, and the text is made again
// when that list has dropped one of them. Deleted keys stay, since the search checks each match in the store.
type userNames struct {
	mu    sync.Mutex // held while a text is made, so Apply never takes it
	texts map[string]nameText

	addedMu sync.Mutex
	added   []indexedUser // oldest first
	dropped uint64        // number of keys before added
}

type nameText struct {
	rows *nameRows // nil = too large
	made uint64    // number of added keys that it has
}

// indexedUser is a key of the user index.
type indexedUser struct{ ns, found, user string }

func (a indexedUser) compare(b indexedUser) int {
	return cmp.Or(cmp.Compare(a.found, b.found), cmp.Compare(a.user, b.user))
}

const maxAddedNames = 4096

// add records the keys of a committed batch.
func (n *userNames) add(keys []indexedUser) {
	n.addedMu.Lock()
	defer n.addedMu.Unlock()
	n.added = append(n.added, keys...)
	excess := max(len(n.added)-maxAddedNames, 0)
	n.added, n.dropped = n.added[excess:], n.dropped+uint64(excess)
}

// invalidate outdates all texts.
func (n *userNames) invalidate() {
	n.addedMu.Lock()
	defer n.addedMu.Unlock()
	n.added, n.dropped = nil, n.dropped+uint64(len(n.added))+1
}

// recent returns the newest keys, and the number of all keys so far.
func (n *userNames) recent() (keys []indexedUser, count uint64) {
	n.addedMu.Lock()
	defer n.addedMu.Unlock()
	return n.added, n.dropped + uint64(len(n.added))
}

// maxNames limits all texts together, in bytes. It is enough for about a million users; larger namespaces are read from the store.
const maxNames = 64 << 20

// nameRows has the keys of a user index, in order. A row is the text without case and accents, the text in the index if
// it differs, and the user, each followed by the separator.
type nameRows struct {
	all    []byte
	starts []uint32
}

// rowsOf returns the rows of a namespace, or nil if they are too large, and those of the recent keys that the rows may
// lack. recent and count are from before r was made.
func (n *userNames) rowsOf(r pebble.Reader, ns string, recent []indexedUser, count uint64) (*nameRows, []indexedUser, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	t, isKnown := n.texts[ns]
	if isKnown && t.rows == nil {
		return nil, nil, nil
	}
	if behind := count - min(t.made, count); isKnown && behind <= uint64(len(recent)) {
		return t.rows, recent[len(recent)-int(behind):], nil
	}
	rows, err := readNameRows(r, ns)
	if err != nil {
		return nil, nil, err
	}
	if n.texts == nil {
		n.texts = map[string]nameText{}
	}
	delete(n.texts, ns)
	size := rows.size()
	maps.DeleteFunc(n.texts, func(_ string, t nameText) bool {
		size += t.rows.size()
		return size > maxNames
	})
	n.texts[ns] = nameText{rows, count}
	return rows, nil, nil
}

func (n *nameRows) size() int {
	if n == nil {
		return 0
	}
	return len(n.all)
}

func readNameRows(r pebble.Reader, ns string) (*nameRows, error) {
	rows := &nameRows{}
	prefix := key(prefixUserIndex, ns)
	err := kv.Scan(r, prefix, nil, func(k, _ []byte) (bool, error) {
		found, user, ok := bytes.Cut(k[len(prefix):], []byte{separator})
		if !ok {
			return false, fmt.Errorf("%w: user index %q", ErrEntry, k)
		}
		rows.starts = append(rows.starts, uint32(len(rows.all)))
		plain := text.Fold(string(found))
		rows.all = append(append(rows.all, plain...), separator)
		if plain != string(found) {
			rows.all = append(rows.all, found...)
		}
		rows.all = append(append(append(rows.all, separator), user...), separator)
		return len(rows.all) < maxNames, nil
	})
	if err != nil {
		return nil, err
	}
	if len(rows.all) >= maxNames {
		rows = nil
	}
	return rows, nil
}

// row returns the parts of a row.
func (n *nameRows) row(i int) (plain, found, user []byte) {
	plain, rest, _ := bytes.Cut(n.all[n.starts[i]:], []byte{separator})
	found, rest, _ = bytes.Cut(rest, []byte{separator})
	user, _, _ = bytes.Cut(rest, []byte{separator})
	if len(found) == 0 {
		found = plain
	}
	return plain, found, user
}

// each calls f for the rows that contain part, after a key of the index, until f returns false.
func (n *nameRows) each(part []byte, afterFound, afterUser string, f func(found, user []byte) (more bool, err error)) error {
	first := sort.Search(len(n.starts), func(i int) bool {
		_, found, user := n.row(i)
		return string(found) > afterFound || string(found) == afterFound && string(user) > afterUser
	})
	for i := first; i < len(n.starts); i++ {
		hit := bytes.Index(n.all[n.starts[i]:], part)
		if hit < 0 {
			return nil
		}
		at := n.starts[i] + uint32(hit)
		i = sort.Search(len(n.starts), func(i int) bool { return n.starts[i] > at }) - 1
		plain, found, user := n.row(i)
		if at >= n.starts[i]+uint32(len(plain)) { // the user contains it, and has a row of their own
			continue
		}
		if more, err := f(found, user); !more || err != nil {
			return err
		}
	}
	return nil
}
