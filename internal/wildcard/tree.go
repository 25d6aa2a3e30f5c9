package wildcard

import (
	"slices"
	"strings"
)

// Tree has values under filters, and finds those whose filter matches a topic. The zero value is empty. It is not safe
// for concurrent use.
type Tree[T comparable] struct {
	values    []T
	children  map[string]*Tree[T]
	one, rest *Tree[T] // the children + and #, which Match finds without a look-up
}

// Add adds a value under a valid filter.
func (t *Tree[T]) Add(filter string, v T) {
	for level := range strings.SplitSeq(filter, "/") {
		if t.children[level] == nil {
			if t.children == nil {
				t.children = map[string]*Tree[T]{}
			}
			t.children[level] = new(Tree[T])
			t.one, t.rest = t.children["+"], t.children["#"]
		}
		t = t.children[level]
	}
	t.values = append(t.values, v)
}

// Remove undoes Add.
func (t *Tree[T]) Remove(filter string, v T) {
	level, rest, more := strings.Cut(filter, "/")
	child := t.children[level]
	if child == nil {
		return
	}
	if more {
		child.Remove(rest, v)
	} else if i := slices.Index(child.values, v); i >= 0 {
		last := len(child.values) - 1
		child.values[i] = child.values[last]
		child.values = slices.Delete(child.values, last, last+1)
	}
	if child.Empty() {
		delete(t.children, level)
		t.one, t.rest = t.children["+"], t.children["#"]
	}
}

// Empty reports whether the tree has no values.
func (t *Tree[T]) Empty() bool { return len(t.values) == 0 && len(t.children) == 0 }

// Match appends the values whose filter matches a valid topic, in no particular order.
func (t *Tree[T]) Match(dst []T, topic string) []T {
	return t.match(dst, topic, !strings.HasPrefix(topic, "$"))
}

func (t *Tree[T]) match(dst []T, topic string, wildcards bool) []T {
	level, rest, more := strings.Cut(topic, "/")
	next := [...]*Tree[T]{t.children[level], nil}
	if wildcards {
		next[1] = t.one
		dst = t.appendRest(dst)
	}
	for _, child := range next {
		switch {
		case child == nil:
		case more:
			dst = child.match(dst, rest, true)
		default:
			dst = child.appendRest(append(dst, child.values...))
		}
	}
	return dst
}

// Matches reports whether Match would find a value. It stops at the first one.
func (t *Tree[T]) Matches(topic string) bool { return t.matches(topic, !strings.HasPrefix(topic, "$")) }

func (t *Tree[T]) matches(topic string, wildcards bool) bool {
	level, rest, more := strings.Cut(topic, "/")
	below := func(child *Tree[T]) bool {
		if child == nil || !more {
			return child != nil && (len(child.values) > 0 || child.rest != nil)
		}
		return child.matches(rest, true)
	}
	return wildcards && (t.rest != nil || below(t.one)) || below(t.children[level])
}

func (t *Tree[T]) appendRest(dst []T) []T {
	if t.rest == nil {
		return dst
	}
	return append(dst, t.rest.values...)
}
