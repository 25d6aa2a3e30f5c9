package transport

import (
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"testing"
)

func TestOrigin(t *testing.T) {
	list := []string{"https://chat.example.com", "http://10.0.0.7:3000/", "https://Upper.Example:443", "capacitor://app"}
	list = append(list, "https://*.Clinic.example:443", "http://*.lab.example:3000")
	for _, tc := range []struct {
		origin, host  string
		strict, local bool // allowed without and with LocalOrigins
	}{
		{"", "any", true, true},
		{"null", "any", false, false},
		{"https://chat.example.com", "other", true, true},
		{"https://CHAT.example.com:443", "other", true, true},
		{"http://chat.example.com", "other", false, false},
		{"https://chat.example.com:444", "other", false, false},
		{"https://chat.example.com.evil.org", "other", false, false},
		{"https://evil.org/https://chat.example.com", "other", false, false},
		{"https://chat.example.com@evil.org", "other", false, false},
		{"https://evil.org#chat.example.com", "other", false, false},
		{"http://10.0.0.7:3000", "other", true, true},
		{"http://10.0.0.7", "other", false, false},
		{"https://upper.example", "other", true, true},
		{"capacitor://app", "other", true, true},
		{"https://birch.clinic.example", "other", true, true},
		{"https://a.b.CLINIC.example:443", "other", true, true},
		{"http://a.lab.example:3000", "other", true, true},
		{"http://a.lab.example", "other", false, false},
		{"https://clinic.example", "other", false, false},
		{"https://.clinic.example", "other", false, false},
		{"https://*.clinic.example", "other", false, false},
		{"https://birchclinic.example", "other", false, false},
		{"http://birch.clinic.example", "other", false, false},
		{"https://birch.clinic.example:444", "other", false, false},
		{"https://birch.clinic.example.other.example", "other", false, false},
		{"https://other.example/.clinic.example", "other", false, false},
		{"http://here:8080", "here:8080", true, true},
		{"http://HERE:8080", "here:8080", true, true},
		{"http://here", "here:80", true, true},
		{"https://here:443", "here", true, true},
		{"http://here:8081", "here:8080", false, false},
		{"http://here", "here:443", false, false},
		{"http://[::1]:8080", "[::1]:8080", true, true},
		{"http://localhost:5173", "here", false, true},
		{"http://localhost", "here", false, true},
		{"http://app.localhost:1", "here", false, true},
		{"http://127.0.0.1:9", "here", false, true},
		{"http://[::1]", "here", false, true},
		{"http://localhost.evil.org", "here", false, false},
		{"http://evil-localhost", "here", false, false},
		{"http://127.0.0.1.evil.org", "here", false, false},
		{"http://0.0.0.0:80", "here", false, false},
		{"://", "here", false, false},
		{"here", "here", false, false},
		{"*", "here", false, false},
	} {
		if got := newOriginPolicy(list).allow(tc.origin, tc.host); got != tc.strict {
			t.Errorf("%q at %q: %v", tc.origin, tc.host, got)
		}
		if got := newOriginPolicy(append(list, "localhost")).allow(tc.origin, tc.host); got != tc.local {
			t.Errorf("%q at %q with local origins: %v", tc.origin, tc.host, got)
		}
	}
}

func TestWebOrigin(t *testing.T) {
	for address, want := range map[string]string{
		"ws://10.0.0.7:8080/mqtt": "http://10.0.0.7:8080", "wss://N1.example:443/chat/mqtt": "https://n1.example",
		"https://n1.example/mqtt": "https://n1.example", "ws://[::1]:80/mqtt": "http://[::1]",
		"": "", "mqtt://n1.example": "", "ws://*.example/mqtt": "", "ws:///mqtt": "",
	} {
		if got := WebOrigin(address); got != want {
			t.Errorf("%q has the origin %q, want %q", address, got, want)
		}
	}
}

func TestAllOrigins(t *testing.T) {
	all := newOriginPolicy([]string{"*"})
	for _, origin := range []string{"https://anything.example", "capacitor://app", "null"} {
		if !all.allow(origin, "here") || newOriginPolicy(nil).allow(origin, "here") {
			t.Errorf("%s must be allowed by * only", origin)
		}
	}
}

// Anyone can send any number of origins. The log and the memory stay small.
func TestRefusedOriginsAreLoggedOnce(t *testing.T) {
	var out strings.Builder
	h := NewWebSocketHandler(WSConfig{}, nil, slog.New(slog.NewTextHandler(&out, nil)))
	for range 2 {
		for _, origin := range []string{"https://a.example", "null", "http://here"} {
			h.AllowOrigin(origin, "here")
		}
	}
	if got := out.String(); strings.Count(got, "\n") != 2 || !strings.Contains(got, `origin=https://a.example remedy="add it to listeners.web.origins"`) ||
		!strings.Contains(got, `origin=null remedy="open the page over http and not as a file, or set listeners.web.origins to *"`) {
		t.Error(got)
	}
	for i := range 2 * maxReportedOrigins {
		h.AllowOrigin(fmt.Sprintf("https://%d.example", i), "here")
	}
	if n := strings.Count(out.String(), "\n"); n != maxReportedOrigins {
		t.Errorf("%d lines", n)
	}
}

