// Package wakeup wakes a goroutine that waits on a buffered channel.
package wakeup

// Send wakes a receiver of c and never blocks. If the buffer is full, a wake-up is already pending, and Send does
// nothing. Delivery calls it for each message, so it must stay small enough to be inlined.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
