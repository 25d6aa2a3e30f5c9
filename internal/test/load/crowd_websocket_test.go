//go:build real && linux

package load

import (
	"bufio"
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

const (
	opBinary, opClose, opPing, opPong = 2, 8, 9, 10

	flagCompressed = 0x40
	flushMark      = "\x00\x00\xff\xff"
	deflateWindow  = 32 << 10
	longestPing    = 8 // bytes of the message with which Centrifugo pings
)

var (
	inflaters = sync.Pool{New: func() any { return flate.NewReader(nil) }}
	deflaters = sync.Pool{New: func() any { z, _ := flate.NewWriter(nil, flate.BestSpeed); return z }}
)

// webSocket adds and removes the frames of WebSocket.
type webSocket struct {
	out io.Writer
	in  *bufio.Reader

	left     int    // unread bytes of the current plain frame
	inflated []byte // unread bytes of the current compressed frame

	deflates    bool   // the server has agreed to permessage-deflate
	keepsWindow bool   // its frames refer to earlier ones
	window      []byte // the end of what they have carried
	skipsData   bool   // frames other than pings are discarded
}

func upgrade(stream io.ReadWriter, addr, path string, offersDeflate bool) (*webSocket, error) {
	offer := ""
	if offersDeflate {
		offer = "Sec-WebSocket-Extensions: permessage-deflate; client_max_window_bits\r\n"
	}
	fmt.Fprintf(stream, "GET %s HTTP/1.1\r\nHost: %s\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"+
		"Sec-WebSocket-Protocol: mqtt\r\n%s\r\n", path, addr, offer)
	w := &webSocket{out: stream, in: bufio.NewReaderSize(stream, readBuffer)}
	response, err := http.ReadResponse(w.in, nil)
	if err != nil {
		return w, err
	}
	if response.StatusCode != http.StatusSwitchingProtocols {
		return w, refusalOf(response)
	}
	agreed := response.Header.Get("Sec-WebSocket-Extensions")
	w.deflates, w.keepsWindow = agreed != "", !strings.Contains(agreed, "server_no_context_takeover")
	return w, nil
}

func (w *webSocket) Read(p []byte) (int, error) {
	for w.left == 0 && len(w.inflated) == 0 {
		if err := w.beginFrame(); err != nil {
			return 0, err
		}
	}
	if w.left == 0 {
		n := copy(p, w.inflated)
		w.inflated = w.inflated[n:]
		return n, nil
	}
	n, err := w.in.Read(p[:min(len(p), w.left)])
	w.left -= n
	return n, err
}

// beginFrame reads the header of a plain frame, and any other frame whole.
func (w *webSocket) beginFrame() error {
	head, err := w.in.Peek(2)
	if err != nil {
		return err
	}
	first, size, sizeBytes := head[0], int(head[1]), 0
	if size >= 126 {
		size, sizeBytes = 0, 2+6*(size-126)
	}
	head, err = w.in.Peek(2 + sizeBytes)
	if err != nil || first&15 == opClose {
		return io.EOF
	}
	for _, b := range head[2:] {
		size = size<<8 | int(b)
	}
	_, _ = w.in.Discard(len(head))
	switch {
	case first&15 == opPing:
		_, _ = w.in.Discard(size)
		_ = w.frame(opPong, nil)
	case w.skipsData && size > longestPing:
		w.window = nil
		_, err = w.in.Discard(size)
	case first&flagCompressed != 0:
		err = w.inflate(size)
	default:
		w.left = size
	}
	return err
}

func (w *webSocket) inflate(size int) (err error) {
	const tail = flushMark + "\x01" + flushMark // what the server has left out, and a final block
	message := make([]byte, size, size+len(tail))
	if _, err := io.ReadFull(w.in, message); err != nil {
		return err
	}
	z := inflaters.Get().(io.Reader)
	defer inflaters.Put(z)
	_ = z.(flate.Resetter).Reset(bytes.NewReader(append(message, tail...)), w.window)
	w.inflated, err = io.ReadAll(z)
	if w.keepsWindow {
		w.window = append(w.window, w.inflated...)
		w.window = w.window[max(len(w.window)-deflateWindow, 0):]
	}
	return err
}

// nextFrame returns the payload of the next frame. It reuses buffer.
func (w *webSocket) nextFrame(buffer []byte) ([]byte, error) {
	buffer = slices.Grow(buffer[:0], 1)[:1]
	if _, err := w.Read(buffer); err != nil {
		return nil, err
	}
	rest := w.left + len(w.inflated)
	buffer = slices.Grow(buffer, rest)[:1+rest]
	_, err := io.ReadFull(w, buffer[1:])
	return buffer, err
}

func (w *webSocket) Write(p []byte) (int, error) {
	for part := range slices.Chunk(p, 60_000) { // frame writes the length in 16 bits.
		op := byte(opBinary)
		if w.deflates {
			op, part = op|flagCompressed, deflate(part)
		}
		if err := w.frame(op, part); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func deflate(message []byte) []byte {
	var b bytes.Buffer
	z := deflaters.Get().(*flate.Writer)
	defer deflaters.Put(z)
	z.Reset(&b)
	_, _ = z.Write(message)
	_ = z.Flush()
	return b.Bytes()[:b.Len()-len(flushMark)]
}

func (w *webSocket) frame(op byte, payload []byte) error {
	const mask = 7
	head := []byte{0x80 | op, 0x80 | byte(len(payload))}
	if len(payload) >= 126 {
		head = append([]byte{0x80 | op, 0xfe}, u16(len(payload))...)
	}
	frame := slices.Concat(head, []byte{mask, mask, mask, mask}, payload)
	for i := len(head) + 4; i < len(frame); i++ {
		frame[i] ^= mask
	}
	_, err := w.out.Write(frame)
	return err
}
