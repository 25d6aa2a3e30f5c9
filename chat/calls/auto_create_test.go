package calls

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// TestCreatedRoomsAreLogged checks that a misspelt room name leaves a line in the log, and many of them not many lines.
func TestCreatedRoomsAreLogged(t *testing.T) {
	var out bytes.Buffer
	r := newRig(t, func(c *Config) {
		c.AutoCreate, c.Logger = command.Public, slog.New(slog.NewTextHandler(&out, nil))
	})
	post := func(room string) {
		t.Helper()
		if _, err := r.Post(context.Background(), as("ann"), PostInput{Room: room, Body: []byte("hi")}); err != nil {
			t.Fatal(err)
		}
	}
	post("lobbby")
	post("lobbby")
	post("dm~ann~bob")
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "room=chat/lobbby by=ann") {
		t.Errorf("%q", got)
	}
	for i := range 100 {
		post(fmt.Sprint("room", i))
	}
	if n := strings.Count(out.String(), "\n"); n < 10 || n > 50 {
		t.Errorf("%d lines for 101 rooms", n)
	}
}
