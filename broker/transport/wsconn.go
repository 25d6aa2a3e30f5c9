package transport

import (
	"errors"
	"io"
	"sync/atomic"
)

// wsConn is the WebSocket state of a Conn.
type wsConn struct {
	frames frameReader
	peer   int    // code of the client's close frame
	pong   []byte // answer to the last ping; owned by the reader

	inflater *inflater // nil unless a compressed message is being read; owned by the reader
	credit   int32     // bytes that may be inflated without a share of host.excess; owned by the reader
	onPart   func(int) // see PacketReader.OnPart

	framing    Framing        // of outgoing messages
	framed     queue          // frames that precede Conn.pending, and packets to compress; guarded by Conn.mu
	header     [headroom]byte // of the frame that is being cut; guarded by Conn.mu
	window     windowID       // of the client, after all that is queued
	closeFrame []byte         // set under Conn.mu before the state is closing

	hasRead    atomic.Bool // bytes arrived since the last ping
	reading    atomic.Bool // a goroutine is in Read, so a pong would be seen
	unanswered int         // pings since the client last sent bytes; owned by the pinger
	slot       int         // slot in the pinger
}

// unframe removes the frames from p in place, as frameReader.feed does.
func (c *Conn) unframe(p []byte) (n, used int) {
	ws := c.ws
	if !ws.hasRead.Load() {
		ws.hasRead.Store(true)
	}
	n, used, err := ws.frames.feed(p, ws)
	if ws.pong != nil {
		c.control(ws.pong)
		ws.pong = nil
	}
	if err != nil {
		c.endReading(err)
	}
	return n, used
}

// endReading closes the connection after the client's close frame or a frameError.
func (c *Conn) endReading(err error) {
	if broken, ok := errors.AsType[*frameError](err); ok {
		c.readErr = err
		c.CloseWithStatus(closeGrace, broken.code, broken.reason)
		return
	}
	c.readErr = io.EOF
	c.CloseWithStatus(closeGrace, c.ws.peer, "")
}

// onControl stores the answer to a ping. Of several pings in one read only the last is answered, as RFC 6455 allows.
func (ws *wsConn) onControl(op byte, payload []byte) error {
	switch op {
	case opPing:
		ws.pong = append(appendFrameHeader(make([]byte, 0, 2+len(payload)), opPong, len(payload)), payload...)
	case opClose:
		code, ok := closeStatus(payload)
		if !ok {
			return protocolError("bad close frame")
		}
		ws.peer = code
		return errPeerClosed
	}
	return nil
}
