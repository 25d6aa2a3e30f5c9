package smtp

import "testing"

func TestGreetingHasAFullNameOrAnAddress(t *testing.T) {
	for _, c := range []struct{ hostname, local, want string }{
		{"n1.example.com", "192.0.2.1:4000", "n1.example.com"},
		{"madang-0", "192.0.2.1:4000", "[192.0.2.1]"},
		{"my_host.example.com", "[::ffff:192.0.2.1]:4000", "[192.0.2.1]"},
		{"192.0.2.1", "192.0.2.1:4000", "[192.0.2.1]"},
		{"", "[fe80::1%eth0]:4000", "[IPv6:fe80::1]"},
	} {
		if got := greetingName(c.hostname, c.local); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
