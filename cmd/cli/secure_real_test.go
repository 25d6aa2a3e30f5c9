//go:build real

package cli

import (
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/pubsub"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
)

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
				if word == "SEQ" {
					args[len(args)-1] = "1"
				}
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
		case "cluster":
			if args[1] == "take-over" {
				args = slices.Insert(args, 2, "--confirm")
			}
		case "retention":
			args = append(args[:2], map[string][]string{"set": {"--default"}, "confirm": {"1"}}[args[1]]...)
		case "namespace":
			const to = "--to=https://shop.example.com"
			args = map[string][]string{
				"list": args, "delete": {"namespace", "delete", "x", "--confirm=x"}, "resume": {"namespace", "resume", "x", "--confirm=x"},
				"redirect": {"namespace", "redirect", "x", "--confirm=x", to},
				"move": {
					"namespace", "move", "x", filepath.Join(dir, "backup"), to, "--dev", "--data-dir", filepath.Join(dir, "moved"),
					"--set=listeners.mqtt.bind=127.0.0.1:0", "--set=listeners.web.bind=127.0.0.1:0", "--set=listeners.ops.bind=",
				},
			}[args[1]]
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
		case "login": // It takes no token.
			variants = []variant{api[1], api[3]}
		}
		for _, v := range variants {
			t.Run(strings.ReplaceAll(name+" "+v.flags, "/", "|"), func(t *testing.T) {
				host++
				server := listenFirstBytes(t, fmt.Sprintf("127.88.%d.%d:%d", host/250+1, host%250+1, v.port))
				at := server.ln.Addr().(*net.TCPAddr)
				flags := strings.NewReplacer("HOST", at.IP.String(), "PORT", fmt.Sprint(at.Port), "CA", ca).Replace(v.flags)
				line := append(slices.Clone(args), strings.Fields(flags)...)
				var errOut strings.Builder
				program := Program{loginFile: filepath.Join(dir, "login.json")}
				code := program.Run(t.Context(), line, strings.NewReader("secret\n"), io.Discard, &errOut)
				got := server.close()
				connects := v.handshake
				want := shell.ExitFailure
				if args[0] == "bench" && (args[1] == "storm" || args[1] == "flood") {
					connects = false // they only use plain TCP
				}
				if slices.Contains(line, "--password-stdin") && name == "madang room import" {
					connects = false // stdin is the export
				}
				if !connects {
					want = shell.ExitUsage
				}
				if code != want || (len(got) > 0) != connects || slices.ContainsFunc(got, func(b byte) bool { return b != tlsHandshake }) {
					t.Errorf("exit code %d, first bytes %#x; stderr: %s", code, got, &errOut)
				}
			})
		}
	}
}
