package cli

import (
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/internal/cli/pubsub"
	"github.com/madang-chat/madang/internal/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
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

// clientCommands returns the arguments of each command that connects to a server, by the path of the command.
func clientCommands(dir string) map[string][]string {
	all := map[string][]string{}
	var walk func(cmd *cobra.Command)
	walk = func(cmd *cobra.Command) {
		for _, c := range cmd.Commands() {
			walk(c)
		}
		if cmd.Flags().Lookup("cafile") == nil {
			return
		}
		args := strings.Fields(cmd.CommandPath())[1:]
		for _, word := range strings.Fields(cmd.Use)[1:] {
			if regexp.MustCompile(`^[A-Z]+(=VALUE\.\.\.)?$`).MatchString(word) && !slices.Contains(args, "pub") && !slices.Contains(args, "sub") {
				args = append(args, map[string]string{"FILE": filepath.Join(dir, "file"), "KEY=VALUE...": "name=x"}[word])
				if args[len(args)-1] == "" {
					args[len(args)-1] = "x"
				}
			}
		}
		switch args[0] {
		case "pub":
			args = append(args, "-t", "t", "-m", "m", "-u", "alice", "-P", "secret")
		case "sub":
			args = append(args, "-t", "t", "-u", "alice", "-P", "secret")
		case "bench":
			if args[1] == "messenger" { // it needs many users
				args = append(args, "-c", "20", "-u", "alice%i", "-P", "secret")
			} else {
				args = append(args, "-c", "1", "-u", "alice", "-P", "secret")
			}
		}
		all[cmd.CommandPath()] = args
	}
	walk(Program{}.newRootCommand())
	return all
}

// TestPasswordsAreEncrypted checks that a command with a flag for TLS sends a TLS handshake or nothing to a server
// without TLS.
func TestPasswordsAreEncrypted(t *testing.T) {
	dir := t.TempDir()
	ca := certtest.New(t).File(t, dir)
	commands := clientCommands(dir)
	if len(commands) < 20 {
		t.Fatalf("only %d commands talk to a server: %v", len(commands), commands)
	}
	type variant struct {
		flags     string // HOST, PORT and CA are replaced by those of the server
		port      int    // port of the server; 0 = any
		handshake bool   // the command connects; false = it refuses the flags
	}
	mqtt := []variant{
		{"-h HOST -p PORT --cafile CA", 0, true},
		{"-h HOST --cafile CA", pubsub.PortTLS, true},
		{"-h HOST -p 8883", pubsub.PortTLS, true},
		{"--url mqtts://HOST:PORT --cafile CA", 0, true},
		{"--url mqtts://HOST:PORT", 0, true},
		{"--url wss://HOST:PORT --cafile CA", 0, true},
		{"--url mqtt://HOST:PORT --cafile CA", 0, false},
		{"--url tcp://HOST:PORT --cafile CA", 0, false},
		{"--url ws://HOST:PORT --cafile CA", 0, false},
		{"--url mqtt://HOST:PORT -p 8883", 0, false},
	}
	bench := append(slices.Clone(mqtt),
		variant{"-h HOST -p PORT -S", 0, true},
		variant{"-h HOST -p PORT -S --cafile CA", 0, true},
		variant{"-h HOST -p PORT --ws --cafile CA", 0, true},
		variant{"-h HOST -p 8883 --ws", pubsub.PortTLS, true},
		variant{"--url mqtt://HOST:PORT -S", 0, false},
	)
	api := []variant{
		{"--server https://HOST:PORT --cafile CA --token secret", 0, true},
		{"--server https://HOST:PORT --cafile CA --user alice --password-stdin", 0, true},
		{"--server http://HOST:PORT --cafile CA --token secret", 0, false},
		{"--server http://HOST:PORT --cafile CA --user alice --password-stdin", 0, false},
	}
	host := 0
	for name, args := range commands {
		variants := api
		switch args[0] {
		case "pub", "sub":
			variants = mqtt
		case "bench":
			variants = bench
		}
		for _, v := range variants {
			t.Run(strings.ReplaceAll(name+" "+v.flags, "/", "|"), func(t *testing.T) {
				host++
				server := listenFirstBytes(t, fmt.Sprintf("127.88.%d.%d:%d", host/250+1, host%250+1, v.port))
				at := server.ln.Addr().(*net.TCPAddr)
				flags := strings.NewReplacer("HOST", at.IP.String(), "PORT", fmt.Sprint(at.Port), "CA", ca).Replace(v.flags)
				line := append(slices.Clone(args), strings.Fields(flags)...)
				code, _, errOut := call(t, "secret\n", line...)
				got := server.close()
				connects := v.handshake
				want := shell.ExitFailure
				if args[0] == "bench" && (args[1] == "storm" || args[1] == "flood") {
					connects = false // they only use plain TCP
				}
				if slices.Contains(line, "--password-stdin") && slices.Contains(args, "import") {
					connects = false // stdin is the export
				}
				if !connects {
					want = shell.ExitUsage
				}
				if code != want || (len(got) > 0) != connects || slices.ContainsFunc(got, func(b byte) bool { return b != tlsHandshake }) {
					t.Errorf("exit code %d, first bytes %#x; stderr: %s", code, got, errOut)
				}
			})
		}
	}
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
