package storage

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

const (
	reclaimLeast = 8 << 20  // deleted bytes that are worth a flush or a purge
	reclaimShare = 10       // a purge must free a tenth of the store, since it may rewrite all of it
	reclaimQuiet = 32 << 20 // with more writes between two calls, Pebble compacts by itself
	largeValue   = 32 << 10 // Pebble estimates a deleted key by the average size, so larger ones are counted here
	removalsKept = 4096     // more deletions between two calls are worth a flush
)

// ReclaimSpace purges a quiet store if deleted data takes a tenth of it. Pebble estimates that only for deletions in
// tables, and in the background. So one call flushes large deletions, and the next one purges. Only one goroutine may
// call it, about twice a minute.
func (s *Store) ReclaimSpace(ctx context.Context) error {
	r := &s.removed
	spans := r.takeSpans()
	written := s.Stats().BatchBytes
	isBusy := written-r.written > reclaimQuiet
	if r.written = written; isBusy {
		return nil
	}
	err := s.withDB(func(db *pebble.DB) error {
		for _, span := range spans {
			size, err := db.EstimateDiskUsage(span.from, span.to)
			if err != nil {
				return err
			}
			r.unflushed += size
			if size >= largeValue && bytes.Equal(span.from, span.to) {
				r.addBytes(size)
			}
		}
		if r.unflushed < reclaimLeast && len(spans) < removalsKept {
			return nil
		}
		r.unflushed = 0
		return db.Flush()
	})
	if err != nil {
		return err
	}
	levels, err := s.tables()
	total, dead := uint64(0), r.addBytes(0)
	for _, table := range slices.Concat(levels...) {
		total += table.Size
		dead += table.TableStats.PointDeletionsBytesEstimate + table.TableStats.RangeDeletionsBytesEstimate
	}
	if err != nil || dead < max(reclaimLeast, total/reclaimShare) {
		return err
	}
	return s.Purge(ctx)
}

// removals records what Apply has removed, for ReclaimSpace. It is local to the node.
type removals struct {
	mu    sync.Mutex
	spans []keyRange // deleted since the last ReclaimSpace; a single key has from equal to to
	bytes uint64     // of replaced messages and of large deleted values, since the last Purge

	// Only ReclaimSpace uses these.
	unflushed uint64 // estimated bytes of the spans since its last flush
	written   uint64 // Stats.BatchBytes at its last call
}

// noteRemoval records a deletion of the batch for ReclaimSpace. A single key has no end.
func (t *tx) noteRemoval(from, to []byte) {
	if len(t.spans) >= t.maxSpans {
		return
	}
	from = bytes.Clone(from)
	if to = bytes.Clone(to); to == nil {
		to = from
	}
	t.spans = append(t.spans, keyRange{from, to})
}

// freeSpans returns how many more spans are kept.
func (r *removals) freeSpans() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return removalsKept - len(r.spans)
}

func (r *removals) addSpans(spans []keyRange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spans = append(r.spans, spans...)
}

// addBytes counts removed bytes that Pebble's estimates miss, and returns their sum.
func (r *removals) addBytes(size uint64) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.bytes += size
	return r.bytes
}

func (r *removals) takeSpans() (spans []keyRange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	spans, r.spans = r.spans, nil
	return spans
}

func (r *removals) reset() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.spans, r.bytes = nil, 0
}
