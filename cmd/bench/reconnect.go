//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// redialPause is the time between two attempts to replace lost connections.
const redialPause = 200 * time.Millisecond

// reasonError is an error with the reason code with which the broker refused or closed a connection.
type reasonError struct {
	event string
	code  byte
}

// Error returns the event and the meaning of the code.
func (e *reasonError) Error() string { return fmt.Sprintf("%s: %s", e.event, reason(e.code)) }

// shouldReconnect reports whether a client should reconnect after err: the broker has stopped, or is not ready yet.
func shouldReconnect(err error) bool {
	if e, ok := errors.AsType[*reasonError](err); ok {
		return slices.Contains([]byte{0x03, 0x88, 0x89, 0x8B, 0x9C, 0x9D, 0x9F}, e.code)
	}
	return slices.ContainsFunc([]error{io.EOF, io.ErrUnexpectedEOF, unix.ECONNRESET, unix.ECONNREFUSED, unix.EPIPE, unix.ETIMEDOUT},
		func(lost error) bool { return errors.Is(err, lost) })
}

// redial replaces lost connections. It calls replaced for each new connection before that connects. replaced is
// called under mu.
func (c *crowd) redial(ctx context.Context, replaced func(*conn)) {
	var due []*conn
	c.locked(func() {
		if now := c.tick(); len(c.away) > 0 && now >= c.nextDial {
			c.nextDial = now + int64(redialPause)
			n := min(len(c.away), handshakes)
			due = slices.Clone(c.away[:n])
			c.away = slices.Delete(c.away, 0, n)
		}
	})
	for _, old := range due {
		n := &conn{ev: old.ev, login: old.login, number: old.number, sub: old.sub, again: true}
		c.locked(func() {
			c.conns = slices.DeleteFunc(c.conns, func(o *conn) bool { return o == old })
			replaced(n)
		})
		if err := c.open(ctx, n); err != nil {
			c.locked(func() {
				n.state = ended
				c.away = append(c.away, n)
				if c.target.Dial != nil { // otherwise open has added it
					c.conns = append(c.conns, n)
				}
			})
		}
	}
}
