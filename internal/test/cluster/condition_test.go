package cluster

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// etagOf returns the ETag of a strong read.
func etagOf(t *testing.T, n *testcluster.Node, token, path string) string {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.Addr("web")+"/api/v1"+path+"?consistency=strong", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := webtest.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %s", path, resp.Status)
	}
	return resp.Header.Get("ETag")
}

// TestOneWriteWinsWithAnETag sends the same If-Match to three nodes at the same moment.
func TestOneWriteWinsWithAnETag(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
		ann := chat.Login(t, nodes[0], "ann")
		chat.MustRequest(t, nodes[0], ann, "POST /rooms", `{"room":"r"}`)
		writes := []struct{ method, path, body string }{
			{"PATCH", "/me/settings", `{"settings":{"draft":"%d"}}`},
			{"PATCH", "/users/ann", `{"name":"Ann %d"}`},
			{"PATCH", "/rooms/r", `{"name":"Room %d"}`},
			{"PUT", "/rooms/r/state/k", `{"data":%d}`},
		}
		old := map[string]string{}
		for _, w := range writes {
			chat.MustRequest(t, nodes[0], ann, w.method+" "+w.path, fmt.Sprintf(w.body, 9))
			old[w.path] = etagOf(t, nodes[1], ann, w.path)
			chat.MustRequest(t, nodes[0], ann, "POST /rooms/r/messages", `{"data":"outdates none of these tags"}`)
			statuses := make([]int, len(nodes))
			var all sync.WaitGroup
			for i, n := range nodes {
				all.Go(func() {
					statuses[i] = chat.Request(t, n, ann, w.method+" "+w.path, fmt.Sprintf(w.body, i), "If-Match: "+old[w.path]).Status
				})
			}
			all.Wait()
			if got := slices.Sorted(slices.Values(statuses)); !slices.Equal(got, []int{200, 412, 412}) {
				t.Fatalf("%s: %v", w.path, statuses)
			}
			now := chat.MustRequest(t, nodes[2], ann, "GET "+w.path+"?consistency=strong", "")
			if won := strings.Trim(fmt.Sprintf(w.body, slices.Index(statuses, 200)), "{}"); !strings.Contains(now, won) {
				t.Errorf("%s is %s, want %s", w.path, now, won)
			}
		}

		expect := func(status int, line, body, header string) {
			t.Helper()
			if r := chat.Request(t, nodes[2], ann, line, body, header); r.Status != status {
				t.Errorf("%s with %s: %v, want %d", line, header, r, status)
			}
		}
		expect(412, "PUT /rooms/r/state/new", `{"data":1}`, "If-Match: *")
		expect(200, "PUT /rooms/r/state/new", `{"data":1}`, "If-None-Match: *")
		expect(412, "PUT /rooms/r/state/new", `{"data":2}`, "If-None-Match: *")
		expect(412, "PUT /rooms/r/state/new", `{"data":2}`, "If-Match: \"\xff\", ,")
		expect(400, "PUT /rooms/r/state/new", `{"data":2}`, "If-Match: "+strings.Repeat("x", 2000))
		expect(200, "PUT /rooms/r/state/new", `{"data":2}`, `If-Match: "other", W/`+etagOf(t, nodes[0], ann, "/rooms/r/state/new"))

		beforeMessage := etagOf(t, nodes[0], ann, "/rooms/r")
		expect(412, "POST /rooms/r/messages", `{"data":1}`, "If-Match: "+beforeMessage) // it cannot check a tag
		expect(201, "POST /rooms/r/messages", `{"data":1}`, "If-Match: *")
		expect(412, "DELETE /rooms/r", "", "If-Match: "+beforeMessage)
		expect(200, "DELETE /rooms/r", "", "If-Match: "+etagOf(t, nodes[0], ann, "/rooms/r"))
		expect(412, "DELETE /users/ann?mode=anonymise", "", "If-Match: "+old["/users/ann"])
		expect(200, "DELETE /users/ann?mode=anonymise", "", "If-Match: "+etagOf(t, nodes[0], ann, "/users/ann"))
	})
}
