package storage

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// The batches of Apply form a chain: each names the batch before it by the index of its last entry. The chain detects a
// store that lost batches. Pebble treats a MANIFEST (its list of tables) with a damaged end as the result of a crash.
// It then ignores the tables that are no longer listed, replays the WAL and reports no error. The chain now has a gap,
// and the store does not open.
//
//	m              index of the last batch before the chain
//	m index        index of the batch before
//
// Only the tables of the last flush can be lost this way, so only the newest part of the chain is kept. One flush
// writes all full memtables: Pebble limits their bytes (MemTableStopWritesThreshold times MemTableSize), not their
// number. The oldest of them began to fill during one of the two flushes before. The end of the fourth-last flush is
// therefore older than everything that the last flush wrote.
const chainFlushes = 4

// chain is the state of the chain while Pebble is open. Any goroutine may call flushed; only Apply uses the rest.
type chain struct {
	begun bool // the store has a record of the chain's beginning
	begin uint64

	mu    sync.Mutex
	open  bool
	ended []uint64 // Applied at the end of each of the last flushes, oldest first
}

func chainKey(index uint64) []byte { return kv.AppendNumber([]byte{prefixChain}, index) }

// opened enables flushed, once the applied index has been loaded.
func (c *chain) opened() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open = true
}

// flushed records the applied index at the end of a flush.
func (c *chain) flushed(applied uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.open {
		return // the applied index is not loaded yet
	}
	if c.ended = append(c.ended, applied); len(c.ended) > chainFlushes {
		c.ended = c.ended[1:]
	}
}

// due returns the index up to which the chain is no longer needed.
func (c *chain) due() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.ended) < chainFlushes {
		return 0
	}
	return c.ended[0]
}

// link adds the batch to the chain, after the batch that ended with entry before. A batch without entries of the log (a
// new era) needs no link, because it is repeated after a crash.
func (t *tx) link(before uint64) {
	if before == t.meta.Applied {
		return
	}
	c := t.s.chain
	if !c.begun {
		c.begun, c.begin = true, before
		t.setUncached([]byte{prefixChain}, binary.BigEndian.AppendUint64(nil, before))
	}
	t.setUncached(chainKey(t.meta.Applied), binary.BigEndian.AppendUint64(nil, before))
	if cut := c.due(); cut > c.begin {
		t.delRange(chainKey(0), chainKey(cut+1))
		c.begin = cut
		t.setUncached([]byte{prefixChain}, binary.BigEndian.AppendUint64(nil, cut))
	}
}

// readChain checks the chain up to the entry applied and returns its beginning. begun is false if the store has no
// chain yet. A gap is ErrDamaged.
func readChain(r pebble.Reader, applied uint64) (begin uint64, begun bool, err error) {
	at := uint64(0) // index of the previous batch
	err = kv.Scan(r, []byte{prefixChain}, nil, func(k, v []byte) (bool, error) {
		switch {
		case len(v) != kv.NumberBytes, len(k) != 1 && len(k) != 1+kv.NumberBytes:
			return false, fmt.Errorf("%w: chain of the batches", ErrEntry)
		case len(k) == 1:
			begin, begun = binary.BigEndian.Uint64(v), true
			at = begin
			return true, nil
		}
		index, before := kv.LastNumber(k), binary.BigEndian.Uint64(v)
		if !begun || before != at || index <= before {
			return false, fmt.Errorf("%w (entries %d to %d were applied and are not there)", ErrDamaged, at+1, before)
		}
		at = index
		return true, nil
	})
	if err == nil && begun && at != applied {
		err = fmt.Errorf("%w (entries %d to %d were applied and are not there)", ErrDamaged, at+1, applied)
	}
	return begin, begun, err
}
