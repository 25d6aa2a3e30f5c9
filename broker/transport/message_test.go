package transport

import (
	"bytes"
	"math/rand/v2"
	"net/url"
	"slices"
	"testing"
)

// messagesOf reads WebSocket messages until they hold want, and returns their sizes.
func messagesOf(t *testing.T, cl *client, want []byte) (sizes []int) {
	t.Helper()
	for len(want) > 0 {
		_, message, err := cl.ws.ReadMessage()
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.HasPrefix(want, message) {
			t.Fatalf("message %d has other bytes than were sent", len(sizes))
		}
		want, sizes = want[len(message):], append(sizes, len(message))
	}
	return sizes
}

// sendWays has the ways in which the broker hands packets to a connection.
var sendWays = map[string]func(t *testing.T, c *Conn, packets []byte){
	"send":   func(_ *testing.T, c *Conn, packets []byte) { _, _ = c.Send(packets) },
	"copied": func(_ *testing.T, c *Conn, packets []byte) { c.Queue(packets, false); _, _ = c.Flush() },
	"shared": func(_ *testing.T, c *Conn, packets []byte) { c.Queue(packets, true); _, _ = c.Flush() },
	"batch": func(t *testing.T, c *Conn, packets []byte) {
		b, err := NewBatch()
		if err != nil {
			t.Skip("SKIPPED: ", err)
		}
		defer b.Close()
		held, ok := b.Hold(packets)
		if !ok {
			t.Fatal("no room in an empty batch")
		}
		b.Add(c, held)
		b.Send()
	},
}

func TestWebSocketMessageSizes(t *testing.T) {
	small, large := publish(125, 's'), publish(20_000-4, 'L') // 127 and 20,000 bytes
	for _, tc := range []struct {
		name, query string
		packets     []byte
		want        []int
	}{
		{"few packets", "", bytes.Repeat(small, 3), []int{381}},
		{"a backlog", "", bytes.Repeat(small, 300), []int{129 * 127, 129 * 127, 42 * 127}},
		{"exactly the limit", "", bytes.Repeat(publish(4093, 'x'), 5), []int{16384, 4096}},
		{"a large packet", "", large, []int{20_000}},
		{"large among small", "", slices.Concat(small, large, large, small), []int{127, 20_000, 20_000, 127}},
		{"parts of a packet", "?part=8000", large, []int{8000, 8000, 4000}},
		{"parts of a backlog", "?part=2048", bytes.Repeat(small, 40), []int{2048, 2048, 984}},
	} {
		for way, send := range sendWays {
			for _, transport := range []string{"ws", "wss"} {
				t.Run(tc.name+"/"+way+"/"+transport, func(t *testing.T) {
					s := serve(t, transport, options{}, nil)
					s.query = tc.query
					cl := s.dial(t, nil)
					send(t, s.conn(t), tc.packets)
					if got := messagesOf(t, cl, tc.packets); !slices.Equal(got, tc.want) {
						t.Fatalf("messages of %v bytes, want %v", got, tc.want)
					}
				})
			}
		}
	}
}

// TestWebSocketMessagesEndWithPackets queues packets of all sizes, whose fixed headers also cross the ends of chunks.
func TestWebSocketMessagesEndWithPackets(t *testing.T) {
	s := serve(t, "ws", options{listener: ListenerConfig{QueueLimit: 8 << 20}}, nil)
	cl := s.dial(t, nil)
	c := s.conn(t)
	writable := make(chan struct{}, 1)
	c.SetOnWritable(func() { writable <- struct{}{} })
	rng := rand.New(rand.NewPCG(5, 6))
	var all []byte
	endOf := map[int]int{} // the offset of each packet, and that of the next one
	for len(all) < 4<<20 {
		size := rng.IntN(300)
		if rng.IntN(200) == 0 {
			size = rng.IntN(80_000)
		}
		packet := publish(size, 'x')
		c.Queue(packet, rng.IntN(2) == 0)
		endOf[len(all)] = len(all) + len(packet)
		all = append(all, packet...)
	}
	done, _ := c.Flush()
	at := 0
	for _, size := range messagesOf(t, cl, all) {
		first, ok := endOf[at]
		if !ok || (size > maxJoined && first != at+size) {
			t.Fatalf("the message of %d bytes at %d splits a packet or joins too many", size, at)
		}
		at += size
	}
	if !done {
		<-writable
	}
	if n := c.Queued(); n != 0 {
		t.Fatalf("%d bytes count as queued after all were sent", n)
	}
}

func TestPartIsClamped(t *testing.T) {
	whole := Framing{limit: maxJoined}
	for part, want := range map[string]Framing{
		"": whole, "0": whole, "-5": whole, "many": whole,
		"1": {minPart, true}, "2048": {2048, true}, "99999999999": {maxPart, true},
	} {
		if got := framingOf(url.Values{"part": {part}}); got != want {
			t.Errorf("part=%s gives %+v, want %+v", part, got, want)
		}
	}
}
