package peer

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/test/sim"
)

// connect moves the frames of one node to another until the test ends.
func connect(t *testing.T, from, to *Peers) {
	n, c := from.connected(to.cfg.Node), &link.Conn{Peer: from.cfg.Node}
	to.mu.Lock()
	to.node(c.Peer).from = c
	to.mu.Unlock()
	go func() {
		for {
			select {
			case <-n.wake:
			case <-t.Context().Done():
				return
			}
			for r := bytes.NewReader(from.take(n)); r.Len() > 0; {
				if err := to.handleFrame(r, c); err != nil {
					t.Error(err)
					return
				}
			}
		}
	}()
}

// TestAskAllNamesSilentNodes asks a node that answers, one without the question, one with too large an answer, and one
// that cannot be reached. Ask must still wait for the silent ones, because claims depend on it.
func TestAskAllNamesSilentNodes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		members := func() []Member {
			return []Member{{ID: "self"}, {ID: "quick"}, {ID: "old"}, {ID: "large"}, {ID: "away"}}
		}
		start := func(node string, copies int) (*Peers, *Question[string, string]) {
			p := New(Config{Node: node, Members: members, Logger: slog.New(slog.DiscardHandler)})
			if copies == 0 {
				return p, nil
			}
			q, err := Define(p, "echo", func(_ context.Context, s string) string { return strings.Repeat(s+node, copies) })
			if err != nil {
				t.Fatal(err)
			}
			return p, q
		}
		self, echo := start("self", 1)
		for node, copies := range map[string]int{"quick": 1, "old": 0, "large": MaxAnswer} {
			other, _ := start(node, copies)
			connect(t, self, other)
			connect(t, other, self)
		}
		answers, silent := echo.AskAll(t.Context(), "I am ")
		if want := []Answer[string]{{"quick", "I am quick"}, {"self", "I am self"}}; !slices.Equal(answers, want) {
			t.Errorf("answers %v, want %v", answers, want)
		}
		if want := []string{"away", "large", "old"}; !slices.Equal(silent, want) {
			t.Errorf("silent %v, want %v", silent, want)
		}
		if self.node("old").late {
			t.Error("a node that does not know the question is marked late")
		}
		if _, err := Define(self, "echo", func(context.Context, int) int { return 0 }); err == nil {
			t.Error("a name was defined twice")
		}
	})
}
