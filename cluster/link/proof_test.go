package link

import (
	"io"
	"testing"
)

func TestPortRefusesOnlyKnownIDsThatConflict(t *testing.T) {
	for name, tc := range map[string]struct {
		cluster        string
		server, client uint64
		isServed       bool
	}{
		"the same ids":                     {"ours", 5, 7, true},
		"no ids":                           {"", 0, 0, true},
		"a disk without an id":             {"ours", 5, 0, true},
		"the server has missed a new disk": {"ours", 5, 9, true},
		"the client has missed a new disk": {"ours", 3, 7, true},
		"another cluster":                  {"theirs", 5, 7, false},
		"the client was replaced":          {"ours", 5, 6, false},
		"the server was replaced":          {"ours", 9, 7, false},
	} {
		a, _ := serve(t, identity(t, "a", secret))
		b, _ := serve(t, identity(t, "b", secret))
		a.AddDisks(Disks{"ours", map[string]uint64{"a": 5, "b": 7}})
		b.AddDisks(Disks{tc.cluster, map[string]uint64{"a": tc.server, "b": tc.client}})
		c, err := b.Dial(t.Context(), a.Addr().String(), "echo", "a")
		if err != nil {
			t.Fatal(err)
		}
		_, _ = c.Write([]byte{1})
		if _, err := io.ReadFull(c, []byte{0}); (err == nil) != tc.isServed {
			t.Errorf("%s: the echo ends with %v", name, err)
		}
		_ = c.Close()
	}
}
