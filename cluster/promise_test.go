package cluster

import "testing"

// TestFoundingPromise checks which nodes wait for the log of the cluster that they promised to found. Such a node has no
// entries yet, but it is not a node that lost its disk.
func TestFoundingPromise(t *testing.T) {
	members := []Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	for _, c := range []struct {
		name    string
		promise *foundingPromise
		want    bool
	}{
		{"none given", nil, false},
		{"given", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "c"}}, true},
		{"kept: the log was here and is gone", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "c"}, Kept: true}, false},
		{"taken in by a leader", &foundingPromise{Taken: true}, false},
		{"to another cluster", &foundingPromise{Founder: "a", Voters: []string{"a", "b", "d"}}, false},
	} {
		if got := c.promise.promises(members); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}
