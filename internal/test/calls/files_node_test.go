package calls

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// filesClub is a node with the private room club of ann and bob.
type filesClub struct {
	*testcluster.Node
	t        *testing.T
	ann, bob string // tokens
}

// inClub runs f in simulated time with a new node.
func inClub(t *testing.T, f func(t *testing.T, c *filesClub), set ...string) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) { f(t, openClub(t, testcluster.Start(t, testcluster.Options{Set: set}))) })
}

func openClub(t *testing.T, n *testcluster.Node) *filesClub {
	c := &filesClub{n, t, chat.Login(t, n, "ann"), chat.Login(t, n, "bob")}
	sim.Eventually(t, "the node accepts uploads", func() bool { return c.quota().Enabled })
	c.must(c.ann, "POST /rooms", `{"room":"club"}`)
	c.must(c.ann, "POST /rooms/club/invite", `{"user":"bob"}`)
	return c
}

// on returns the club as another node serves it.
func (c filesClub) on(n *testcluster.Node) *filesClub {
	c.Node = n
	return &c
}

func (c *filesClub) must(token, line, body string, headers ...string) string {
	c.t.Helper()
	return chat.MustRequest(c.t, c.Node, token, line, body, headers...)
}

func (c *filesClub) ask(token, line, body string, headers ...string) chat.Reply {
	c.t.Helper()
	return chat.Request(c.t, c.Node, token, line, body, headers...)
}

func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return v
}

func (c *filesClub) upload(query, body string, headers ...string) files.UploadedFile {
	c.t.Helper()
	return decode[files.UploadedFile](c.t, c.must(c.ann, "POST /rooms/club/files"+query, body, headers...))
}

func (c *filesClub) quota() files.FileQuota {
	return decode[files.FileQuota](c.t, c.must(c.ann, "GET /me/files", ""))
}

// refused checks the code of a refusal, and a part of its detail.
func (c *filesClub) refused(r chat.Reply, code, says string) {
	c.t.Helper()
	if got, detail := r.Code(); got != code || !strings.Contains(detail, says) {
		c.t.Errorf("%v, want %s with %q", r, code, says)
	}
}

// open sends a request whose body is a stream, and returns the response with its body unread.
func (c *filesClub) open(token, line string, body io.Reader, headers ...string) *http.Response {
	c.t.Helper()
	method, path, _ := strings.Cut(line, " ")
	req, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+c.Addr("web")+"/api/v1"+path, body)
	if err != nil {
		c.t.Fatal(err)
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		req.Header.Set(name, value)
	}
	resp, err := webtest.Client.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { resp.Body.Close() })
	return resp
}

func replyOf(t *testing.T, resp *http.Response) chat.Reply {
	t.Helper()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return chat.Reply{Status: resp.StatusCode, Body: string(b)}
}

// begin sends only the head of an upload. Each header ends with a line break.
func (c *filesClub) begin(token string, length int, headers string) net.Conn {
	return c.sendHead(token, uploadLine, fmt.Sprintf("Content-Length: %d\r\n%s", length, headers))
}

// sendHead sends the head of a request on a new connection. Each header ends with a line break.
func (c *filesClub) sendHead(token, line, headers string) net.Conn {
	conn, err := sim.Dial(c.t.Context(), "tcp", c.Addr("web"))
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { conn.Close() })
	method, path, _ := strings.Cut(line, " ")
	fmt.Fprintf(conn, "%s /api/v1%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n%s\r\n", method, path, token, headers)
	return conn
}