func FuzzOrigin(f *testing.F) {
	for _, o := range []string{"", "null", "http://localhost:1", "https://chat.example.com:443", "http://[::1]:80", "a://b@c", "http://x%41"} {
		f.Add(o, "chat.example.com")
	}
	policy := newOriginPolicy([]string{"https://chat.example.com"})
	local := newOriginPolicy([]string{"localhost"})
	f.Fuzz(func(t *testing.T, origin, host string) {
		if policy.allow(origin, host) && origin != "" {
			u, err := url.Parse(origin)
			if err != nil {
				t.Fatalf("%q allowed: %v", origin, err)
			}
			h := stripDefaultPort(u.Scheme, strings.ToLower(u.Host))
			if h != "chat.example.com" && h != stripDefaultPort(u.Scheme, strings.ToLower(host)) {
				t.Fatalf("%q allowed at %q", origin, host)
			}
		}
		if local.allow(origin, "") && origin != "" {
			if _, err := originKey(origin); err != nil {
				t.Fatalf("%q is admitted but cannot be configured", origin)
			}
		}
	})
}

var trustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("fd00::/8")}

func TestClientAddr(t *testing.T) {
	for _, tc := range []struct {
		name, peer string
		forwarded  []string
		want       string
	}{
		{"direct", "203.0.113.1:5", nil, "203.0.113.1:5"},
		{"mapped peer", "[::ffff:203.0.113.1]:5", nil, "203.0.113.1:5"},
		{"forged by the client", "203.0.113.1:5", []string{"192.0.2.9"}, "203.0.113.1:5"},
		{"proxy that says nothing", "10.0.0.1:5", nil, "10.0.0.1:5"},
		{"proxy", "10.0.0.1:5", []string{"192.0.2.9"}, "192.0.2.9:0"},
		{"mapped proxy", "[::ffff:10.0.0.1]:5", []string{"192.0.2.9"}, "192.0.2.9:0"},
		{"with port", "10.0.0.1:5", []string{"192.0.2.9:77"}, "192.0.2.9:77"},
		{"IPv6", "[fd00::1]:5", []string{"2001:db8::1"}, "[2001:db8::1]:0"},
		{"IPv6 in brackets", "10.0.0.1:5", []string{"[2001:db8::1]"}, "[2001:db8::1]:0"},
		{"IPv6 with port", "10.0.0.1:5", []string{"[2001:db8::1]:77"}, "[2001:db8::1]:77"},
		{"zone", "10.0.0.1:5", []string{"fe80::1%eth0"}, "[fe80::1]:0"},
		{"chain", "10.0.0.1:5", []string{"192.0.2.9, 10.0.0.2,10.0.0.3"}, "192.0.2.9:0"},
		{"chain with a forged start", "10.0.0.1:5", []string{"198.51.100.1, 192.0.2.9, 10.0.0.2"}, "192.0.2.9:0"},
		{"several lines", "10.0.0.1:5", []string{"198.51.100.1, 192.0.2.9", "10.0.0.2"}, "192.0.2.9:0"},
		{"only proxies", "10.0.0.1:5", []string{"10.0.0.3, 10.0.0.2"}, "10.0.0.3:0"},
		{"nothing believed left of garbage", "10.0.0.1:5", []string{"192.0.2.9, unknown, 10.0.0.2"}, "10.0.0.2:0"},
		{"garbage", "10.0.0.1:5", []string{"_hidden"}, "10.0.0.1:5"},
		{"empty", "10.0.0.1:5", []string{""}, "10.0.0.1:5"},
		{"comma at the end", "10.0.0.1:5", []string{"192.0.2.9,"}, "10.0.0.1:5"},
		{"no peer address", "@", []string{"192.0.2.9"}, "invalid AddrPort"},
	} {
		r := &http.Request{RemoteAddr: tc.peer, Header: http.Header{"X-Forwarded-For": tc.forwarded}}
		if got := ClientAddr(r, trustedProxies); got.String() != tc.want {
			t.Errorf("%s: %v, want %s", tc.name, got, tc.want)
		}
	}
}

func FuzzForwarded(f *testing.F) {
	f.Add("10.0.0.1:5", "192.0.2.9, 10.0.0.2", "")
	f.Add("203.0.113.1:5", "192.0.2.9", "[2001:db8::1]:77")
	f.Add("10.0.0.1:5", "[,],::ffff:10.0.0.1", ",,")
	f.Fuzz(func(t *testing.T, peer, one, two string) {
		r := &http.Request{RemoteAddr: peer, Header: http.Header{"X-Forwarded-For": {one, two}}}
		got := ClientAddr(r, trustedProxies)
		from, err := netip.ParseAddrPort(peer)
		switch {
		case err != nil:
			if got.IsValid() {
				t.Fatalf("%v out of nothing", got)
			}
			return
		case !contains(trustedProxies, from.Addr()):
			if got != netip.AddrPortFrom(from.Addr().Unmap(), from.Port()) {
				t.Fatalf("%v believed of the stranger %v", got, from)
			}
			return
		case !got.IsValid() || got.Addr().Is4In6():
			t.Fatalf("%v", got)
		}
		// Entries to the left must have no effect on a result that is not a trusted proxy.
		if !contains(trustedProxies, got.Addr()) {
			r.Header["X-Forwarded-For"] = []string{"198.51.100.77", one, two}
			if again := ClientAddr(r, trustedProxies); again != got {
				t.Fatalf("%v, with a forged start %v", got, again)
			}
		}
	})
}
