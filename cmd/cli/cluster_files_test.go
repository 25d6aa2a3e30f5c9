package cli

import (
	"strings"
	"testing"
)

// TestStatusShowsLackingFiles checks that missing files come before lost ones in the state of a node.
func TestStatusShowsLackingFiles(t *testing.T) {
	for node, want := range map[string]string{
		`"files_missing":3,"files_lost":1`: "\tfiles missing: 3\t", `"files_lost":1`: "\tfiles lost: 1\t", `"voter":true`: "\tup\t",
	} {
		var out strings.Builder
		if err := printCluster(&out, []byte(`{"nodes":[{"node":"n1","up":true,`+node+`}]}`)); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s: %q, %v", node, &out, err)
		}
	}
}
