package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// trusting returns the configuration of a client that offers h2.
func trusting(s *server) *tls.Config {
	return &tls.Config{RootCAs: s.pool, ServerName: "127.0.0.1", NextProtos: []string{"h2", "http/1.1"}}
}

// serveHTTP2 serves handle over TLS, and returns a function that makes requests on one connection of HTTP/2.
func serveHTTP2(t *testing.T, cfg ListenerConfig, handle http.HandlerFunc) (*server, func(io.Reader) *http.Response) {
	s := serve(t, "wss", options{listener: cfg, mux: func(m *http.ServeMux) { m.Handle("/", handle) }}, nil)
	client := &http.Transport{DialContext: sim.Dial, ForceAttemptHTTP2: true, TLSClientConfig: trusting(s)}
	t.Cleanup(client.CloseIdleConnections)
	return s, func(body io.Reader) *http.Response {
		t.Helper()
		r, _ := http.NewRequest(http.MethodPost, "https://"+s.addr()+"/", body)
		response, err := client.RoundTrip(r)
		if err != nil || response.ProtoMajor != 2 {
			t.Fatalf("%+v, %v", response, err)
		}
		t.Cleanup(func() { _ = response.Body.Close() })
		return response
	}
}

func expectBody(t *testing.T, response *http.Response, status int, part string) {
	t.Helper()
	b, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != status || !strings.Contains(string(b), part) {
		t.Errorf("%d %q, %v; want %d %q", response.StatusCode, b, err, status, part)
	}
}

func dialHTTP2(t *testing.T, s *server) *tls.Conn {
	raw, err := sim.Dial(t.Context(), "tcp", s.addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = raw.Close() })
	c := tls.Client(raw, trusting(s))
	if err := c.Handshake(); err != nil || c.ConnectionState().NegotiatedProtocol != "h2" {
		t.Fatalf("protocol %q, %v", c.ConnectionState().NegotiatedProtocol, err)
	}
	return c
}

func TestWebSocketOfAClientThatOffersHTTP2(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		s := serve(t, "wss", options{}, nil)
		d := websocket.Dialer{
			NetDialContext: sim.Dial, Subprotocols: []string{"mqtt"},
			TLSClientConfig: trusting(s),
		}
		ws, response, err := d.Dial("wss://"+s.addr()+"/mqtt", nil)
		if err != nil {
			t.Fatal(err)
		}
		defer ws.Close()
		_ = response.Body.Close()
		c := s.conn(t)
		_, _ = c.Send([]byte{0xd0, 0})
		if _, b, err := ws.ReadMessage(); string(b) != "\xd0\x00" || c.Transport() != "wss" {
			t.Errorf("%q over %s, %v", b, c.Transport(), err)
		}
	})
}

// The time for the response passes during the upload, and that for the request while the handler does not read.
func TestHTTP2DeadlinesEndOnlyReadsAndWrites(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		_, post := serveHTTP2(t, ListenerConfig{}, func(w http.ResponseWriter, r *http.Request) {
			control := http.NewResponseController(w)
			sim.Sleep(t, 2*time.Minute)
			_ = control.SetReadDeadline(clock.Deadline(2 * time.Minute))
			b, err := io.ReadAll(r.Body)
			_ = control.SetWriteDeadline(clock.Deadline(time.Second))
			_, _ = fmt.Fprint(w, string(b), " ", err, " ", r.TLS != nil)
			_ = control.Flush()
			sim.Sleep(t, time.Minute)
			_ = control.SetWriteDeadline(clock.Deadline(time.Second))
			_, _ = fmt.Fprint(w, " end")
		})
		body, upload := io.Pipe()
		time.AfterFunc(3*time.Minute, func() {
			_, _ = io.WriteString(upload, "late")
			_ = upload.Close()
		})
		expectBody(t, post(body), http.StatusOK, "late <nil> true end")
	})
}

