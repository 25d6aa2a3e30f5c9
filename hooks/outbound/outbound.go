// Package outbound has the HTTP client for webhooks and push services, which guards against requests into private
// networks. It also has the settings that all HTTP clients of a node share: certificate authorities and the proxy.
package outbound

import (
	"context"
	"crypto/tls"
	"net"
	"net/url"

	"golang.org/x/net/http/httpproxy"

	"github.com/madang-chat/madang/internal/textfile"
)

// Dial makes connections on another network than the operating system's, such as one in memory.
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// TLS returns the TLS settings for clients. The certificate authorities in caFile (PEM) replace those of the system; ""
// keeps the system's. Errors name the file.
func TLS(caFile string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile == "" {
		return c, nil
	}
	var err error
	if c.RootCAs, err = textfile.Authorities(caFile); err != nil {
		return nil, err
	}
	return c, nil
}

// Proxy returns the proxy for a URL according to HTTPS_PROXY, HTTP_PROXY and NO_PROXY; nil = connect directly. Loopback
// addresses never use a proxy.
func Proxy(to *url.URL) (*url.URL, error) { return httpproxy.FromEnvironment().ProxyFunc()(to) }
