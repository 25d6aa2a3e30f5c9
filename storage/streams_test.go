package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func asStream(a *command.Append) *command.Append {
	a.Tail = append([]byte(command.OpenTail), a.Tail...)
	return a
}

func TestStreamsAreListedFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		l.done(asStream(say("r", "ann", "")))
		if isOpen, err := l.s.IsStreamOpen(room("r"), 1); err != nil || isOpen != (level == 4) {
			t.Errorf("level %d: open: %v, %v", level, isOpen, err)
		}
		l.verify()
	})
}
