package search

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// Costs of reading the index, in entries. The budget of a search counts work, not time, so that every node stops at the
// same entry.
const (
	workBlock = 8 // to read the record of a block
	workSeek  = 1
)

// Limits for finding blocks by patterns.
const (
	maxSources    = 8   // patterns that select blocks; the others are only checked within the selected blocks
	maxExpansions = 128 // terms with the same beginning; a pattern that has more of them selects no blocks
)

// Index is the index of one room in a snapshot of the store.
type Index struct {
	r    pebble.Reader
	room command.RoomKey
	next uint64
}

// Open opens the index of the room that was created at position madePos.
func Open(r pebble.Reader, room command.RoomKey, madePos uint64) (*Index, error) {
	b, err := kv.Get(r, keyPrefix(kindProgress, room))
	if err != nil {
		return nil, err
	}
	p, current, err := decodeProgress(b)
	if err != nil {
		return nil, err
	}
	if !current || p.MadePos != madePos {
		p.Next = 0
	}
	return &Index{r: r, room: room, next: p.Next}, nil
}

// Next returns the first entry that is not indexed. It is 0 if the room has no index.
func (x *Index) Next() uint64 { return x.next }

// Filter selects messages.
type Filter struct {
	Query *Query // nil = any text
	From  string // sender; "" = any
	Low   uint64 // seq of the oldest entry
	High  uint64 // seq of the newest entry
	Work  *int   // remaining budget, in entries read
}

// Candidates calls check for the indexed messages that may match a filter, newest first, until check returns false.
// All messages that match are among them. It reads at least one block, and stops when the budget is used up. next is
// then the seq below which the search continues; otherwise it is 0.
func (x *Index) Candidates(f Filter, check func(seq uint64) (more bool, err error)) (next uint64, err error) {
	s := &scanner{Filter: f, room: x.room, check: check}
	if f.Query != nil {
		s.patterns = slices.Clone(f.Query.patterns)
	}
	if f.From != "" {
		s.patterns = append(s.patterns, pattern{senderTerm + f.From, equals})
	}
	open := func(kind byte) (it *pebble.Iterator) {
		if err == nil {
			prefix := keyPrefix(kind, x.room)
			it, err = x.r.NewIter(&pebble.IterOptions{LowerBound: prefix, UpperBound: kv.End(prefix)})
		}
		return it
	}
	terms, blocks, changes := open(kindTerm), open(kindBlock), open(kindChange)
	defer func() {
		for _, it := range []*pebble.Iterator{terms, blocks, changes} {
			if it != nil {
				err = errors.Join(err, it.Error(), it.Close())
			}
		}
	}()
	if err != nil {
		return 0, fmt.Errorf("read the store: %w", err)
	}
	if changes.First() {
		s.changes = changes
	}
	return s.scan(blocks, s.sources(terms))
}

// scanner finds the candidates of one search.
type scanner struct {
	Filter

	room     command.RoomKey
	patterns []pattern
	changes  *pebble.Iterator // messages changed since they were indexed; nil = none
	check    func(seq uint64) (more bool, err error)
}

// scan reads the blocks that may have matches, newest first.
func (s *scanner) scan(blocks *pebble.Iterator, sources []*source) (next uint64, err error) {
	for at, read := s.High, false; at >= s.Low; read = true {
		if read && *s.Work <= 0 {
			return at + 1, nil
		}
		found, ok := newestCommon(sources, at)
		if changed, is := s.changedAtMost(at); is && (!ok || changed > found) {
			found, ok = changed, true
		}
		if !ok || !blocks.SeekGE(blockKey(s.room, found)) {
			return 0, nil
		}
		*s.Work -= workBlock
		first := ^kv.LastNumber(blocks.Key())
		record, err := blocks.ValueAndErr()
		if err != nil {
			return 0, fmt.Errorf("read the store: %w", err)
		}
		if more, err := s.checkBlock(first, record); !more || err != nil || first == 0 {
			return 0, err
		}
		at = first - 1
	}
	return 0, nil
}

// changedAtMost returns the newest message at or below seq that changed since it was indexed.
func (s *scanner) changedAtMost(seq uint64) (uint64, bool) {
	if s.changes == nil || !s.changes.SeekLT(kv.AppendNumber(keyPrefix(kindChange, s.room), seq+1)) {
		return 0, false
	}
	k := s.changes.Key()
	return kv.LastNumber(k[:len(k)-kv.NumberBytes]), true
}

