// Package lru has a map of limited size.
package lru

import (
	"container/list"
	"sync"
)

// Map is a map of limited size that removes the least recently used entry. It is safe for concurrent use.
type Map[K comparable, V any] struct {
	limit int

	mu    sync.Mutex
	order *list.List // of *item, the newest first
	byKey map[K]*list.Element
}

type item[K comparable, V any] struct {
	key   K
	value V
}

// New returns an empty Map for at most limit entries.
func New[K comparable, V any](limit int) *Map[K, V] {
	return &Map[K, V]{limit: limit, order: list.New(), byKey: map[K]*list.Element{}}
}

// Get returns the value of key and marks it as used.
func (c *Map[K, V]) Get(key K) (value V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.byKey[key]
	if !ok {
		return value, false
	}
	c.order.MoveToFront(e)
	return e.Value.(*item[K, V]).value, true
}

// Update sets the value of key to change(old value). had is false if there was no value. change runs under the lock.
func (c *Map[K, V]) Update(key K, change func(old V, had bool) V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.byKey[key]; ok {
		entry := e.Value.(*item[K, V])
		entry.value = change(entry.value, true)
		c.order.MoveToFront(e)
		return
	}
	if c.order.Len() >= c.limit {
		oldest := c.order.Back()
		delete(c.byKey, oldest.Value.(*item[K, V]).key)
		c.order.Remove(oldest)
	}
	var zero V
	c.byKey[key] = c.order.PushFront(&item[K, V]{key, change(zero, false)})
}

// Delete removes the entry of key, if there is one.
func (c *Map[K, V]) Delete(key K) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.byKey[key]; ok {
		delete(c.byKey, key)
		c.order.Remove(e)
	}
}

// Clear removes all entries.
func (c *Map[K, V]) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.order.Init()
	clear(c.byKey)
}

// Len returns the number of entries.
func (c *Map[K, V]) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.order.Len()
}
