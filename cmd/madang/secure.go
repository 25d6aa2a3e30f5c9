package main

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
)

// portTLS is the registered port for MQTT over TLS.
const portTLS = 8883

// tlsFlag returns the flag that selects TLS, or "" if no such flag is set.
func (f *mqttFlags) tlsFlag() string {
	switch {
	case f.caFile != "":
		return "--cafile"
	case f.insecure:
		return "--insecure"
	case f.port == portTLS:
		return fmt.Sprintf("-p %d", portTLS)
	}
	return ""
}

// address returns the URL of the broker, with TLS if a flag selects it. Such a flag together with a --url without TLS
// is an error. It would have no effect, and the password would be sent in clear text.
func (f *mqttFlags) address() (*url.URL, error) {
	flag := f.tlsFlag()
	if f.url == "" {
		scheme, port := "mqtt", f.port
		if flag != "" {
			scheme = "mqtts"
			if !f.portGiven() {
				port = portTLS
			}
		}
		return &url.URL{Scheme: scheme, Host: net.JoinHostPort(f.host, strconv.Itoa(int(port)))}, nil
	}
	u, err := url.Parse(f.url)
	if err != nil {
		return nil, usagef("--url: %w", err)
	}
	secure := map[string]string{"mqtt": "mqtts", "tcp": "mqtts", "ws": "wss"}[u.Scheme]
	if flag != "" && secure != "" {
		return nil, usagef("%s asks for TLS, but --url begins with %s://: write %s://, or leave %[1]s out", flag, u.Scheme, secure)
	}
	return u, nil
}

// checkServer returns an error if --server is not a URL, or if --cafile is used without https. The flag would then have
// no effect, and the password or token would be sent in clear text.
func (c *apiClient) checkServer() error {
	base, err := url.Parse(c.server)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return usagef("--server %q is not an http or https URL", c.server)
	}
	if c.caFile != "" && base.Scheme != "https" {
		base.Scheme = "https"
		return usagef("--cafile asks for TLS, but --server is %s: write --server %s, or leave --cafile out", c.server, base)
	}
	return nil
}

// keepTLS refuses a redirect from https to http, which would send the token in clear text.
func keepTLS(next *http.Request, before []*http.Request) error {
	if next.URL.Scheme != "https" && before[len(before)-1].URL.Scheme == "https" {
		return fmt.Errorf("the server redirects from https to %s://%s, which is not encrypted", next.URL.Scheme, next.URL.Host)
	}
	if len(before) >= 10 { // as net/http does
		return errors.New("stopped after 10 redirects")
	}
	return nil
}
