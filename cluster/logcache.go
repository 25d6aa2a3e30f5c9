package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

const (
	logCacheEntries = 128 // an entry has up to Config.MaxEntryBytes, usually a few kilobytes
	// LogCacheBytes is the default limit for the data of the newest log entries in memory.
	LogCacheBytes = 32 << 20
)

// logCache keeps the newest entries of a log in memory, so that replication and Apply need no disk read. Unlike
// raft.LogCache it has a limit in bytes.
type logCache struct {
	raft.LogStore

	mu           sync.RWMutex
	ring         [logCacheEntries]*raft.Log // by index, modulo its length
	oldest, next uint64                     // the cached entries have the indexes from oldest to next-1
	bytes, limit int64
}

func newLogCache(store raft.LogStore) *logCache {
	return &logCache{LogStore: store, limit: LogCacheBytes}
}

// GetLog implements raft.LogStore.
func (c *logCache) GetLog(index uint64, l *raft.Log) error {
	c.mu.RLock()
	cached := c.ring[index%logCacheEntries]
	c.mu.RUnlock()
	if cached == nil || cached.Index != index {
		return c.LogStore.GetLog(index, l)
	}
	*l = *cached
	return nil
}

// StoreLog implements raft.LogStore.
func (c *logCache) StoreLog(l *raft.Log) error { return c.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (c *logCache) StoreLogs(logs []*raft.Log) error {
	if err := c.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range logs {
		if l.Index != c.next {
			c.trimLocked(0, 0)
			c.oldest = l.Index
		} else {
			c.trimLocked(logCacheEntries-1, c.limit)
		}
		c.ring[l.Index%logCacheEntries], c.next = l, l.Index+1
		c.bytes += int64(len(l.Data))
	}
	c.trimLocked(logCacheEntries, c.limit)
	return nil
}

// DeleteRange implements raft.LogStore.
func (c *logCache) DeleteRange(first, last uint64) error {
	c.empty()
	return c.LogStore.DeleteRange(first, last)
}

// IsMonotonic implements raft.MonotonicLogStore; see logStore.IsMonotonic.
func (c *logCache) IsMonotonic() bool { return true }

// trimLocked evicts the oldest entries until both limits hold.
func (c *logCache) trimLocked(entries uint64, bytes int64) {
	for c.next-c.oldest > entries || c.bytes > bytes {
		slot := &c.ring[c.oldest%logCacheEntries]
		c.bytes -= int64(len((*slot).Data))
		*slot = nil
		c.oldest++
	}
}

func (c *logCache) empty() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trimLocked(0, 0)
}

// SetLogCacheBytes changes the limit for the newest log entries in memory, which must be positive.
func (n *Node) SetLogCacheBytes(bytes int64) {
	c := n.logs.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit = bytes
	c.trimLocked(logCacheEntries, bytes)
}

// EmptyLogCache removes all log entries from memory. Raft then reads them from the disk.
func (n *Node) EmptyLogCache() { n.logs.cache.empty() }

// LogCacheSize returns the bytes of the log entries in memory.
func (n *Node) LogCacheSize() int64 {
	c := n.logs.cache
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.bytes
}
