package storage

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Nodes that apply the same log must have the same data. From level 2 on, the leader regularly proposes a Compare. Each
// node then computes a checksum of its data at that position of the log. It has two parts:
//
//   - a running checksum of all entries appended since level 2. Apply keeps it in the meta record.
//   - the next part of the whole store, read in the background from a snapshot. Successive comparisons cover all parts.
//
// The checksum leaves out keys that are local to a node, and stored results, whose texts may differ between builds.

const (
	comparePart     = 8 << 20 // bytes of the store read for one comparison, at least
	compareParts    = 1000    // of a large store on the disk; a day has 4,320 comparisons, and its files are compressed
	comparisonsKept = 8
	keyCompared     = keyMetaApplied + "c" // key at which the newest comparison began
	comparedVersion = 1
)

// A comparison reads its part in slices, and rests between them. All nodes compare at the same moment, and without
// rests they would all delay messages then. The rests take half a second together.
const (
	compareSlices = 64
	compareRest   = 8 * time.Millisecond
)

// Comparison is the result of one Compare on this node. Nodes whose Sums differ for the same ID have different data.
type Comparison struct {
	ID       uint64 // index of the Compare in the log
	Sum      uint64
	Complete bool // false: this node could not compute the sum; ignore the comparison
}

// comparisons is the state of the comparisons of a Store.
type comparisons struct {
	mu      sync.Mutex
	done    []Comparison // oldest first
	next    []byte       // key at which the next comparison begins
	running bool
	stop    context.CancelFunc // of the newest comparison

	wg    sync.WaitGroup
	ready chan struct{}
}

// Comparisons returns the newest comparisons of this node, oldest first. They are lost when the process ends.
func (s *Store) Comparisons() []Comparison {
	s.compared.mu.Lock()
	defer s.compared.mu.Unlock()
	return slices.Clone(s.compared.done)
}

// Compared returns a channel that receives a value after each new Comparison. It serves one receiver.
func (s *Store) Compared() <-chan struct{} { return s.compared.ready }

// Compare returns the encoded command for the next comparison. The leader proposes it, from level 2 on.
func (s *Store) Compare() ([]byte, error) {
	s.compared.mu.Lock()
	from := s.compared.next
	s.compared.mu.Unlock()
	if from == nil { // no comparison since the process started
		b, err := s.read([]byte(keyCompared))
		if err != nil {
			return nil, err
		}
		if len(b) > 1 {
			from = b[1:]
		}
	}
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	part := max(comparePart, int64(s.db.Metrics().DiskSpaceUsage()/compareParts))
	return command.Encode(&command.Compare{From: from, Bytes: part}), nil
}

// compare stores the first key of the comparison, which starts after the batch is written.
func (t *tx) compare(c *command.Compare) command.Result {
	t.comparing = c
	t.setUncached([]byte(keyCompared), append([]byte{comparedVersion}, c.From...))
	return command.Result{}
}

// compareIgnored starts the comparison of a Compare that was not applied, and stores nothing. A node with another
// history expects other numbers from the leader, so it ignores all of the leader's commands.
func (t *tx) compareIgnored(data []byte) {
	if c, err := command.Decode(data); err == nil && command.Since(data) <= t.level {
		t.comparing, _ = c.(*command.Compare)
	}
}

// sumEntry adds a stored entry to the running checksum.
func (m *meta) sumEntry(b []byte) {
	const odd = 0x9e3779b97f4a7c15 // makes the sum depend on the order
	m.Sum = m.Sum*odd + xxhash.Sum64(b)
}

// startComparison computes the checksum of the state just written, in the background. If the previous comparison is
// still running because the disk is slow, this node skips one.
func (s *Store) startComparison(id uint64, c *command.Compare) {
	x := &s.compared
	x.mu.Lock()
	if x.running {
		x.mu.Unlock()
		x.add(Comparison{ID: id}, nil)
		return
	}
	ctx, stop := context.WithCancel(context.Background())
	x.running, x.stop = true, stop
	x.mu.Unlock()
	snapshot := s.db.NewSnapshot()
	x.wg.Go(func() {
		defer stop()
		sum, next, err := checksum(ctx, snapshot, c.From, c.Bytes)
		if closeErr := snapshot.Close(); err == nil {
			err = closeErr
		}
		if err != nil {
			s.log.Warn("the data of this node were not compared", "err", err)
		}
		x.mu.Lock()
		x.running = false
		x.mu.Unlock()
		x.add(Comparison{ID: id, Sum: sum, Complete: err == nil}, next)
	})
}

func (x *comparisons) add(c Comparison, next []byte) {
	x.mu.Lock()
	if x.done = append(x.done, c); len(x.done) > comparisonsKept {
		x.done = slices.Delete(x.done, 0, 1)
	}
	if c.Complete {
		x.next = next
	}
	x.mu.Unlock()
	wakeup.Send(x.ready)
}

// end stops a running comparison. It must be called before Pebble is closed.
func (x *comparisons) end() {
	x.mu.Lock()
	if x.running {
		x.stop()
	}
	x.mu.Unlock()
	x.wg.Wait()
}

var errStopped = fmt.Errorf("%w meanwhile", ErrClosed)

// checksum reads the meta record, and then the store from a key on until it has read limit bytes or reaches the end.
// next is the key at which the next comparison continues; it is empty, but not nil, at the end.
func checksum(ctx context.Context, r pebble.Reader, from []byte, limit int64) (sum uint64, next []byte, err error) {
	h := xxhash.New()
	var size [2 * binary.MaxVarintLen64]byte
	var read, restedAt int64
	slice := max(limit, comparePart) / compareSlices
	add := func(k, v []byte) {
		n := binary.PutUvarint(size[:], uint64(len(k)))
		n += binary.PutUvarint(size[n:], uint64(len(v)))
		_, _ = h.Write(size[:n]) // a hash never returns an error
		_, _ = h.Write(k)
		_, _ = h.Write(v)
		read += int64(len(k) + len(v))
	}
	if err := kv.View(r, []byte(keyMetaApplied), func(v []byte) error { add(nil, v); return nil }); err != nil {
		return 0, nil, err
	}
	next = []byte{}
	for i := 0; i <= len(uncompared) && len(next) == 0; i++ {
		var to []byte
		if i < len(uncompared) {
			to = []byte{uncompared[i]}
		}
		if i > 0 {
			if after := []byte{uncompared[i-1] + 1}; bytes.Compare(from, after) < 0 {
				from = after
			}
		}
		if to != nil && bytes.Compare(from, to) >= 0 {
			continue
		}
		err := kv.ScanRange(r, from, to, func(k, v []byte) (bool, error) {
			if read >= limit {
				next = bytes.Clone(k)
				return false, nil
			}
			if read-restedAt >= slice {
				restedAt = read
				if !clock.Sleep(ctx, compareRest) {
					return false, errStopped
				}
			}
			add(k, v)
			return true, nil
		})
		if err != nil {
			return 0, nil, err
		}
	}
	return h.Sum64(), next, nil
}
