// Package small has a map that needs little memory while it has few keys. A node has several for each room and user,
// mostly with one or two keys. Go's map takes 200 bytes for these.
package small

import (
	"iter"
	"slices"
)

// few is the number of keys up to which a Map is a list.
const few = 32

// Map is a map in no order. Its zero value is empty. Use only one of its copies after a change.
type Map[K comparable, V any] struct {
	list []pair[K, V]
	many map[K]V // nil = list has the keys
}

type pair[K comparable, V any] struct {
	value V // first, so that an empty struct takes no space
	key   K
}

// Set is a Map without values.
type Set[K comparable] = Map[K, struct{}]

func (m *Map[K, V]) index(k K) int {
	for i := range m.list {
		if m.list[i].key == k {
			return i
		}
	}
	return -1
}

// Len returns the number of keys.
func (m *Map[K, V]) Len() int { return len(m.list) + len(m.many) }

// Lookup returns the value of a key, and whether the map has the key.
func (m *Map[K, V]) Lookup(k K) (v V, ok bool) {
	if i := m.index(k); i >= 0 {
		return m.list[i].value, true
	}
	v, ok = m.many[k]
	return v, ok
}

// Get returns the value of a key, or the zero value.
func (m *Map[K, V]) Get(k K) V {
	v, _ := m.Lookup(k)
	return v
}

// Has reports whether the map has a key.
func (m *Map[K, V]) Has(k K) bool {
	_, ok := m.Lookup(k)
	return ok
}

// Add adds a key with the zero value.
func (m *Map[K, V]) Add(k K) { m.Put(k, *new(V)) }

// Put sets the value of a key.
func (m *Map[K, V]) Put(k K, v V) {
	switch i := m.index(k); {
	case i >= 0:
		m.list[i].value = v
	case m.many != nil:
		m.many[k] = v
	case len(m.list) < few:
		m.list = append(m.list, pair[K, V]{v, k})
	default:
		m.many = map[K]V{k: v}
		for _, p := range m.list {
			m.many[p.key] = p.value
		}
		m.list = nil
	}
}

// Delete removes a key.
func (m *Map[K, V]) Delete(k K) {
	if i := m.index(k); i >= 0 {
		last := len(m.list) - 1
		m.list[i], m.list[last] = m.list[last], pair[K, V]{}
		m.list = m.list[:last]
	}
	if delete(m.many, k); m.Len() == 0 {
		*m = Map[K, V]{}
	}
}

// All returns the keys and their values. The loop may delete its current key, and must not add or delete others.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for _, p := range slices.Backward(m.list) { // Delete moves the last key, which the loop has passed
			if !yield(p.key, p.value) {
				return
			}
		}
		for k, v := range m.many {
			if !yield(k, v) {
				return
			}
		}
	}
}

// reused is the number of keys up to which Clear keeps the memory of a map.
const reused = 256

// Clear empties a Go map for its next use, and creates it if it is nil. It replaces a large one, because Go's maps never
// shrink, and each clear or loop costs as much as at their largest size.
func Clear[K comparable, V any](m *map[K]V) {
	if *m == nil || len(*m) > reused {
		*m = map[K]V{}
		return
	}
	clear(*m)
}
