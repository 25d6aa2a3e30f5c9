package transport

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/logs"
)

// TestRefusalsNameTheKeyToChange checks the warnings about proxies and TLS, and that health checks get none.
func TestRefusalsNameTheKeyToChange(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	events := logs.NewEvents(log, nil)
	defer events.Close()
	l := &Listener{log: log, preparing: map[io.Closer]struct{}{}, cfg: ListenerConfig{
		Name: "mqtt", ProxyProtocol: true, ProxyTimeout: defaultProxyTimeout, Events: events,
		TrustedProxies: []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")},
	}}
	proxy, stranger := netip.MustParseAddrPort("10.0.0.1:1"), netip.MustParseAddrPort("192.0.2.1:1")
	admit := func(peer netip.AddrPort, text string) func() {
		return func() { l.admit(io.NopCloser(strings.NewReader(text)), peer) }
	}
	for _, tc := range []struct {
		cause func()
		want  string
	}{
		{admit(proxy, ""), ""},
		{admit(proxy, "GET / HTTP/1.1\r\n\r\n"), "listeners.mqtt.proxy_protocol off"},
		{admit(stranger, ""), "reason=untrusted_proxy"},
		{admit(stranger, ""), ""}, // a repeat
		{func() { l.refused(stranger, logs.ReasonTLS, io.EOF) }, ""},
		{func() { l.refused(stranger, logs.ReasonTLS, errors.New("bad certificate")) }, "listeners.mqtt.cert_file"},
	} {
		out.Reset()
		tc.cause()
		if got := out.String(); !strings.Contains(got, tc.want) || strings.Contains(got, "level=WARN") != (tc.want != "") {
			t.Errorf("logged %q, want %q", got, tc.want)
		}
	}
}