// checkBlock checks the messages of a block that satisfy all patterns, and those that changed since they were indexed.
func (s *scanner) checkBlock(first uint64, record []byte) (more bool, err error) {
	sets := make([]entrySet, len(s.patterns))
	entries, err := readTerms(record, func(term []byte, set *entrySet) bool {
		for i := range s.patterns {
			if s.patterns[i].matches(term) {
				sets[i].or(set)
			}
		}
		return true
	})
	if err != nil {
		return false, err
	}
	hits := entrySet{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}
	for i := range sets {
		hits.and(&sets[i])
	}
	for seq, ok := s.changedAtMost(first + entries - 1); ok && seq >= first; seq, ok = s.changedAtMost(seq - 1) {
		hits.add(seq - first)
	}
	for i := entries; i > 0 && !hits.empty(); i-- {
		seq := first + i - 1
		if !hits.has(i-1) || seq > s.High || seq < s.Low {
			continue
		}
		*s.Work--
		if more, err := s.check(seq); !more || err != nil {
			return false, err
		}
	}
	return true, nil
}

// source finds the blocks that have a pattern.
type source struct {
	s     *scanner
	it    *pebble.Iterator
	terms []string
	at    []uint64 // for each term, the beginning of its newest block at or below the last requested seq
}

// sources returns a source for each pattern that has few terms.
func (s *scanner) sources(it *pebble.Iterator) (out []*source) {
	for i := range s.patterns {
		p := &s.patterns[i]
		terms := []string{p.text}
		switch p.how {
		case equals:
		case beginsWith:
			var few bool
			if terms, few = s.expand(it, p.text); !few {
				continue
			}
		default:
			continue
		}
		terms = append(terms, anyTerm)
		x := &source{s: s, it: it, terms: terms, at: make([]uint64, len(terms))}
		for i := range x.at {
			x.at[i] = ^uint64(0) // not read yet
		}
		if out = append(out, x); len(out) == maxSources {
			break
		}
	}
	return out
}

// expand returns the terms that begin with a text. few is false if there are too many.
func (s *scanner) expand(it *pebble.Iterator, beginning string) (terms []string, few bool) {
	prefix := keyPrefix(kindTerm, s.room)
	from := append(slices.Clone(prefix), beginning...)
	to := kv.End(from)
	for ok := it.SeekGE(from); ok && bytes.Compare(it.Key(), to) < 0; ok = it.SeekGE(from) {
		*s.Work -= workSeek
		k := it.Key()
		term := string(k[len(prefix) : len(k)-kv.NumberBytes-1])
		if terms = append(terms, term); len(terms) > maxExpansions {
			return nil, false
		}
		from = append(append(append(from[:0], prefix...), term...), separator+1)
	}
	return terms, true
}

// newestCommon returns the beginning of the newest block that begins at or below seq and that all sources have.
func newestCommon(sources []*source, seq uint64) (uint64, bool) {
	for i := 0; i < len(sources); {
		first, ok := sources[i].atMost(seq)
		switch {
		case !ok:
			return 0, false
		case first < seq:
			seq, i = first, 0
		default:
			i++
		}
	}
	return seq, true
}

// atMost returns the beginning of the newest block of the pattern that begins at or below seq. Each call must have a
// lower seq than the one before.
func (x *source) atMost(seq uint64) (first uint64, ok bool) {
	for i, term := range x.terms {
		if x.at[i] > seq {
			*x.s.Work -= workSeek
			prefix := termPrefix(x.s.room, term)
			if !x.it.SeekGE(kv.AppendNumber(slices.Clone(prefix), ^seq)) || !bytes.HasPrefix(x.it.Key(), prefix) {
				x.terms[i] = "" // the term has no more blocks
				continue
			}
			x.at[i] = ^kv.LastNumber(x.it.Key())
		}
		if !ok || x.at[i] > first {
			first, ok = x.at[i], true
		}
	}
	for i, term := range slices.Backward(x.terms) {
		if term == "" {
			x.terms, x.at = slices.Delete(x.terms, i, i+1), slices.Delete(x.at, i, i+1)
		}
	}
	return first, ok
}
