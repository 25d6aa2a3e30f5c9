package cluster_test

import (
	"errors"
	"io"
	"testing"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestOnlyMembersReachAProtocol checks that the listener of a protocol names the member that connects. A node with a
// valid certificate that is no member gets no answer.
func TestOnlyMembersReachAProtocol(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const protocol = "greeting/1"
		configs := several(t, 3)
		for i := range configs {
			configs[i].Expect, configs[i].Seeds, configs[i].Protocols = 2, configs[i].Seeds[:2], []string{protocol}
		}
		nodes := founded(t, configs[:2])
		go func() {
			for {
				c, err := nodes[0].Listener(protocol).Accept()
				if err != nil {
					return
				}
				_, _ = io.WriteString(c, "hello "+c.RemoteAddr().String())
				_ = c.Close()
			}
		}()

		member, err := nodes[1].Dial(t.Context(), "a", protocol)
		if err != nil {
			t.Fatal(err)
		}
		defer member.Close()
		if got, err := io.ReadAll(member); string(got) != "hello b" {
			t.Errorf("a member reads %q, %v", got, err)
		}
		if _, err := nodes[1].Dial(t.Context(), "c", protocol); !errors.Is(err, cluster.ErrNotMember) {
			t.Errorf("dialling a stranger: %v", err)
		}

		defer configs[2].Port.Close()
		stranger, err := configs[2].Port.Dial(t.Context(), configs[0].Address, protocol, "a")
		if err != nil {
			t.Fatal(err)
		}
		defer stranger.Close()
		if got, _ := io.ReadAll(stranger); len(got) > 0 {
			t.Errorf("a stranger reads %q", got)
		}
	})
}
