package mqtttest

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"

	"github.com/coder/websocket"
)

// ErrUnavailable means that the handshake of a WebSocket got status 503.
var ErrUnavailable = errors.New("the node has refused the WebSocket with status 503")

// DialWeb opens a WebSocket as a byte stream, in which each Write is one message. With deflate it offers
// permessage-deflate, and then compresses all messages, as a browser does.
func DialWeb(
	ctx context.Context, url string, dial func(ctx context.Context, kind, address string) (net.Conn, error), deflate bool,
) (net.Conn, error) {
	c := new(webConn)
	transport := &http.Transport{DialContext: func(ctx context.Context, kind, address string) (_ net.Conn, err error) {
		c.Conn, err = dial(ctx, kind, address)
		// Otherwise net/http would wait for the handshake on a mutex, which stops simulated time.
		if secure, ok := c.Conn.(*tls.Conn); ok {
			if err = secure.HandshakeContext(ctx); err != nil {
				_ = secure.Close()
			}
		}
		return c.Conn, err
	}}
	defer transport.CloseIdleConnections()
	o := &websocket.DialOptions{Subprotocols: []string{"mqtt"}, HTTPClient: &http.Client{Transport: transport}}
	if deflate {
		o.CompressionMode, o.CompressionThreshold = websocket.CompressionContextTakeover, 1
	}
	ws, response, err := websocket.Dial(ctx, url, o) //nolint:bodyclose // the library closes it
	if response != nil && response.StatusCode == http.StatusServiceUnavailable {
		return nil, ErrUnavailable
	}
	if err != nil {
		return nil, err
	}
	c.ws, c.stream = ws, websocket.NetConn(context.Background(), ws, websocket.MessageBinary)
	return c, nil
}

// webConn reads and writes WebSocket messages. Its other methods are those of the socket below.
type webConn struct {
	net.Conn
	ws     *websocket.Conn
	stream net.Conn
}

func (c *webConn) Read(p []byte) (int, error)  { return c.stream.Read(p) }
func (c *webConn) Write(p []byte) (int, error) { return c.stream.Write(p) }

// Close closes the socket without a close frame.
func (c *webConn) Close() error { return c.ws.CloseNow() }
