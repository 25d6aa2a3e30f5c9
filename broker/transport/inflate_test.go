package transport

import (
	"bytes"
	"compress/flate"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// deflateMessage returns the payload of a compressed message, from the compressor of the standard library.
func deflateMessage(level int, text []byte) []byte {
	var b bytes.Buffer
	z, _ := flate.NewWriter(&b, level)
	_, _ = z.Write(text)
	_ = z.Flush()
	return bytes.TrimSuffix(b.Bytes(), []byte(flushMark))
}

// scriptedConn delivers its bytes in reads of at most step, and discards what is written.
type scriptedConn struct {
	net.Conn
	in   []byte
	step int
}

func (c *scriptedConn) Read(p []byte) (int, error) {
	if len(c.in) == 0 {
		return 0, io.EOF
	}
	n := copy(p[:min(len(p), c.step)], c.in)
	c.in = c.in[n:]
	return n, nil
}

func (*scriptedConn) TryWrite(p []byte) (int, error)  { return len(p), nil }
func (*scriptedConn) IsClosedByPeer() bool            { return false }
func (*scriptedConn) SetReadDeadline(time.Time) error { return nil }
func (*scriptedConn) Close() error                    { return nil }

// scripted returns a connection with compression, whose client sends in.
func scripted(t testing.TB, h *host, in []byte, step, limit int) *Conn {
	c := newConn(h, anyStream{&scriptedConn{in: in, step: step}}, netip.AddrPort{})
	c.ws = &wsConn{frames: frameReader{limit: uint64(limit), mayBeCompressed: true}, framing: framingOf(nil)}
	t.Cleanup(func() { _ = c.Close(); c.endInflating() })
	return c
}

func readScripted(t testing.TB, in []byte, step, limit int) ([]byte, error) {
	return io.ReadAll(scripted(t, newHost("ws", 0, nil, quiet), in, step, limit))
}

// The payloads with "Hello" are the examples of RFC 7692, 7.2.3.
func TestCompressedMessages(t *testing.T) {
	hello := []byte("\xf2\x48\xcd\xc9\xc9\x07\x00")
	final := []byte("\xf3\x48\xcd\xc9\xc9\x07\x00")
	whole := func(payload ...[]byte) []byte { return frame(0xc2, slices.Concat(payload...)) }
	long := wordsPacket(rand.New(rand.NewPCG(1, 2)), 99_000)
	for _, c := range []struct {
		name string
		in   [][]byte
		want string
		err  error
	}{
		{"one block", [][]byte{whole(hello)}, "Hello", nil},
		{"stored", [][]byte{whole([]byte("\x00\x05\x00\xfa\xffHello\x00"))}, "Hello", nil},
		{"two blocks", [][]byte{whole([]byte("\xf2\x48\x05\x00\x00\x00\xff\xff\xca\xc9\xc9\x07\x00"))}, "Hello", nil},
		{"final block", [][]byte{whole(final, []byte{0}), whole(final)}, "HelloHello", nil},
		{"block behind a final one", [][]byte{whole(final, hello)}, "HelloHello", nil},
		{"empty", [][]byte{whole([]byte{0}), whole(), whole(hello)}, "Hello", nil},
		{"pieces", [][]byte{frame(0x42, hello[:3]), frame(0x89, nil), frame(0, hello[3:]), frame(0x80, nil)}, "Hello", nil},
		{"between plain ones", [][]byte{frame(0x82, []byte("a")), whole(hello), frame(0x82, []byte("b"))}, "aHellob", nil},
		{"before a close frame", [][]byte{whole(hello), frame(0x88, nil), whole(hello)}, "Hello", nil},
		{"long", [][]byte{whole(deflateMessage(6, long)), whole(deflateMessage(0, long))}, string(long) + string(long), nil},
		{"window of an earlier message", [][]byte{whole(hello), whole([]byte("\xf2\x00\x11\x00\x00"))}, "HelloH", ErrFrame},
		{"damaged", [][]byte{whole([]byte{0xff, 0xff})}, "", ErrFrame},
		{"flag on a continuation", [][]byte{frame(0x42, hello[:1]), frame(0xc0, hello[1:])}, "", ErrFrame},
		{"flag on a ping", [][]byte{frame(0xc9, nil)}, "", ErrFrame},
		{"text", [][]byte{frame(0xc1, hello)}, "", ErrTextFrame},
	} {
		for _, step := range []int{1, 7, 1 << 20} {
			got, err := readScripted(t, slices.Concat(c.in...), step, 100_000)
			if string(got) != c.want || !errors.Is(err, c.err) {
				t.Errorf("%s in steps of %d: %.40q, %v", c.name, step, got, err)
			}
		}
	}
}

func TestBombCostsBoundedMemoryAndTime(t *testing.T) {
	const limit = 3 * excessPerSecond
	bomb := frame(0xc2, deflateMessage(1, make([]byte, 2*limit)))
	sim.Always(t, func(t *testing.T) {
		h := newHost("ws", 0, nil, quiet)
		c, began := scripted(t, h, bomb, 1<<20, limit), time.Now()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		n, err := io.Copy(io.Discard, c)
		runtime.ReadMemStats(&after)
		if !errors.Is(err, ErrFrameTooLarge) || n > limit+storeSize {
			t.Errorf("%d bytes were inflated, %v", n, err)
		}
		if bytes := after.TotalAlloc - before.TotalAlloc; bytes > 2<<20 {
			t.Errorf("%d bytes were allocated", bytes)
		}
		if took := time.Since(began); took < time.Second {
			t.Errorf("the bomb was inflated in %v", took)
		}

		// Ordinary text needs nothing of the rate that the bomb has used up.
		text := wordsPacket(rand.New(rand.NewPCG(1, 2)), 1<<20)
		began = time.Now()
		got, err := io.ReadAll(scripted(t, h, frame(0xc2, deflateMessage(1, text)), 1<<20, limit))
		if took := time.Since(began); err != nil || !bytes.Equal(got, text) || took > 0 {
			t.Errorf("another client got %d bytes in %v, %v", len(got), took, err)
		}
	})
}

// On a slow link the bytes of a message count for the keep-alive, although nothing can be inflated yet.
func TestPartsOfACompressedMessageAreReported(t *testing.T) {
	payload := deflateMessage(6, wordsPacket(rand.New(rand.NewPCG(1, 2)), 20_000))
	cut := frame(0xc2, payload)
	pr := NewPacketReader(scripted(t, newHost("ws", 0, nil, quiet), cut[:len(cut)-100], 50, 1<<20))
	reported := 0
	pr.OnPart(func(n int) { reported += n })
	if _, _, err := pr.Next(1 << 20); err == nil || reported < len(payload)-100 {
		t.Errorf("%d of %d bytes were reported, %v", reported, len(payload)-100, err)
	}
}

// FuzzInflate checks that the output for any bytes is bounded and independent of how they arrive, and that the same
// bytes pass unchanged as a compressed message.
func FuzzInflate(f *testing.F) {
	hello := deflateMessage(6, []byte("hello hello hello"))
	f.Add(frame(0xc2, hello), uint8(0))
	f.Add(slices.Concat(frame(0x42, hello[:4]), frame(0x89, nil), frame(0x80, hello[4:]), frame(0x82, hello)), uint8(3))
	f.Add(frame(0xc2, deflateMessage(9, make([]byte, 100_000))), uint8(9))
	f.Add(frame(0xc2, []byte("\x00\x05\x00\xfa\xffHel")), uint8(1))
	f.Fuzz(func(t *testing.T, in []byte, step uint8) {
		const limit = 50_000
		c := scripted(t, newHost("ws", 0, nil, quiet), in, 1<<20, limit)
		whole, wholeErr := io.ReadAll(c)
		got, err := readScripted(t, in, int(step)+1, limit)
		if len(whole) > (len(in)/7+1)*(limit+storeSize) {
			t.Errorf("%d bytes from %d", len(whole), len(in))
		}
		// Of a message that never ends, a new flate reader holds back up to 32 KiB, and a used one up to 64 KiB.
		if n := min(len(got), len(whole)); c.ws.frames.isCompressed && max(len(got), len(whole)) <= n+64<<10 {
			got, whole = got[:n], whole[:n]
		}
		if err == nil && wholeErr == nil && !bytes.Equal(got, whole) {
			t.Errorf("%q in steps, but %q at once", got, whole)
		}
		got, err = readScripted(t, frame(0xc2, deflateMessage(int(step%3), in)), int(step)+1, 1<<30)
		if err != nil || !bytes.Equal(got, in) {
			t.Errorf("%q came as %q, %v", in, got, err)
		}
	})
}

func BenchmarkInflate(b *testing.B) {
	for name, text := range map[string][]byte{
		"puback": {0x40, 2, 0, 1}, "message": wordsPacket(rand.New(rand.NewPCG(1, 2)), 200),
		"part": wordsPacket(rand.New(rand.NewPCG(1, 2)), 170_000),
	} {
		b.Run(name, func(b *testing.B) {
			in, buf := frame(0xc2, deflateMessage(6, text)), make([]byte, storeSize)
			c := scripted(b, newHost("ws", 0, nil, quiet), nil, 1<<20, 1<<20)
			b.ReportAllocs()
			for b.Loop() {
				c.tcp.(anyStream).Conn.(*scriptedConn).in = in
				_, _ = io.CopyBuffer(struct{ io.Writer }{io.Discard}, c, buf)
			}
		})
	}
}
