// Package replay measures the ceiling of a cluster: how fast one goroutine applies the log of a messenger.
package replay
