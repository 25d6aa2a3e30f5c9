//go:build real && linux

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/lab/chatload"
)

// checkSmallChat measures the row for chat servers with a small load.
func checkSmallChat(t *testing.T, m *meter, b *broker) {
	t.Helper()
	w := &storedGroup().rows[0]
	w.chat = &chatload.Load{Users: 20, Rate: 50, Warmup: 200 * time.Millisecond, Duration: 2 * time.Second}
	r, err := m.measure(t.Context(), b, w)
	if err != nil {
		t.Fatal(err)
	}
	if r.Delivered < 100 || r.PSS < 1e6 || r.Latency == nil || r.AckLatency == nil {
		t.Errorf("the report lacks figures: %s", r.raw)
	}
}

func TestChatLoadOnMadang(t *testing.T) {
	c, _ := built(t)
	checkSmallChat(t, &c.meter, c.brokers[0])
	left(t, c.dir)
}

func TestChatLoadOnEjabberd(t *testing.T) {
	b, err := findEjabberd(t.Context(), "")
	if err != nil {
		t.Skipf("SKIPPED: %v", err)
	}
	m := &meter{dir: t.TempDir(), timeout: time.Minute}
	dir, err := os.MkdirTemp("/tmp", "madang-test-") // another user could not enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", dir)
	checkNothingLeft := func(t *testing.T) {
		left(t, dir)
		if files, err := filepath.Glob(dir + "/*"); err != nil || len(files) > 0 {
			t.Errorf("files are left: %v, %v", files, err)
		}
	}

	t.Run("measures", func(t *testing.T) {
		checkSmallChat(t, m, b)
		checkNothingLeft(t)
	})

	t.Run("an interrupt ends it", func(t *testing.T) {
		interrupt := errors.New("interrupt")
		ctx, cancel := context.WithCancelCause(t.Context())
		result := make(chan error, 1)
		go func() {
			_, err := m.measure(ctx, b, &storedGroup().rows[0])
			result <- err
		}()
		look := time.NewTicker(10 * time.Millisecond)
		defer look.Stop()
		for !strings.Contains(fmt.Sprint(running(t, dir)), "beam") {
			select {
			case err := <-result:
				t.Fatalf("it ended: %v", err)
			case <-look.C:
			}
		}
		cancel(interrupt)
		if err := <-result; !errors.Is(err, interrupt) {
			t.Errorf("it ended with %v", err)
		}
		checkNothingLeft(t)
	})
}
