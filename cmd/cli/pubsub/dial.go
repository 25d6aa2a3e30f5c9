package pubsub

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/url"
	"syscall"
	"time"

	"github.com/eclipse/paho.golang/packets"

	"github.com/madang-chat/madang/internal/textfile"
)

const dialTimeout = 10 * time.Second

// Trust returns the TLS configuration of a client. It trusts the certificates in a file (PEM), or those of the system
// if caFile is empty.
func Trust(caFile string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile == "" {
		return c, nil
	}
	var err error
	if c.RootCAs, err = textfile.Authorities(caFile); err != nil {
		return nil, fmt.Errorf("--cafile: %w", err)
	}
	return c, nil
}

// Dial connects to the URL by the transport of its scheme. conf is used for TLS.
func Dial(ctx context.Context, u *url.URL, conf *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	withPort := func(port string) string { return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)) }
	switch u.Scheme {
	case "mqtts", "ssl":
		conn, err := (&tls.Dialer{Config: conf}).DialContext(ctx, "tcp", withPort("8883"))
		if err != nil {
			return nil, err
		}
		return packets.NewThreadSafeConn(conn), nil
	case "ws", "wss":
		return dialWebSocket(ctx, u, conf)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", withPort("1883"))
}

// ConnectError returns the error for a failed connection, with a hint if the port is closed or the certificate is not
// trusted.
func ConnectError(host string, err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("connect to %s: %w; is a broker running there?", host, err)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("connect to %s: %w; give --cafile the certificate of the broker or of its authority", host, err)
	}
	return fmt.Errorf("connect to %s: %w", host, err)
}
