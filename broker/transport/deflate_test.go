package transport

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	coder "github.com/coder/websocket"

	"github.com/madang-chat/madang/internal/test/sim"
)

func TestOffersOfCompression(t *testing.T) {
	const (
		offer    = "permessage-deflate"
		accepted = "permessage-deflate; client_no_context_takeover"
		webKit   = "Mozilla/5.0 AppleWebKit/605.1.15 (KHTML, like Gecko) "
	)
	for _, c := range []struct {
		setting            Compression
		agent, offer, want string
	}{
		{"", "", "", ""},
		{"", "", offer, accepted},
		{"", "", offer + "; client_max_window_bits", accepted},
		{"", "", offer + `;client_max_window_bits = "10"; client_no_context_takeover`, accepted},
		{"", "", offer + "; server_max_window_bits=15", accepted + "; server_max_window_bits=15"},
		{"", "", offer + "; server_max_window_bits=14", ""},
		{"", "", offer + "; server_no_context_takeover", ""},
		{"", "", offer + "; server_no_context_takeover, x-webkit-deflate-frame, " + offer, accepted},
		{"", "", offer + "; client_max_window_bits=7", ""},
		{"", "", offer + "; client_max_window_bits; client_max_window_bits=9", ""},
		{"", "", offer + "; unknown", ""},
		{CompressAuto, webKit + "Chrome/156.0.0.0 Safari/537.36", offer, accepted},
		{CompressAuto, "Mozilla/5.0 (X11; rv:150.0) Gecko/20100101 Firefox/150.0", offer, accepted},
		{CompressAuto, webKit + "Version/26.0 Safari/605.1.15", offer, ""},
		{CompressAuto, webKit + "CriOS/156.0 Mobile/15E148 Safari/604.1", offer, ""},
		{CompressAuto, "Chat/1 CFNetwork/3860 Darwin/25.0.0", offer, ""},
		{CompressAll, "Chat/1 CFNetwork/3860 Darwin/25.0.0", offer, accepted},
		{CompressOff, "", offer, ""},
	} {
		r := httptest.NewRequest(http.MethodGet, "/mqtt", nil)
		r.Header.Set("User-Agent", c.agent)
		r.Header.Set("Sec-WebSocket-Extensions", c.offer)
		if got := c.setting.agree(r); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

// dialDeflate connects with another implementation of the extension. socket is the connection below it.
func (s *server) dialDeflate(t testing.TB) (ws *coder.Conn, socket net.Conn) {
	t.Helper()
	socket = s.open(t)
	if s.wrap != nil {
		socket = s.wrap(socket)
	}
	if s.pool != nil {
		socket = tls.Client(socket, &tls.Config{RootCAs: s.pool, ServerName: "127.0.0.1"})
	}
	dial := func(context.Context, string, string) (net.Conn, error) { return socket, nil }
	//nolint:bodyclose // the library closes it
	ws, response, err := coder.Dial(t.Context(), "ws://"+s.addr()+"/mqtt"+s.query, &coder.DialOptions{
		Subprotocols: []string{"mqtt"}, HTTPClient: &http.Client{Transport: &http.Transport{DialContext: dial}},
		CompressionMode: coder.CompressionContextTakeover, CompressionThreshold: 1,
	})
	if err != nil || response.Header.Get("Sec-WebSocket-Extensions") == "" {
		t.Fatalf("no connection with compression: %v", err)
	}
	t.Cleanup(func() { _ = ws.CloseNow() })
	ws.SetReadLimit(-1)
	return ws, socket
}

func forWebSockets(t *testing.T, fn func(t *testing.T, transport string)) {
	for _, transport := range []string{"ws", "wss"} {
		t.Run(transport, func(t *testing.T) { fn(t, transport) })
	}
}

// wordsPacket returns a packet that compresses about as well as chat does.
func wordsPacket(rng *rand.Rand, size int) []byte {
	packet := publish(size, 'x')
	for body := packet[len(packet)-size:]; len(body) > 0; {
		body = body[copy(body, fmt.Sprintf(`{"seq":%d,"text":"hello"}`, rng.IntN(1000))):]
	}
	return packet
}

func isWholePackets(b []byte) bool {
	for len(b) > 0 && HasWholePacket(b) {
		b = b[packetSize(&chunk{b: b}, 0):]
	}
	return len(b) == 0
}

// TestCompressedAndPlainPacketsKeepTheirOrder also checks that messages inflate to the sizes of plain ones.
func TestCompressedAndPlainPacketsKeepTheirOrder(t *testing.T) {
	forWebSockets(t, func(t *testing.T, transport string) {
		for _, query := range []string{"", "?part=2048"} {
			s := serve(t, transport, options{ws: WSConfig{QueueLimit: 64 << 20}}, nil)
			s.query = query
			ws, _ := s.dialDeflate(t)
			c := s.conn(t)
			framing, _ := c.Deflates()
			want := queueMixedPackets(c, framing)
			c.CloseAfterFlush(time.Minute)
			var got []byte
			for {
				_, message, err := ws.Read(t.Context())
				if coder.CloseStatus(err) == CloseNormal {
					break
				}
				if err != nil || !framing.isOneMessage(message) || (!framing.splits && !isWholePackets(message)) {
					t.Fatalf("%q: a message of %d bytes, %v", query, len(message), err)
				}
				got = append(got, message...)
			}
			if _, sent := s.ws.Bytes(); !bytes.Equal(got, want) || int(sent) > len(want)/2 || c.Queued() != 0 {
				t.Errorf("%q: %d of %d bytes came in %d, and %d are queued", query, len(got), len(want), sent, c.Queued())
			}
		}
	})
}

// queueMixedPackets queues packets in every way, and returns them. Two streams share the compressor.
func queueMixedPackets(c *Conn, framing Framing) (all []byte) {
	rng := rand.New(rand.NewPCG(3, 4))
	streams, z := [2]Stream{{Framing: framing}, {Framing: framing}}, new(Compressor)
	for range 1000 {
		packet := wordsPacket(rng, rng.IntN(1<<rng.IntN(16)))
		switch s := &streams[rng.IntN(20)/19]; rng.IntN(20) {
		case 0, 1:
			c.Queue(packet, true)
		case 2:
			c.QueueCompressed(packet, false)
		case 3:
			_, _ = c.Flush()
			c.control(pingFrame)
			continue
		default:
			second := wordsPacket(rng, rng.IntN(300))
			blocks := []Block{z.Append(s, packet), z.Append(s, second)}
			if !c.CanInflate(&blocks[0]) {
				s.Restart()
				continue
			}
			c.QueueFrames(new(s.Frames(blocks)))
			packet = slices.Concat(packet, second)
		}
		all = append(all, packet...)
	}
	return all
}

func TestClientWithoutTheExtensionGetsPlainFrames(t *testing.T) {
	s := serve(t, "ws", options{}, nil)
	cl, packet := s.dial(t, nil), publish(5000, 'a')
	c := s.conn(t)
	c.QueueCompressed(packet, false)
	_, _ = c.Flush()
	want := append(appendFrameHeader(nil, opBinary, len(packet)), packet...)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(cl.Conn, got); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%.20q, %v", got, err)
	}
	_, _ = cl.Conn.Write(frame(0xc2, []byte{0}))
	closedWith(t, cl, CloseProtocol, "reserved bits")
}

// A client such as OkHttp closes its connection when a pong is missing.
func TestPingIsAnsweredWhileAPacketIsCompressed(t *testing.T) {
	s := serve(t, "ws", options{}, nil)
	_, socket := s.dialDeflate(t)
	c := s.conn(t)
	for range cap(c.host.deflaters) {
		c.host.deflaters <- struct{}{}
	}
	c.QueueCompressed(publish(2000, 'a'), false)
	if done, err := c.Flush(); done || err != nil {
		t.Fatal(done, err)
	}
	before := c.Queued()
	_, _ = socket.Write(frame(0x89, []byte("ping")))
	sim.Eventually(t, "the pong is queued", func() bool { return c.Queued() > before })
	<-c.host.deflaters
	c.CloseAfterFlush(time.Minute)
	if got, err := io.ReadAll(socket); err != nil || !strings.Contains(string(got), "\x8a\x04ping") {
		t.Errorf("%q, %v", got, err)
	}
}

func TestCloseWhileAPacketIsCompressed(t *testing.T) {
	s := serve(t, "ws", options{}, nil)
	s.dialDeflate(t)
	c := s.conn(t)
	for range cap(c.host.deflaters) {
		c.host.deflaters <- struct{}{}
	}
	c.QueueCompressed(publish(2000, 'a'), false)
	_, _ = c.Flush()
	_ = c.Close()
	<-c.host.deflaters
	c.wait()
	if _, err := c.Flush(); !errors.Is(err, net.ErrClosed) || c.Queued() != 0 {
		t.Errorf("%d bytes are queued, %v", c.Queued(), err)
	}
}

func BenchmarkStream(b *testing.B) {
	for _, count := range []int{1, 100} {
		b.Run(fmt.Sprint(count, "-rooms"), func(b *testing.B) {
			rng, streams, z := rand.New(rand.NewPCG(1, 2)), make([]Stream, count), new(Compressor)
			for i := 0; b.Loop(); i++ {
				s := &streams[i%count]
				s.Framing = framingOf(nil)
				z.Append(s, wordsPacket(rng, 220))
			}
		})
	}
}
