package app_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/app"
)

func TestManagedRoomSurvivesARestore(t *testing.T) {
	const order = `{"name":"Red bike","members":[{"user":"bea","name":"Bea"},{"user":"sam"}]}`
	const live = `{"kind":"public","guest":"write","frozen":true,"slow_mode":5,"max_length":200,"no_files":true,
		"min_level":2,"no_repeats":true,"members":[{"user":"mod","role":"operator"}]}`
	expect := func(a *app.App, user, line, body, want string) {
		t.Helper()
		_, answer := webtest.Login(t, a.Addr("web"), user, "x").Send(t, line, body)
		if !bytes.Contains(answer, []byte(want)) {
			t.Errorf("%s: %s lacks %s", line, answer, want)
		}
	}
	old := start(t, load(t), options())
	sim.Eventually(t, "the level has risen", func() bool { return old.Store().Level() >= 6 })
	expect(old, "admin", "PUT /rooms/order", order, `"created":true`)
	expect(old, "admin", "PUT /rooms/live", live, `"created":true`)
	var backup bytes.Buffer
	if err := old.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	c := load(t)
	if _, err := app.Restore(c, &backup, "", options().Logger, func(err error) { t.Error(err) }); err != nil {
		t.Fatal(err)
	}
	restored := start(t, c, options())
	expect(restored, "admin", "PUT /rooms/order", order, `"created":false,"changed":false`)
	expect(restored, "admin", "PUT /rooms/live", live, `"created":false,"changed":false`)
	expect(restored, "sam", "GET /rooms", "", `"peer":{"user":"bea","name":"Bea"},"managed":true`)
	expect(restored, "bea", "POST /rooms/order/leave", "", `"code":"forbidden"`)
}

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
