//go:build !portable

package transport

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"unsafe"

	coder "github.com/coder/websocket"
	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestParkedConnectionInflates(t *testing.T) {
	forWebSockets(t, func(t *testing.T, transport string) {
		r := newParker()
		ws, socket := serve(t, transport, options{handler: r.handle}, nil).dialDeflate(t)
		c := receive(t, "connection", r.conns)
		waitParked(t, c)

		_ = ws.Write(t.Context(), coder.MessageBinary, puback(7))
		receive(t, "PUBACK", r.acks)
		waitParked(t, c)
		if n := r.calls.Load(); n != 1 {
			t.Errorf("a compressed PUBACK has woken the handler %d times", n-1)
		}

		for _, b := range frame(0xc2, deflateMessage(6, publish(3, 'a'))) {
			_, _ = socket.Write([]byte{b})
			sim.Eventually(t, "the byte is read", func() bool {
				unread, err := unix.IoctlGetInt(c.desc.fd, unix.SIOCINQ)
				return err == nil && unread == 0
			})
		}
		if got := receive(t, "packet", r.packets); got != "aaa" {
			t.Fatalf("packet %q", got)
		}

		// No further event announces what the inflater still has.
		long := wordsPacket(rand.New(rand.NewPCG(1, 2)), 100_000)
		for _, packet := range [][]byte{long, publish(100_000, 'b')} {
			_ = ws.Write(t.Context(), coder.MessageBinary, packet)
			if got := receive(t, "packet", r.packets); len(got) != 100_000 || !bytes.HasSuffix(packet, []byte(got)) {
				t.Fatalf("a packet of %d bytes", len(got))
			}
			waitParked(t, c)
		}

		// The test's check for leaks finds the coroutine of an unfinished message.
		_, _ = socket.Write(frame(0x42, deflateMessage(6, long)[:50]))
		_ = ws.CloseNow()
	})
}

// The state of WebSocket is all that compression adds to a parked connection.
func TestStateOfAWebSocketIsSmall(t *testing.T) {
	if size := unsafe.Sizeof(wsConn{}); size > 240 {
		t.Errorf("it takes %d bytes, which is a larger size class than 240", size)
	}
}
