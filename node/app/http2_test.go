package app_test

import (
	"bufio"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// An upload and an event stream share one connection of HTTP/2, and outlast the time limits of ordinary requests.
func TestLongRequestsOverHTTP2(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		ca := certtest.New(t)
		cert, key := ca.Issue(t, filepath.Join(t.TempDir(), "web.crt"))
		a := start(t, load(t, "listeners.web.cert_file="+cert, "listeners.web.key_file="+key), options())
		client := &http.Transport{
			DialContext: sim.Dial, ForceAttemptHTTP2: true,
			TLSClientConfig: &tls.Config{RootCAs: ca.Pool, ServerName: "127.0.0.1"},
		}
		defer client.CloseIdleConnections()
		var login struct{ Token string }
		ask := func(method, route string, body io.Reader, status int) io.ReadCloser {
			t.Helper()
			r, _ := http.NewRequest(method, "https://"+a.Addr("web")+api.Base+route, body)
			if login.Token != "" {
				r.Header.Set("Authorization", "Bearer "+login.Token)
			}
			r.Header.Set("Accept", "text/event-stream, application/json")
			response, err := client.RoundTrip(r) //nolint:bodyclose // the caller closes it
			if err != nil || response.ProtoMajor != 2 || response.StatusCode != status {
				t.Fatalf("%s: %+v, %v", route, response, err)
			}
			return response.Body
		}
		token := ask(http.MethodPost, "/auth/login", strings.NewReader(`{"user":"ann","password":"x"}`), http.StatusOK)
		defer token.Close()
		if err := json.NewDecoder(token).Decode(&login); err != nil {
			t.Fatal(err)
		}
		writer := mqtttest.Dial(t, mqtttest.Addresses{MQTT: a.Addr("mqtt")}, mqtttest.Options{User: "ann"})
		writer.Say("lobby", "before the upload")
		events := ask(http.MethodGet, "/rooms/lobby/events", nil, http.StatusOK)
		defer events.Close()

		body, upload := io.Pipe()
		go func() {
			defer upload.Close()
			for range 3 {
				sim.Sleep(t, 40*time.Second)
				_, _ = upload.Write(make([]byte, 32<<10))
			}
		}()
		_ = ask(http.MethodPost, "/rooms/lobby/files?name=a.bin", body, http.StatusCreated).Close()

		writer.Say("lobby", "after the upload")
		for lines := bufio.NewScanner(events); !strings.Contains(lines.Text(), "after the upload"); {
			if !lines.Scan() {
				t.Fatalf("the event stream has ended: %v", lines.Err())
			}
		}
	})
}
