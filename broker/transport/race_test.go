//go:build race

package transport

// raceEnabled is true under the race detector. sync.Pool then drops objects at random, so tests cannot count
// allocations.
const raceEnabled = true
