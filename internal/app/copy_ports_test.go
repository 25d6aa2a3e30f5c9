package app

import (
	"log/slog"
	"net"
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/config"
)

func TestCopyKeepsTheListenersThatItCanBind(t *testing.T) {
	production, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer production.Close()
	const free = "127.0.0.1:0"
	taken := production.Addr().String()
	for _, tt := range []struct {
		name, ops string
		set       []string
		want      []string // It has the address of ops, the advertised address and the pid file.
	}{
		{"all ports are free", free, nil, []string{free, "chat.example:443", "pid"}},
		{"production has a port", taken, nil, []string{"", "", ""}},
		{"flags stay", taken, []string{"listeners.web.advertise=own:1", "node.pid_file=own"}, []string{"", "own:1", "own"}},
		{"a flag has the port", free, []string{"listeners.ops.bind=" + taken}, []string{taken, "chat.example:443", "pid"}},
	} {
		c, err := config.Load(config.Options{Set: tt.set, Env: []string{
			"MADANG_LISTENERS__MQTT__BIND=off", "MADANG_LISTENERS__WEB__BIND=" + free, "MADANG_LISTENERS__OPS__BIND=" + tt.ops,
			"MADANG_LISTENERS__WEB__ADVERTISE=chat.example:443", "MADANG_NODE__PID_FILE=pid",
		}})
		if err != nil {
			t.Fatal(err)
		}
		c = ProbeCopyPorts(t.Context(), c, slog.New(slog.DiscardHandler))(c)
		if got := []string{c.Listeners.Ops.Bind, c.Listeners.Advertise.Web, c.Node.PidFile}; !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
