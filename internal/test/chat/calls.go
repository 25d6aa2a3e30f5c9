package chat

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// Answer is the answer to a call over MQTT.
type Answer struct {
	OK     bool
	Result json.RawMessage
	Error  struct {
		Code       string
		Status     int
		Detail     string
		RetryAfter int64 `json:"retry_after"`
	}
}

// Caller connects a client that makes calls and is subscribed only to their answers.
func Caller(t testing.TB, n *testcluster.Node, as mqtttest.Flavour, user string) *mqtttest.Client {
	t.Helper()
	c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: user, ClientID: "caller-" + as.String()})
	c.Subscribe("chat/me/reply")
	return c
}

// Call makes an rpc and returns its result. A refusal fails the test.
func Call(t testing.TB, c *mqtttest.Client, method, params string) json.RawMessage {
	t.Helper()
	r := TryCall(t, c, method, params)
	if !r.OK {
		t.Fatalf("%s %s: %s", method, params, r.Error.Code)
	}
	return r.Result
}

// TryCall makes an rpc and returns its answer, which may be a refusal. The client must have subscribed to me/reply, and
// no other message may be on its way to it.
func TryCall(t testing.TB, c *mqtttest.Client, method, params string) (r Answer) {
	t.Helper()
	c.Publish(mqtttest.Message("chat/me/rpc/"+method, `{"params":`+params+`}`, 1))
	pk := c.Next()
	if pk.TopicName != "chat/me/reply" {
		t.Fatalf("%s %s in place of an answer", pk.TopicName, pk.Payload)
	}
	if err := json.Unmarshal(pk.Payload, &r); err != nil {
		t.Fatal(err)
	}
	return r
}

// OpenRoom creates a public room and waits until every node has it.
func OpenRoom(t testing.TB, nodes []*testcluster.Node, room string) *mqtttest.Client {
	t.Helper()
	owner := Caller(t, nodes[0], mqtttest.Flavours[1], "owner")
	Call(t, owner, "room.create", `{"room":"`+room+`","kind":"public"}`)
	for _, n := range nodes {
		sim.Eventually(t, "the room is there", func() bool { r, err := n.Store().Room(RoomKey(room)); return err == nil && r != nil })
	}
	return owner
}

// Reply is an HTTP response.
type Reply struct {
	Status int
	Body   string
}

func (r Reply) String() string { return fmt.Sprintf("%d %s", r.Status, r.Body) }

// Code returns the code and the detail of a problem response.
func (r Reply) Code() (code, detail string) {
	var p struct{ Code, Detail string }
	_ = json.Unmarshal([]byte(r.Body), &p) // a response without a problem has neither
	return p.Code, p.Detail
}

// Request sends a request such as "POST /users" with a token or service key. Each header is "Name: value".
func Request(t testing.TB, n *testcluster.Node, token, line, body string, headers ...string) Reply {
	t.Helper()
	status, b := webtest.Caller{Addr: n.Addr("web"), Token: token}.Send(t, line, body, headers...)
	return Reply{status, strings.TrimSpace(string(b))}
}

// MustRequest is Request for requests that must succeed. It returns the body of the response.
func MustRequest(t testing.TB, n *testcluster.Node, token, line, body string, headers ...string) string {
	t.Helper()
	r := Request(t, n, token, line, body, headers...)
	if r.Status >= 300 {
		t.Fatalf("%s: %v", line, r)
	}
	return r.Body
}

// Post sends a POST request, decodes the response into the given value, and returns the status.
func Post(t testing.TB, n *testcluster.Node, path, token, body string, into any) int {
	t.Helper()
	status, b := webtest.Caller{Addr: n.Addr("web"), Token: token}.Send(t, "POST "+path, body)
	if err := json.Unmarshal(b, into); err != nil {
		t.Fatalf("%s: %d %s", path, status, b)
	}
	return status
}

// Login logs a user in over HTTP, and returns the token.
func Login(t testing.TB, n *testcluster.Node, user string) string {
	t.Helper()
	var answer struct{ Token string }
	status := Post(t, n, "/auth/login", "", fmt.Sprintf(`{"user":%q,"password":"x"}`, user), &answer)
	if status != http.StatusOK || answer.Token == "" {
		t.Fatalf("login: %d", status)
	}
	return answer.Token
}
