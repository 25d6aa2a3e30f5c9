//go:build real && linux

package load

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
)

const readBuffer = 1024

// wire carries MQTT packets over any transport. It parses them in place, so the generator needs little CPU time.
type wire struct {
	socket io.Closer // Closing it sends no alert of TLS.
	out    io.Writer
	in     *bufio.Reader
}

func (w *wire) close() { _ = w.socket.Close() }

// dialTCP gives each user an address of their own, so the limits for one address keep their defaults.
func (p *phone) dialTCP(ctx context.Context, addr string) (net.Conn, error) {
	own := net.IPv4(127, 67, byte(p.id/250), byte(1+p.id%250))
	d := net.Dialer{KeepAlive: -1, LocalAddr: &net.TCPAddr{IP: own}}
	c, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	p.crowd.add("dialled", 1)
	if p.wrap == nil {
		return c, nil
	}
	_ = c.(*net.TCPConn).SetReadBuffer(4096) // The node then notices sooner that the client does not read.
	return p.wrap(c), nil
}

type countedConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	return n, err
}

// dial opens a wire and runs login on it. The end of ctx stops both.
func (p *phone) dial(ctx context.Context, addr string, login func(*wire) error) (_ *wire, err error) {
	via := p.crowd.run.via
	var socket io.ReadWriteCloser
	if strings.HasPrefix(via, "http") {
		socket, err = openLongPoll(ctx, p.browser(), via+"://"+addr+"/mqtt/http")
	} else {
		var conn net.Conn
		conn, err = p.dialTCP(ctx, addr)
		socket = countedConn{conn, &p.crowd.received}
	}
	if err != nil {
		return nil, err
	}
	w, stream := &wire{socket: socket}, io.ReadWriter(socket)
	stop := context.AfterFunc(ctx, w.close)
	if via == "tls" || via == "wss" {
		stream = tls.Client(socket.(net.Conn), p.tls)
	}
	if strings.HasPrefix(via, "ws") {
		stream, err = upgrade(stream, addr, p.crowd.path, p.crowd.run.deflates)
	}
	if err == nil {
		w.out, w.in = stream, bufio.NewReaderSize(stream, readBuffer)
		err = login(w)
	}
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		w.close()
		return nil, err
	}
	return w, nil
}

func u16(n int) []byte    { return []byte{byte(n >> 8), byte(n)} }
func str(s string) []byte { return append(u16(len(s)), s...) }

// packet sends an MQTT packet. If that fails, the next read fails too.
func (w *wire) packet(first byte, parts ...[]byte) {
	body := bytes.Join(parts, nil)
	_, _ = w.out.Write(append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...))
}

// next reads an MQTT packet. Its body is valid until the next read.
func (w *wire) next() (first byte, body []byte, err error) {
	if first, err = w.in.ReadByte(); err != nil {
		return 0, nil, err
	}
	n, err := binary.ReadUvarint(w.in)
	if err != nil {
		return 0, nil, err
	}
	if n <= readBuffer {
		body, err = w.in.Peek(int(n))
		_, _ = w.in.Discard(len(body))
		return first, body, err
	}
	body = make([]byte, n)
	_, err = io.ReadFull(w.in, body)
	return first, body, err
}

// refusal is a node's response to a client that it does not admit.
type refusal struct {
	status int // It is 0 for a CONNACK.
	reason string
}

func (r *refusal) Error() string { return r.reason }

func refusalOf(response *http.Response) error {
	body, _ := io.ReadAll(response.Body)
	return &refusal{response.StatusCode, fmt.Sprintf("HTTP %d %s", response.StatusCode, bytes.TrimSpace(body))}
}

var reasonString = regexp.MustCompile(`\x1f[\x00-\x03](?s:.)([ -~]+)`)

// reasonOf formats a reason code of MQTT with the Reason String among the properties.
func reasonOf(code byte, properties []byte) string {
	if found := reasonString.FindSubmatch(properties); found != nil {
		return fmt.Sprintf("%#x %s", code, found[1])
	}
	return fmt.Sprintf("%#x", code)
}
