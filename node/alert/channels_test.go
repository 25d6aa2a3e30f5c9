package alert

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/mail"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/smtptest"
	"github.com/madang-chat/madang/node/config"
)

func TestNamesStayTextInMail(t *testing.T) {
	const name = "<b>x</b>\r\nBcc: eve@example.com\u202e"
	m := &mailer{AlertMail: config.AlertMail{Mail: config.Mail{From: "a@example.com"}, To: []string{"b@example.com"}}}
	message, err := m.compose(&notice{Alert: Alert{Name: NodeLags, Node: name, Text: name}, state: firing, cluster: name, sender: name, detail: name}, m.To[0])
	if err != nil {
		t.Fatal(err)
	}
	var raw bytes.Buffer
	if _, err := message.WriteTo(&raw); err != nil {
		t.Fatal(err)
	}
	parsed, err := mail.ReadMessage(&raw)
	if err != nil {
		t.Fatal(err)
	}
	body, err := io.ReadAll(quotedprintable.NewReader(parsed.Body))
	const escaped = `<b>x</b>\r\nBcc: eve@example.com\u202e`
	if h := parsed.Header; h.Get("Bcc") != "" || !strings.HasPrefix(h.Get("Content-Type"), "text/plain") || strings.Count(h.Get("Subject"), escaped) != 2 {
		t.Errorf("the header is %q", h)
	}
	if err != nil || strings.Count(string(body), escaped) != 4 {
		t.Errorf("the body is %q, %v", body, err)
	}
}

func (w *world) setChannels(node string, c config.Alerts) {
	channels, err := NewChannels(Settings{Alerts: c, Dial: sim.Dial})
	if err != nil {
		w.t.Fatal(err)
	}
	w.nodes[node].SetChannels(channels)
}

func TestSilentMailServerDelaysNoExit(t *testing.T) {
	story(t, "four seconds", 1, func(w *world) {
		server := sim.MustListen(w.t, "127.0.0.1:0")
		defer server.Close()
		accepted := make(chan net.Conn, 1)
		go func() {
			conn, _ := server.Accept()
			accepted <- conn
		}()
		w.startAll()
		w.setChannels("n1", config.Alerts{Mail: config.AlertMail{
			Mail: config.Mail{Server: server.Addr().String(), TLS: "starttls", From: "a@example.com"}, To: []string{"b@example.com"},
		}})
		began := time.Now()
		w.nodes["n1"].ReportFailure(errors.New("damaged"))
		sim.ExpectTime(w.t, "the report", began, 4*time.Second, 5*time.Second)
		(<-accepted).Close()
	})
}

func TestOneMailboxStopsNoOther(t *testing.T) {
	story(t, "closed and full", 1, func(w *world) {
		server, asked := sim.MustListen(w.t, "127.0.0.1:0"), make(chan string, 100)
		defer server.Close()
		codes := map[string][]string{"closed": {"550", "550"}, "full": {"452", "452"}}
		go smtptest.Serve(server, func(address string) (answer string) {
			mailbox, _, _ := strings.Cut(address, "@")
			if answer = "250"; len(codes[mailbox]) > 0 {
				answer, codes[mailbox] = codes[mailbox][0], codes[mailbox][1:]
			}
			asked <- mailbox + " " + answer
			return answer
		}, func([]byte) {})
		w.startAll()
		w.setChannels("n1", config.Alerts{Mail: config.AlertMail{
			Mail: config.Mail{Server: server.Addr().String(), TLS: "none", From: "a@example.com"}, To: []string{"closed@example.com", "ops@example.com", "full@example.com"},
		}})
		w.change(func() { w.nodes["n1"].facts.IsDiskLow = true })
		w.wait(10 * time.Minute)
		var got []string
		for len(asked) > 0 {
			got = append(got, <-asked)
		}
		if want := "closed 550, ops 250, full 452, full 452, full 250"; strings.Join(got, ", ") != want {
			w.t.Errorf("the server was asked for %q, want %s", got, want)
		}
	})
}

func TestWebhookOfAChatService(t *testing.T) {
	story(t, "without a secret", 1, func(w *world) {
		var body struct{ Text, Content string }
		var signature string
		server := sim.Server(w.t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			signature = r.Header.Get(webhook.HeaderSignature)
			_ = json.NewDecoder(r.Body).Decode(&body)
		}))
		w.startAll()
		w.setChannels("n1", config.Alerts{Webhook: config.AlertWebhook{URL: server.URL, AllowPrivate: true}})
		if r := w.nodes["n1"].Test(w.t.Context()); !r[0].OK || body.Text == "" || body.Content != body.Text || signature != "" {
			w.t.Errorf("%+v: %+v with the signature %q", r, body, signature)
		}
	})
}

func TestHeartbeatNeedsALeader(t *testing.T) {
	story(t, "each minute", 2, func(w *world) {
		var beats atomic.Int32
		server := sim.Server(w.t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { beats.Add(1) }))
		w.start("n1", "n2")
		w.setChannels("n1", config.Alerts{HeartbeatURL: server.URL, Webhook: config.AlertWebhook{AllowPrivate: true}})
		w.wait(3 * time.Minute)
		w.kill("n2")
		w.wait(3 * time.Minute)
		if beats.Load() != 3 {
			w.t.Errorf("%d heartbeats came, want 3", beats.Load())
		}
		w.setChannels("n1", config.Alerts{HeartbeatURL: server.URL})
		if r := w.nodes["n1"].Test(w.t.Context()); len(r) != 1 || r[0].OK || !strings.Contains(r[0].Answer, "allow_private") {
			w.t.Errorf("without allow_private the result is %+v", r)
		}
	})
}
