package delivery

import "slices"

// take removes up to n items from the front of a queue and returns them. The queue keeps no reference to them, and an
// empty one has no memory.
func take[T any](queue *[]T, n int) []T {
	all := *queue
	if n >= len(all) {
		*queue = nil
		return all
	}
	front := slices.Clone(all[:n])
	clear(all[:n])
	*queue = all[n:]
	return front
}