func TestHTTP2LimitsSlowClients(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		failures := make(chan error, 1)
		s, post := serveHTTP2(t, ListenerConfig{}, func(w http.ResponseWriter, r *http.Request) {
			_, err := io.ReadAll(r.Body)
			if r.Body == http.NoBody {
				_, err = w.Write(make([]byte, 16<<20))
			}
			failures <- err
		})
		began := time.Now()
		body, upload := io.Pipe()
		defer upload.Close()
		post(body)
		if err := <-failures; !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a body that does not come: %v", err)
		}
		sim.ExpectTime(t, "the end of the request", began, 30*time.Second, 30*time.Second)

		began = time.Now()
		post(nil)
		if <-failures == nil {
			t.Error("a response that is not read was sent")
		}
		sim.ExpectTime(t, "the end of the response", began, time.Minute, time.Minute)

		began = time.Now()
		_, _ = io.ReadAll(dialHTTP2(t, s))
		sim.ExpectTime(t, "the end of a silent connection", began, 10*time.Second, 20*time.Second)
	})
}

// A client that does not read its socket cannot get the reset of a stream.
func TestHTTP2ClosesAStuckConnection(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		failures := make(chan error, 1)
		s, _ := serveHTTP2(t, ListenerConfig{}, func(w http.ResponseWriter, _ *http.Request) {
			_ = http.NewResponseController(w).SetWriteDeadline(clock.Deadline(time.Second))
			_, err := w.Write(make([]byte, 16<<20))
			failures <- err
		})
		began := time.Now()
		_, _ = io.WriteString(dialHTTP2(t, s), "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"+
			"\x00\x00\x06\x04\x00\x00\x00\x00\x00\x00\x04\x40\x00\x00\x00"+ // SETTINGS: a window of 1 GiB for each stream
			"\x00\x00\x04\x08\x00\x00\x00\x00\x00\x40\x00\x00\x00"+ // WINDOW_UPDATE: the same for the connection
			"\x00\x00\x06\x01\x05\x00\x00\x00\x01\x82\x87\x84\x01\x01x") // HEADERS: GET https://x/
		if <-failures == nil {
			t.Error("a response that is not read was sent")
		}
		sim.ExpectTime(t, "the end of the write", began, time.Second+resetTime, time.Second+resetTime)
	})
}

func TestHTTP2RefusalDoesNotWaitForTheBody(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s, post := serveHTTP2(t, ListenerConfig{}, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Connection", "close")
			http.Error(w, "too large", http.StatusRequestEntityTooLarge)
			_, _ = io.Copy(io.Discard, r.Body)
		})
		for range 2 {
			began := time.Now()
			body, upload := io.Pipe()
			expectBody(t, post(body), http.StatusRequestEntityTooLarge, "too large")
			sim.ExpectTime(t, "the refusal", began, 0, 0)
			_ = upload.Close()
			sim.Settle()
		}
		if n := s.l.Stats().Accepted; n != 1 {
			t.Errorf("the requests took %d connections", n)
		}
	})
}

func TestHTTP2ClientThatPollsCanSendAtTheLimit(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		_, post := serveHTTP2(t, ListenerConfig{Total: NewTotal(1)}, func(w http.ResponseWriter, r *http.Request) {
			SetPolling(r, true)
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		})
		for i, want := range []int{http.StatusOK, http.StatusOK, http.StatusServiceUnavailable} {
			if got := post(nil).StatusCode; got != want {
				t.Errorf("request %d has status %d, want %d", i+1, got, want)
			}
		}
	})
}

func TestHTTP2RequestsCountAsConnections(t *testing.T) {
	for _, cfg := range []ListenerConfig{{PerAddress: 3}, {Total: NewTotal(3)}} {
		sim.Always(t, func(t *testing.T) {
			_, post := serveHTTP2(t, cfg, func(w http.ResponseWriter, r *http.Request) {
				_ = http.NewResponseController(w).Flush()
				<-r.Context().Done()
			})
			for range 2 {
				open := []*http.Response{post(nil), post(nil), post(nil)}
				expectBody(t, post(nil), http.StatusServiceUnavailable, "too many connections")
				for _, response := range open {
					if response.StatusCode != http.StatusOK {
						t.Errorf("status %d below the limit", response.StatusCode)
					}
					_ = response.Body.Close()
				}
				sim.Settle()
			}
		})
	}
}
