// Package scale chooses between the short form of a test, which make test runs, and the full form of make test-full.
// Both forms make the same assertions. The full form has more clients, rounds or combinations.
package scale

import "os"

// IsFull reports whether tests run in their full form.
func IsFull() bool { return os.Getenv("MADANG_LOAD") == "full" }

// Of returns the value for the current form.
func Of[T any](short, full T) T {
	if IsFull() {
		return full
	}
	return short
}

// InTurn returns all choices in the full form. In the short form it returns one, and the choices take turns as n rises.
func InTurn[T any](choices []T, n int) []T {
	return Of([]T{choices[n%len(choices)]}, choices)
}
