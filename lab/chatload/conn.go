//go:build linux

package chatload

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
)

// conn is the part of a client that all protocols share.
type conn struct {
	run       *run
	user      *user
	socket    net.Conn
	in        *bufio.Reader
	responses chan []byte
}

// connect opens a connection, which is closed when ctx ends.
func connect(ctx context.Context, r *run, u *user) (*conn, error) {
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", r.server.Port))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	return &conn{run: r, user: u, socket: socket, in: bufio.NewReader(socket), responses: make(chan []byte, 1)}, nil
}

// startReader calls read in a goroutine until it returns an error, which ends the run. read handles one packet, and
// returns a response if the packet completes one.
func (c *conn) startReader(ctx context.Context, read func() (response []byte, err error)) {
	c.run.readers.Go(func() {
		for {
			response, err := read()
			if err != nil {
				c.run.fail(fmt.Errorf("connection of %s: %w", c.user.name, err))
				return
			}
			if response == nil {
				continue
			}
			select {
			case c.responses <- response:
			case <-ctx.Done():
				return
			}
		}
	})
}

func (c *conn) awaitResponse(ctx context.Context) ([]byte, error) {
	select {
	case response := <-c.responses:
		return response, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

func contains(b []byte, part string) bool { return bytes.Contains(b, []byte(part)) }

// between returns each part of b that follows start and ends before end. The clients search their packets in this way,
// because the time of a whole parser would count as the server's latency.
func between(b []byte, start, end string) (parts []string) {
	for {
		_, after, hasStart := bytes.Cut(b, []byte(start))
		part, rest, hasEnd := bytes.Cut(after, []byte(end))
		if !hasStart || !hasEnd {
			return parts
		}
		parts, b = append(parts, string(part)), rest
	}
}
