package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/tool"
)

func TestPasswordIsHiddenAndEchoReturns(t *testing.T) {
	for _, isInterrupted := range []bool{false, true} {
		t.Run(fmt.Sprint("interrupted=", isInterrupted), func(t *testing.T) {
			keyboard, terminal := tool.OpenTerminal(t)
			echoes := func() bool {
				state, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
				if err != nil {
					t.Fatal(err)
				}
				return state.Lflag&unix.ECHO != 0
			}
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			var line []byte
			done := make(chan error, 1)
			go func() {
				var err error
				line, err = ReadPassword(ctx, terminal, io.Discard, 100)
				done <- err
			}()
			sim.Eventually(t, "the echo is off", func() bool { return !echoes() })
			want, wantErr := "open sesame", error(nil)
			if isInterrupted {
				want, wantErr = "", context.Canceled
				interrupt()
			} else {
				fmt.Fprintln(keyboard, want)
			}
			if err := <-done; !errors.Is(err, wantErr) || string(line) != want {
				t.Errorf("got %q, %v, want %q, %v", line, err, want, wantErr)
			}
			if !echoes() {
				t.Error("the echo is still off")
			}
			if isInterrupted {
				// The abandoned read restores the echo when it ends. It must not do that to a later test's descriptor.
				if _, err := term.MakeRaw(int(terminal.Fd())); err != nil {
					t.Fatal(err)
				}
				fmt.Fprintln(keyboard)
				sim.Eventually(t, "the abandoned read has ended", echoes)
			}
		})
	}
}
