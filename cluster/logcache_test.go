package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// The cache must return what its store has, whatever raft appends, replaces or deletes.
func TestLogCacheFollowsItsStore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		store, next := raft.NewInmemStore(), uint64(1)
		c := newLogCache(store)
		c.limit = rapid.Int64Range(1, 20_000).Draw(t, "limit")
		for term := range uint64(12) {
			if rapid.IntRange(0, 3).Draw(t, "step") == 0 {
				last := next
				next = rapid.Uint64Range(1, last+5).Draw(t, "next")
				_ = c.DeleteRange(next, last)
			}
			batch := make([]*raft.Log, rapid.IntRange(1, 150).Draw(t, "entries"))
			data := make([]byte, rapid.IntRange(0, 300).Draw(t, "size"))
			for i := range batch {
				batch[i] = &raft.Log{Index: next, Term: term, Data: data}
				next++
			}
			_ = c.StoreLogs(batch)
			var held int64
			for _, l := range c.ring {
				if l != nil {
					held += int64(len(l.Data))
				}
			}
			if held != c.bytes || held > c.limit {
				t.Fatalf("the cache holds %d bytes and counts %d, with a limit of %d", held, c.bytes, c.limit)
			}
		}
		for index := range next + 200 {
			var got, want raft.Log
			isCached, isStored := c.GetLog(index, &got) == nil, store.GetLog(index, &want) == nil
			if isCached != isStored || got.Term != want.Term {
				t.Fatalf("entry %d: got term %d (%v), want %d (%v)", index, got.Term, isCached, want.Term, isStored)
			}
		}
	})
}

type discardedLog struct{ raft.LogStore }

func (discardedLog) StoreLogs([]*raft.Log) error { return nil }

// BenchmarkLogCache appends an entry and reads it for two followers. A miss panics.
func BenchmarkLogCache(b *testing.B) {
	byEntries, _ := raft.NewLogCache(logCacheEntries, discardedLog{})
	for name, c := range map[string]raft.LogStore{"raft": byEntries, "own": newLogCache(discardedLog{})} {
		b.Run(name, func(b *testing.B) {
			data, batch, read := make([]byte, 4096), make([]*raft.Log, 1), new(raft.Log)
			for index := uint64(1); b.Loop(); index++ {
				batch[0] = &raft.Log{Index: index, Data: data}
				_ = c.StoreLogs(batch)
				_ = c.GetLog(index, read)
				_ = c.GetLog(index, read)
			}
		})
	}
}
