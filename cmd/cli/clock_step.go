//go:build stepclock

package cli

import (
	"bytes"
	"os"
	"strconv"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// init shifts the wall clock of the process by the duration in the file that MADANG_CLOCK names, and follows changes of
// that file. It writes the duration it has applied to a file with the suffix .seen. make chaos uses such builds, since
// the system cannot give a process its own wall clock.
func init() {
	name := os.Getenv("MADANG_CLOCK")
	if name == "" {
		return
	}
	var seen []byte
	look := func() {
		text, err := os.ReadFile(name)
		if err != nil || bytes.Equal(text, seen) {
			return
		}
		off, err := strconv.ParseInt(string(text), 10, 64)
		if err != nil {
			return
		}
		clock.Step(time.Duration(off))
		if os.WriteFile(name+".seen", text, 0o600) == nil {
			seen = text
		}
	}
	look()
	go func() {
		for range time.Tick(10 * time.Millisecond) {
			look()
		}
	}()
}
