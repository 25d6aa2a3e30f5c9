package limit

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"
)

func TestEachSharedLimitIsReportedForSeveralUsersOnly(t *testing.T) {
	campus := netip.MustParseAddr("192.0.2.1")
	for _, k := range Keys() {
		scope := k.Scope()
		if scope == 0 {
			t.Errorf("%v has no scope; add it to Key.Scope", k)
		}
		var r Refusals
		now := time.Unix(1e9, 0)
		expect := func(what string, connected int, want bool) {
			t.Helper()
			now = now.Add(time.Minute)
			got := r.Reached(now, time.Minute, func(byOrigin map[netip.Addr]Users) {
				for i := range connected {
					byOrigin[campus].Add(fmt.Sprint("chat/", i))
				}
			})
			if slices.Equal(got, []string{k.String()}) != want {
				t.Errorf("%v, %s: got %v, want %t", k, what, got, want)
			}
		}
		reject := func(login func(int) string) {
			for i := range 100 {
				r.Add(k)
				r.AddVictim(k, campus, login(i))
			}
		}
		reject(func(int) string { return "chat/noisy" })
		expect("one user", 1, scope == OfAll)
		reject(func(i int) string { return fmt.Sprint("chat/", i) })
		expect("many users", 0, scope != OfClient && scope != OfResource)
		reject(func(int) string { return "" })
		expect("unknown clients beside connected users", SeveralUsers, scope == OfAll || scope == OfAddress)
		expect("a minute later", SeveralUsers, false)
	}
}

func TestCapsAreReported(t *testing.T) {
	campus := netip.MustParseAddr("192.0.2.1")
	for _, c := range []Cap{EventStreams, GuestEventStreams, Downloads, GuestDownloads} {
		for _, connected := range []int{1, SeveralUsers} {
			var r Refusals
			addConnected := func(byOrigin map[netip.Addr]Users) {
				for i := range connected {
					byOrigin[campus].Add(fmt.Sprint("chat/", i))
				}
			}
			r.AddCapVictim(c, campus)
			got := r.Reached(time.Now(), time.Minute, addConnected)
			if want := c != GuestDownloads || connected > 1; slices.Contains(got, string(c)) != want {
				t.Errorf("%s with %d users: got %v", c, connected, got)
			}
			got = r.Reached(time.Now().Add(time.Minute), time.Minute, addConnected)
			if len(got) > 0 {
				t.Errorf("%s, a minute later: got %v", c, got)
			}
		}
	}
}
