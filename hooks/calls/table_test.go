package calls

import (
	"strings"
	"testing"
)

// Names and routes in the table are unique, and each path names existing params.
func TestTable(t *testing.T) {
	seen := map[string]bool{}
	for _, c := range Table {
		route := c.Method + " " + c.Path
		if seen[c.Name] || c.Path != "" && seen[route] {
			t.Errorf("%s %s is in the table twice", c.Name, route)
		}
		seen[c.Name], seen[route] = true, true
		if c.run == nil || c.Has(OwnRoute) {
			continue
		}
		names := strings.Join(c.ParamNames(), " ")
		for part := range strings.SplitSeq(c.Path, "/") {
			if name := strings.Trim(part, "{}"); name != part && !strings.Contains(" "+names+" ", " "+name+" ") {
				t.Errorf("%s: %s is not a param; there are: %s", c.Name, part, names)
			}
		}
	}
}
