//go:build real

package services

import (
	"bytes"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// pushRoom is the room club of a node with Web Push, in which ann writes to bob.
type pushRoom struct{ ann, bob webtest.Caller }

func startPushRoom(t *testing.T) pushRoom {
	t.Helper()
	node := testcluster.Start(t, testcluster.Options{Set: []string{"push.contact=mailto:ops@example.com", "push.allow_private=true"}})
	addr := node.At().Web
	r := pushRoom{ann: webtest.Login(t, addr, "ann", "x"), bob: webtest.Login(t, addr, "bob", "x")}
	r.ann.Must(t, "POST /rooms", map[string]any{"room": "club", "name": "The Club", "members": []string{"bob"}})
	return r
}

func (r pushRoom) subscribe(t *testing.T, endpoint string, keys map[string]string) {
	t.Helper()
	token := marshal(t, map[string]any{"endpoint": endpoint, "keys": keys, "link": "https://example.com/chat/#{room}"})
	r.bob.Must(t, "PUT /me/devices/{device}/push", map[string]any{"device": "phone", "provider": "webpush", "token": string(token)})
}

func (r pushRoom) write(t *testing.T, text string) {
	t.Helper()
	r.ann.Must(t, "POST /rooms/club/messages", map[string]any{"data": map[string]string{"text": text}})
}

// sendTest returns the outcome of push.send for bob's only token.
func (r pushRoom) sendTest(t *testing.T) map[string]any {
	t.Helper()
	devices, _ := r.bob.Must(t, "POST /users/bob/push", map[string]any{"title": "Test"})["devices"].([]any)
	if len(devices) != 1 {
		t.Fatalf("push.send has tried %v, want one token", devices)
	}
	return devices[0].(map[string]any)
}

func (r pushRoom) hasToken(t *testing.T) bool {
	t.Helper()
	_, devices := r.bob.Send(t, "GET /me/devices", "")
	return bytes.Contains(devices, []byte(`"webpush"`))
}

// checkPush checks the decrypted push for a message of ann.
func checkPush(t *testing.T, plain, text string) {
	t.Helper()
	var push struct {
		WebPush      int `json:"web_push"`
		Notification struct {
			Title, Body, Navigate string
			Data                  struct{ User, Room string }
		}
	}
	unmarshal(t, []byte(plain), &push)
	if n := push.Notification; push.WebPush != 8030 || n.Title != "The Club" || n.Body != "ann: "+text ||
		n.Navigate != "https://example.com/chat/#club" || n.Data.User != "bob" || n.Data.Room != "club" {
		t.Errorf("the push for %q is %s", text, plain)
	}
}

func marshal(t *testing.T, v any) []byte {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func unmarshal(t *testing.T, b []byte, v any) {
	t.Helper()
	if err := json.Unmarshal(b, v); err != nil {
		t.Fatalf("%v: %s", err, b)
	}
}

// askService makes a request with a JSON body, or without one. The status is 0 if the server does not answer.
func askService(t *testing.T, method, url string, body any) (status int, answer []byte) {
	t.Helper()
	var content io.Reader = http.NoBody
	if body != nil {
		content = bytes.NewReader(marshal(t, body))
	}
	req, err := http.NewRequestWithContext(t.Context(), method, url, content)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := webtest.Client.Do(req)
	if err != nil {
		return 0, nil
	}
	defer resp.Body.Close()
	if answer, err = io.ReadAll(resp.Body); err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, answer
}

// pushScript returns the path of a program in testdata/webpush.
func pushScript(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../../testdata/webpush", name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// ntfy is a server of UnifiedPush. It passes the encrypted push on, and http_ece decrypts it as the app would.
func TestNtfyAcceptsPush(t *testing.T) {
	addr := porttest.Free(t)
	startServer(t, func() bool {
		status, _ := askService(t, http.MethodGet, "http://"+addr+"/v1/health", nil)
		return status == http.StatusOK
	}, "ntfy", "serve", "--config", os.DevNull, "--listen-http", addr, "--visitor-request-limit-exempt-hosts", "127.0.0.1") // the test polls
	key, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	auth, topic := encode([]byte(rand.Text()[:16])), "http://"+addr+"/upPhoneOfBob1"
	room := startPushRoom(t)
	room.subscribe(t, topic+"?up=1", map[string]string{"p256dh": encode(key.PublicKey().Bytes()), "auth": auth})

	room.write(t, "오늘 저녁 한 판?")
	var lines []byte
	sim.Eventually(t, "ntfy has the push", func() bool {
		var status int
		if status, lines = askService(t, http.MethodGet, topic+"/json?poll=1", nil); status != http.StatusOK {
			t.Fatalf("ntfy answers %d: %s", status, lines)
		}
		return len(lines) > 0
	})
	var stored struct{ Message string } // in base64, because it is not UTF-8
	unmarshal(t, lines, &stored)
	checkPush(t, run(t, "node", pushScript(t, "decrypt.js"), encode(key.Bytes()), auth, stored.Message), "오늘 저녁 한 판?")

	if outcome := room.sendTest(t); outcome["status"] != "sent" {
		t.Errorf("push.send: %v", outcome)
	}
}

// pushTester is the address of web-push-testing, which checks the VAPID signature and decrypts.
type pushTester string

type testerSubscription struct {
	Endpoint, ClientHash string
	Keys                 map[string]string
}

func startPushTester(t *testing.T) pushTester {
	t.Helper()
	addr := porttest.Free(t)
	_, port, _ := net.SplitHostPort(addr)
	startServer(t, func() bool {
		status, _ := askService(t, http.MethodPost, "http://"+addr+"/status", nil)
		return status == http.StatusOK
	}, "node", pushScript(t, "serve.js"), port)
	return pushTester("http://" + addr)
}

func (p pushTester) post(t *testing.T, path string, body any) []byte {
	t.Helper()
	status, answer := askService(t, http.MethodPost, string(p)+path, body)
	if status != http.StatusOK {
		t.Fatalf("%s: %d %s", path, status, answer)
	}
	return answer
}

func (p pushTester) subscribe(t *testing.T, vapidKey any) testerSubscription {
	t.Helper()
	var answer struct{ Data testerSubscription }
	unmarshal(t, p.post(t, "/subscribe", map[string]any{"userVisibleOnly": "true", "applicationServerKey": vapidKey}), &answer)
	return answer.Data
}

func (p pushTester) received(t *testing.T, s testerSubscription) []string {
	t.Helper()
	var answer struct{ Data struct{ Messages []string } }
	unmarshal(t, p.post(t, "/get-notifications", map[string]string{"clientHash": s.ClientHash}), &answer)
	return answer.Data.Messages
}

func TestWebPushTestingDecryptsPushAndEndsToken(t *testing.T) {
	tester, room := startPushTester(t), startPushRoom(t)
	s := tester.subscribe(t, room.bob.Must(t, "GET /me/push", nil)["vapid_key"])
	room.subscribe(t, s.Endpoint, s.Keys)

	room.write(t, "A game tonight?")
	sim.Eventually(t, "the service has the push", func() bool { return len(tester.received(t, s)) > 0 })
	checkPush(t, tester.received(t, s)[0], "A game tonight?")
	if !room.hasToken(t) {
		t.Fatal("the token is gone after an accepted push")
	}

	tester.post(t, "/expire-subscription/"+s.ClientHash, nil)
	room.write(t, "At eight")
	sim.Eventually(t, "the answer 410 has dropped the token", func() bool { return !room.hasToken(t) })
}

func TestWebPushTestingRefusesAnotherKey(t *testing.T) {
	tester, room := startPushTester(t), startPushRoom(t)
	other, err := ecdh.P256().GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	s := tester.subscribe(t, base64.RawURLEncoding.EncodeToString(other.PublicKey().Bytes()))
	room.subscribe(t, s.Endpoint, s.Keys)

	if outcome := room.sendTest(t); outcome["status"] != "failed" || len(tester.received(t, s)) > 0 || !room.hasToken(t) {
		t.Errorf("push.send: %v; want a failure that keeps the token", outcome)
	}
}
