package api

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
)

// TestNoWriteIgnoresIfMatch walks the table of calls. A write that cannot check a tag must refuse it.
func TestNoWriteIgnoresIfMatch(t *testing.T) {
	r := newRig(t).rooms()
	for _, row := range r.cfg.Table.Rows() {
		if row.Path == "" || row.Method == http.MethodGet {
			continue
		}
		if row.Has(rpc.Conditional) {
			if !r.cached["GET "+Base+row.Path] {
				t.Errorf("%s is conditional, and no GET returns its ETag", row.Name)
			}
			continue
		}
		line := row.Method + " " + regexp.MustCompile(`\{\w+\}`).ReplaceAllString(row.Path, "1")
		r.refused(r.do("alice", line, "{}", `If-Match: "a-b"`), 412, problem.Unsupported, "If-Match")
	}
}
