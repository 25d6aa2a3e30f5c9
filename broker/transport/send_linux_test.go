//go:build !portable

package transport

import (
	"bytes"
	"io"
	"testing"
)

// TestDeliveryDoesNotAllocate checks that delivery to a subscriber allocates no memory per message.
func TestDeliveryDoesNotAllocate(t *testing.T) {
	for _, transport := range []string{"tcp", "ws"} {
		for _, tc := range []struct {
			name   string
			packet []byte
			n      int
			shared bool
		}{
			{"copied", publish(200, 'x'), 1, false},
			{"eight copied", publish(200, 'x'), 8, false},
			{"shared", publish(8<<10, 'x'), 1, true},
			{"small shared", publish(200, 'x'), 1, true},
		} {
			t.Run(transport+"/"+tc.name, func(t *testing.T) {
				s := serve(t, transport, options{}, nil)
				cl := s.dial(t, nil)
				c := s.conn(t)
				buf := make([]byte, tc.n*len(tc.packet)+headroom)
				header := 0
				if cl.ws != nil {
					header = len(appendFrameHeader(nil, opBinary, tc.n*len(tc.packet)))
				}
				got := testing.AllocsPerRun(200, func() {
					deliver(t, c, nil, tc.packet, tc.n, tc.shared)
					if _, err := io.ReadFull(cl.Conn, buf[:header+tc.n*len(tc.packet)]); err != nil {
						t.Fatal(err)
					}
				})
				if got >= 1 && !raceEnabled {
					t.Fatalf("%v allocations per delivery", got)
				}
				if !bytes.HasSuffix(buf[:header+tc.n*len(tc.packet)], tc.packet) {
					t.Fatal("the packet did not arrive")
				}
			})
		}
	}
}
