package app_test

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/madang-chat/madang/cluster/clustertest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/since"
)

func load(t *testing.T, set ...string) *config.Config {
	t.Helper()
	c, err := config.Load(config.Options{Dev: true, Set: append([]string{
		"node.name=one", "node.data_dir=" + t.TempDir(), "listeners.mqtt.bind=127.0.0.1:0", "listeners.web.bind=127.0.0.1:0",
		"listeners.ops.bind=127.0.0.1:0",
	}, set...)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func options() app.Options {
	o := app.Options{Logger: slog.New(slog.DiscardHandler), Version: "test"}
	if sim.IsActive() {
		o.Listen, o.DialHooks = sim.Listen, sim.Dial
	}
	return o
}

// start runs a node until the test ends, and waits until it is ready.
func start(t *testing.T, c *config.Config, o app.Options) *app.App {
	t.Helper()
	a, err := app.New(c, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stop(t, a) })
	a.Start()
	select {
	case <-a.Ready():
	case <-time.After(sim.Patience):
		t.Fatal("the node is not ready")
	}
	return a
}

func stop(t *testing.T, a *app.App) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), sim.Patience)
	defer cancel()
	if err := a.Stop(ctx); err != nil {
		t.Errorf("stop: %v", err)
	}
}

// TestNewLeavesNothingBehind checks that a failed New leaves nothing behind: no goroutine, no open port, and no lock on
// the data.
func TestNewLeavesNothingBehind(t *testing.T) {
	defer goleak.VerifyNone(t, clustertest.RaftLeftovers(goleak.IgnoreCurrent())...)
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	c := load(t)
	c.Listeners.Ops.Bind = busy.Addr().String() // the last port that is opened
	if _, err := app.New(c, options()); err == nil || !strings.Contains(err.Error(), "listeners.ops.bind") {
		t.Fatalf("a busy port: %v", err)
	}
	c.Listeners.Ops.Bind = "127.0.0.1:0"
	a, err := app.New(c, options())
	if err != nil {
		t.Fatalf("after a failed start: %v", err)
	}
	stop(t, a)
}

// TestStop checks that a node can be stopped at any moment and more than once, and that nothing of it runs afterwards.
func TestStop(t *testing.T) {
	for _, tt := range []struct {
		name   string
		before func(*app.App)
	}{
		{"before the start", func(*app.App) {}},
		{"at the start", func(a *app.App) { a.Start() }},
		{"when ready", func(a *app.App) {
			a.Start()
			select {
			case <-a.Ready():
			case <-time.After(sim.Patience):
				t.Error("the node is not ready")
			}
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			defer goleak.VerifyNone(t, clustertest.RaftLeftovers(goleak.IgnoreCurrent())...)
			a, err := app.New(load(t), options())
			if err != nil {
				t.Fatal(err)
			}
			addr := a.Addr("mqtt")
			tt.before(a)
			stop(t, a)
			stop(t, a)
			if conn, err := net.Dial("tcp", addr); err == nil {
				conn.Close()
				t.Error("the port is open after the end")
			}
		})
	}
}

// TestDataIsLocked checks that two nodes cannot use the same data directory.
func TestDataIsLocked(t *testing.T) {
	c := load(t)
	a, err := app.New(c, options())
	if err != nil {
		t.Fatal(err)
	}
	defer stop(t, a)
	if _, err := app.New(c, options()); err == nil || !strings.Contains(err.Error(), "is in use by another madang") {
		t.Errorf("the second: %v", err)
	}
}

// TestNewNodeHasNewestLevel checks that the first request to a new node finds all functions, without waiting for more
// than Ready.
func TestNewNodeHasNewestLevel(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		for range 5 {
			a := start(t, load(t), options())
			if got := a.Store().Level(); got != since.Newest {
				t.Errorf("level %d, want %d", got, since.Newest)
			}
			stop(t, a)
		}
	})
}
