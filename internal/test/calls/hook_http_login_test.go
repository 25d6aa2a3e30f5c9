package calls

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// startWithService starts a node whose auth.http.url answers with the status and the body that the password names.
func startWithService(t *testing.T, set ...string) (n *testcluster.Node, asked *atomic.Int32) {
	asked = new(atomic.Int32)
	service := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		first, body, _ := strings.Cut(r.PostFormValue("password"), " ")
		status, err := strconv.Atoi(first)
		if err != nil {
			<-r.Context().Done()
			return
		}
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	set = append([]string{"auth.http.url=" + service.URL, "auth.http.allow_private=true", "auth.http.encoding=form", "auth.back_off=false"}, set...)
	return testcluster.Start(t, testcluster.Options{Prod: true, Set: set}), asked
}

func TestFormatsOfHTTPLogin(t *testing.T) {
	t.Parallel()
	for format, answers := range map[string]map[string]byte{
		"emqx": {
			`200 {"result":"allow"}`: 0, "204": 0, `200 {"result":"deny"}`: badPassword, `200 {"result":"ignore"}`: badPassword,
			`403 {"result":"allow"}`: badPassword, `201 {"result":"allow"}`: badPassword, `200 {"result":"allow","expire_at":1}`: badPassword, "200 ok": unavailable,
			`200 {"result":"allow","expire_at":"soon"}`: unavailable, `200 {"result":"allow","expire_at":1900000000000}`: unavailable,
		},
		"mosquitto-json":   {`200 {"ok":true}`: 0, `201 {"Ok":true}`: 0, `200 {"ok":false}`: badPassword, "204": badPassword, "200 ok": unavailable},
		"mosquitto-status": {"200": 0, "201": 0, "204": 0, "401": badPassword, "302": unavailable, "429": unavailable, "500": unavailable},
	} {
		sim.Run(t, format, func(t *testing.T) {
			n, asked := startWithService(t, "auth.http.format="+format)
			for answer, want := range answers {
				if code, reason := connect(t, n, "ann", answer); code != want {
					t.Errorf("%s: CONNACK %#x %q, want %#x", answer, code, reason, want)
				}
			}
			if int(asked.Load()) != len(answers) {
				t.Errorf("%d requests for %d logins", asked.Load(), len(answers))
			}
		})
	}
}

func TestAccountOfHTTPLogin(t *testing.T) {
	t.Parallel()
	for _, superuser := range []bool{false, true} {
		sim.Run(t, fmt.Sprint("superuser ", superuser), func(t *testing.T) {
			n, _ := startWithService(t, fmt.Sprint("auth.http.superuser=", superuser))
			ends := time.Now().Add(time.Hour).Unix()
			_, login := logIn(t, n, "ann", fmt.Sprintf(`200 {"result":"allow","is_superuser":true,"expire_at":%d}`, ends))
			me := webtest.Caller{Addr: n.At().Web, Token: fmt.Sprint(login["token"])}.Must(t, "GET /whoami", nil)
			if login["renewal"] != nil || login["expires_at"] != float64(ends*1000) || (me["admin"] == true) != superuser {
				t.Errorf("the login is %v, %v", login, me)
			}
		})
	}
}

func TestHTTPLoginWhileTheServiceIsDown(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n, asked := startWithService(t, "auth.admins=boss")
		webtest.Login(t, n.At().Web, "boss", "204").Must(t, "POST /users", map[string]any{"user": "stored", "password": "a stored password"})
		open := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", Password: "204"})
		expect := func(user, password string, want byte, requests int32) {
			t.Helper()
			before := asked.Load()
			if code, _ := connect(t, n, user, password); code != want || asked.Load()-before != requests {
				t.Errorf("%s with %s: CONNACK %#x after %d requests", user, password, code, asked.Load()-before)
			}
		}
		expect("stored", "204", badPassword, 0)
		for range outbound.BreakerFailures + 1 {
			expect("ann", "500", unavailable, 1)
		}
		for range outbound.BreakerFailures {
			expect("ann", "hang", unavailable, 1)
		}
		expect("ann", "204", unavailable, 0)
		expect("stored", "a stored password", 0, 0)
		sim.Sleep(t, outbound.BreakerPause)
		expect("ann", "204", 0, 1)
		if err := open.Ping(); err != nil {
			t.Error(err)
		}
	})
}

func TestSecretOfHTTPLoginRotates(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		oldSecret, newSecret := "whsec_"+strings.Repeat("A", 32)+"\n", "whsec_"+strings.Repeat("B", 32)+"\n"
		var known atomic.Value // the secret of the service
		service := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			signer, _ := webhook.ParseSecrets(known.Load().(string))
			at, _ := strconv.ParseInt(r.Header.Get(webhook.HeaderTimestamp), 10, 64)
			if !strings.Contains(r.Header.Get(webhook.HeaderSignature), signer.Sign(r.Header.Get(webhook.HeaderID), at, body)) {
				w.WriteHeader(http.StatusUnauthorized)
			}
		}))
		file := filepath.Join(t.TempDir(), "secret")
		write := func(text string) {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write(oldSecret)
		n := testcluster.Start(t, testcluster.Options{Prod: true, Set: []string{
			"auth.http.url=" + service.URL, "auth.http.allow_private=true", "auth.http.format=mosquitto-status", "auth.http.secret_file=" + file,
		}})
		for i, step := range []struct {
			node, service string
			want          byte
		}{{oldSecret + newSecret, oldSecret, 0}, {oldSecret + newSecret, newSecret, 0}, {newSecret, newSecret, 0}, {newSecret, oldSecret, badPassword}} {
			write(step.node)
			known.Store(step.service)
			err := n.HangUp()
			if code, _ := connect(t, n, "ann", "x"); code != step.want || err != nil {
				t.Errorf("step %d: CONNACK %#x, reload: %v", i, code, err)
			}
		}
	})
}

// A stored password is checked instead of the service, so it would outlive the account there.
func TestSuperuserOfHTTPLoginStoresNoPassword(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, _ := startWithService(t, "auth.http.superuser=true")
		ann := webtest.Login(t, n.At().Web, "ann", `200 {"result":"allow","is_superuser":true}`)
		for _, call := range [][2]string{
			{"PATCH /users/ann", `{"password":"mine"}`},
			{"PATCH /users/bob", `{"password":"mine"}`},
			{"POST /users", `{"user":"cat","password":"mine"}`},
			{"POST /auth/register_token", `{}`},
		} {
			if r := chat.Request(t, n, ann.Token, call[0], call[1]); r.Status != http.StatusForbidden || !strings.Contains(r.String(), "login hook") {
				t.Errorf("%s: %v", call[0], r)
			}
		}
		chat.MustRequest(t, n, ann.Token, "PATCH /users/bob", `{"name":"Bob"}`)
	})
}
