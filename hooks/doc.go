// Package hooks holds the rules that delivery, publishes and calls share:
//
//   - access.go: who reads a room, and which filters are granted
//   - guest.go: what guests may do
//   - presence.go: who sees the presence and the read marks of whom
//
// The rules decide what this node can decide at once. For writes, membership, frozen rooms and duplicates are checked
// when storage.Apply applies the command, and that result is final.
package hooks
