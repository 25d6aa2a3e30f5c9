//go:build real && !portable

package transport

import (
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
)

// Go's client never starts a key update. OpenSSL's does so for the line k, and requests one of the server for K.
func TestParkedConnectionSurvivesKeyUpdates(t *testing.T) {
	r := newParker()
	s := serve(t, "tls", options{handler: r.handle}, nil)
	var out process.Output
	cmd := exec.CommandContext(t.Context(), tool.Find(t, "openssl"), "s_client", "-tls1_3", "-msg", "-connect", s.addr())
	cmd.Stdout, cmd.Stderr = &out, &out
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	c := receive(t, "connection", r.conns)
	for i, step := range []struct {
		line    string
		updates int // of both sides so far
	}{{"K\n", 2}, {"k\n", 3}, {"K\n", 5}} {
		waitParked(t, c)
		_, _ = io.WriteString(in, step.line)
		sim.Eventually(t, "OpenSSL has read the line", func() bool { return strings.Count(out.String(), "KEYUPDATE") > i })
		text := strings.Repeat(string(rune('a'+i)), 40)
		_, _ = in.Write(publish(len(text), text[0]))
		if got := receive(t, "packet", r.packets); got != text {
			t.Fatalf("packet %q after the line %q", got, step.line)
		}
		_, _ = c.Send(publish(len(text), text[0]))
		sim.Eventually(t, "the answer arrives with the new keys", func() bool {
			return strings.Contains(out.String(), text) && strings.Count(out.String(), ", KeyUpdate") == step.updates
		})
	}
}
