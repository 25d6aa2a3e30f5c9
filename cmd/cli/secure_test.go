package cli

import (
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// tlsHandshake is the type of the first record that a TLS client sends (RFC 8446, 5.1).
const tlsHandshake = 0x16

// firstBytes is a TCP server without TLS. It keeps the first byte of each connection and closes it.
type firstBytes struct {
	ln   net.Listener
	done sync.WaitGroup

	mu  sync.Mutex
	got []byte
}

func listenFirstBytes(t *testing.T, at string) *firstBytes {
	t.Helper()
	ln, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	s := &firstBytes{ln: ln}
	s.done.Go(func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			s.done.Go(func() {
				defer conn.Close()
				var b [1]byte
				if _, err := io.ReadFull(conn, b[:]); err == nil {
					s.mu.Lock()
					defer s.mu.Unlock()
					s.got = append(s.got, b[0])
				}
			})
		}
	})
	return s
}

// close returns the first bytes of all connections.
func (s *firstBytes) close() []byte {
	s.ln.Close()
	s.done.Wait()
	return s.got
}

// TestRedirectKeepsTLS checks that the token is not sent in clear text when a server redirects from https to http.
func TestRedirectKeepsTLS(t *testing.T) {
	plain := listenFirstBytes(t, "127.0.0.1:0")
	secure := httptest.NewTLSServer(http.RedirectHandler("http://"+plain.ln.Addr().String(), http.StatusTemporaryRedirect))
	defer secure.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	rewrite(t, ca, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	_, errOut := command(t, "", shell.ExitFailure, "room", "list", "--server", secure.URL, "--cafile", ca, "--token", "secret")
	if !strings.Contains(errOut, "which is not encrypted") {
		t.Errorf("the redirect gives %q", errOut)
	}
	if got := plain.close(); len(got) > 0 {
		t.Errorf("the server without TLS got %#x", got)
	}
}

func TestInsecureImpliesTLS(t *testing.T) {
	for _, line := range []string{"pub -n", "pub -n -V 311", "sub", "sub -V 31"} {
		server := listenFirstBytes(t, "127.0.0.1:0")
		_, port, _ := net.SplitHostPort(server.ln.Addr().String())
		command(t, "", shell.ExitFailure, strings.Fields(line+" -t x --insecure -p "+port)...)
		if got := server.close(); len(got) != 1 || got[0] != tlsHandshake {
			t.Errorf("%s: first bytes %#x", line, got)
		}
	}
}
