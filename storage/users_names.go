package storage

import (
	"bytes"
	"fmt"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/kv"
)

// userNames keeps the user index of a namespace in memory, as one text. A search for a part of a name reads all of it,
// which takes much longer from the store. The text is made at the first search after a name has changed.
type userNames struct {
	changes atomic.Uint64 // number of batches that changed the index of any namespace

	mu   sync.Mutex
	ns   string    // the namespace that was searched last
	made uint64    // value of changes before the text was made
	rows *nameRows // nil = too large
}

// maxNames limits the text, in bytes. It is enough for about a million users; larger namespaces are read from the store.
const maxNames = 64 << 20

// nameRows has the keys of a user index, in order. A row is the text without case and accents, the text in the index if
// it differs, and the user, each followed by the separator.
type nameRows struct {
	all    []byte
	starts []uint32
}

// rowsOf returns the rows of a namespace, or nil if they are too large. changes is the value from before r was made.
func (n *userNames) rowsOf(r pebble.Reader, ns string, changes uint64) (*nameRows, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ns == ns && (n.made >= changes || n.rows == nil) {
		return n.rows, nil
	}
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
	n.ns, n.made, n.rows = ns, changes, rows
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
