package app_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/app"
)

// TestRestoreWithAClockBehind restores a node under its old name, on a machine whose clock is behind its last start.
func TestRestoreWithAClockBehind(t *testing.T) {
	ahead := options()
	ahead.Clock = func() time.Time { return time.Now().Add(time.Hour) }
	old := start(t, load(t), ahead)
	var backup bytes.Buffer
	if err := old.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	c := load(t)
	if _, err := app.Restore(c, &backup, "", ahead.Logger, func(err error) { t.Error(err) }); err != nil {
		t.Fatal(err)
	}
	if boot := start(t, c, options()).Node().Boot(); boot <= old.Node().Boot() {
		t.Errorf("boot %d follows boot %d", boot, old.Node().Boot())
	}
}
