package transport

import (
	"errors"
	"net"
)

// maxUnasked limits the TLS answers (key updates, alerts) that wait for a client that requests them and does not
// read.
const maxUnasked = 16 << 10

// recordsInARow limits the TLS records of one read, so that a flood of tiny records does not hold the poller.
const recordsInARow = 16

// errWouldBlock means that a read would have to wait. It is temporary, so tls.Conn keeps the part of a record that it
// has, and continues with the next read.
var errWouldBlock net.Error = wouldBlockError{}

type wouldBlockError struct{}

func (wouldBlockError) Error() string   { return "no bytes have arrived" }
func (wouldBlockError) Timeout() bool   { return true }
func (wouldBlockError) Temporary() bool { return true }

// Read reads the MQTT byte stream. It unwraps WebSocket frames and answers pings; a text frame is ErrTextFrame. After
// Close or CloseAfterFlush it returns net.ErrClosed.
func (c *Conn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	c.setReading(true)
	defer c.setReading(false)
	for {
		switch n, err := c.readOnce(p); {
		case n > 0:
			return n, nil // the next Read returns the error, if there was one
		case errors.Is(err, errWouldBlock):
			c.awaitBytes()
		case err != nil:
			return 0, c.readError(err)
		}
	}
}

// setReading tells the pinger whether a goroutine waits for the client.
func (c *Conn) setReading(isReading bool) {
	if c.ws != nil {
		c.ws.reading.Store(isReading)
	}
}

// readOnce decodes the bytes that have arrived. It waits for them only on an anyStream. It can return MQTT bytes
// together with an error, and neither of them after a WebSocket control frame or compressed bytes.
func (c *Conn) readOnce(p []byte) (n int, err error) {
	if _, deflates := c.Deflates(); deflates {
		p = p[:min(len(p), storeSize)] // the size of an inflater's buffer
	}
	switch {
	case c.readErr != nil:
	case c.ws == nil:
		n, err = c.readSocket(p)
	case c.ws.inflater != nil:
		n, err = c.readInflated(p)
	default:
		n, err = c.readFrames(p)
	}
	if c.readErr != nil {
		return n, c.readErr
	}
	return n, err
}

// readFrames reads the payload of WebSocket frames, up to the first compressed message.
func (c *Conn) readFrames(p []byte) (int, error) {
	size, err := c.readSocket(p)
	if size == 0 {
		return 0, err
	}
	n, used := c.unframe(p[:size])
	if c.ws.frames.isCompressed {
		c.ws.beginInflating(p[used:size])
		return n, nil // the next read from the socket returns err again
	}
	return n, err
}

// readSocket reads the bytes below WebSocket.
func (c *Conn) readSocket(p []byte) (int, error) {
	if c.tls != nil {
		return c.readRecords(p)
	}
	return c.readStream(p)
}

// readRecords reads from tls.Conn, which returns one record at a time.
func (c *Conn) readRecords(p []byte) (n int, err error) {
	for range recordsInARow {
		var more int
		more, err = c.tls.Read(p[n:])
		n += more
		if err != nil || n == len(p) || c.fd == noDescriptor { // An anyStream would wait for the next record.
			break
		}
	}
	c.mu.Lock()
	own := c.sealed.head != nil // tls.Conn wrote alerts or key updates while reading
	c.mu.Unlock()
	if own && !c.sendOwn() {
		c.readErr = ErrUnreadAnswers
	}
	return n, err
}

// sendOwn sends what tls.Conn wrote while reading. It returns false when too much of it waits for a full socket.
// While wmu is held, sealed contains nothing else.
func (c *Conn) sendOwn() bool {
	c.wmu.Lock()
	defer c.wmu.Unlock()
	_, _ = c.flush(false)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sealed.n <= maxUnasked
}

// readError returns net.ErrClosed instead of an error that was caused by closing the Conn.
func (c *Conn) readError(err error) error {
	c.mu.Lock()
	state := c.state
	c.mu.Unlock()
	if state == stateOpen || c.readErr != nil {
		return err
	}
	return net.ErrClosed
}
