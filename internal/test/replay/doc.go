// Package replay measures the ceiling of a cluster: how fast one goroutine applies the log of a messenger.
// It also measures what the return of an app costs.
package replay
