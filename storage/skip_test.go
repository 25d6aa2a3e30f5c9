package storage

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

const plantedText = "a planted fault"

func init() {
	AfterCommand = func(c command.Command) {
		if a, ok := c.(*command.Append); ok && bytes.Contains(a.Tail, []byte(plantedText)) {
			panic("planted")
		}
	}
}

// failsAt applies an entry that must fail, and opens the store again, as a restart does.
func failsAt(t *testing.T, l *testLog, e logentry.Entry) *logentry.CommandError {
	t.Helper()
	_, err := l.s.Apply([]logentry.Entry{e})
	failure, isCommand := errors.AsType[*logentry.CommandError](err)
	if !isCommand {
		t.Fatalf("got %v, want the error of a command", err)
	}
	noError(0, l.s.Close())
	l.s = openOn(t, l.s.opts.FS)
	return failure
}

func TestSkipRefusesACommandAndItsRetries(t *testing.T) {
	l := newLog(t, openOn(t, vfs.NewMem()))
	defer func() { _ = l.s.Close() }()
	l.raise(since.Skips)
	e := l.entry(l.group("b", say("r", "bob", "before")), l.group("a", say("r", "ann", plantedText), say("r", "ann", "x")))
	failure := failsAt(t, l, e)
	if text := failure.Error(); !failure.CanSkip || !strings.Contains(failure.Stack, "skip_test.go") ||
		!strings.Contains(text, `command 2.2 of log entry 2 (Append by user "ann" in room "chat/r", from node a)`) {
		t.Fatalf("%+v", failure)
	}

	commands := e.Groups[1].Commands
	original := commands[0]
	commands[0] = l.s.Skip(failure.ID, original)
	results := noError(l.s.Apply([]logentry.Entry{e}))[0][1]
	if !bytes.Equal(results[0], skipRefusal.Encode()) || noError(command.DecodeResult(results[1])).Seq != 2 {
		t.Errorf("the results are %q", results)
	}
	commands[0] = original
	if again := noError(l.s.Apply([]logentry.Entry{l.entry(e.Groups[1])}))[0][0]; !bytes.Equal(again[0], results[0]) {
		t.Errorf("the same number gets %q", again[0])
	}

	noError(0, l.s.Close())
	l.s = openOn(t, l.s.opts.FS)
	retry := say("r", "ann", plantedText)
	retry.Device, retry.Dup, retry.PacketID, retry.CID = "phone", true, 7, "c"
	retry.Tail = append([]byte(`,"cid":"c"`), retry.Tail...)
	for _, r := range l.as("c", retry, &command.Claimed{Claim: command.Claim{Number: 9}, Command: retry}) {
		if r != skipRefusal {
			t.Errorf("a retry gets %+v", r)
		}
	}
	l.verify()

	l.done(&command.AllowSkipped{})
	if !l.s.HasSkipped(failure.ID) || l.s.RefusesRetries() {
		t.Error("AllowSkipped must keep the skip, and nothing else")
	}
	failsAt(t, l, l.entry(l.group("a", retry)))
}

func TestSkipNeedsLevel8(t *testing.T) {
	l := newLog(t, openOn(t, vfs.NewMem()))
	defer func() { _ = l.s.Close() }()
	l.raise(since.Skips - 1)
	if failsAt(t, l, l.entry(l.group("a", say("r", "ann", plantedText)))).CanSkip {
		t.Error("a command can be skipped")
	}
}

func TestSkippedFollowUpBlocksNoOther(t *testing.T) {
	l := newLog(t, openOn(t, vfs.NewMem()))
	defer func() { _ = l.s.Close() }()
	l.raise(since.Skips)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	l.done(&command.Join{Room: room("r"), By: from("bob")})
	noError(0, l.s.db.Set(outboxKey(1), []byte{recordVersion, 0xff}, nil))
	e := l.entry(l.group("a", &command.FollowUp{ID: 1}))
	failure := failsAt(t, l, e)
	if !errors.Is(failure, ErrEntry) {
		t.Errorf("the cause is %v", failure.Err)
	}
	e.Groups[0].Commands[0] = l.s.Skip(failure.ID, e.Groups[0].Commands[0])
	noError(l.s.Apply([]logentry.Entry{e}))
	l.settle()
	l.verify()
	if rooms := noError(l.s.UserRooms("chat", "bob", "", 10)); len(rooms) != 1 {
		t.Errorf("bob has the rooms %v", rooms)
	}
}

func TestUnparsableContentIsErasedFromLevel8(t *testing.T) {
	broken := func(c *command.Append) command.Command {
		c.Tail = append(c.Tail, `,"meta":{secret`...)
		return c
	}
	unfinished := []byte(`,"from":{"user":"ann","secret`)
	state := command.ImportLine{State: &command.ImportState{Key: "k", Ver: 1, Tail: unfinished}}
	for _, level := range []int{7, 8} {
		for name, tc := range map[string]struct {
			commands  []command.Command
			page      command.DeletePage
			isDamaged bool
		}{
			"a message": {
				commands: []command.Command{broken(say("r", "ann", "secret"))},
				page:     command.DeletePage{Room: "r", Entries: []uint64{1}},
			},
			"an edit": {
				commands: []command.Command{say("r", "ann", "x"), broken(changeOf(room("r"), "ann", TypeEdit, 1, "secret"))},
				page:     command.DeletePage{Room: "r", Entries: []uint64{2, 1}},
			},
			"a state key": {
				commands: []command.Command{imports(1, head("old"), state, command.ImportLine{End: true})},
				page:     command.DeletePage{Room: "old", States: []string{"k"}},
			},
			"a damaged record": {
				commands: []command.Command{imports(1, head("old"), state, command.ImportLine{End: true})},
				page:     command.DeletePage{Room: "old", States: []string{"k"}}, isDamaged: true,
			},
		} {
			l := newTestLog(t)
			l.raise(level)
			for _, c := range tc.commands {
				l.done(c)
			}
			if tc.isDamaged {
				noError(0, l.s.db.Set(stateKey(room("old"), "k"), []byte{stateVersion}, nil))
			}
			mode := command.Erase
			if tc.page.States != nil { // An erasure deletes a state key without parsing it.
				mode = command.Anonymise
			}
			l.done(&command.DeleteUser{Key: someone("ann"), By: byAdmin, Mode: mode})
			tc.page.Key, tc.page.Run = someone("ann"), 1
			_, err := l.s.Apply([]logentry.Entry{l.entry(l.group("a", &tc.page))})
			if errors.Is(err, ErrEntry) != (level < 8 || tc.isDamaged) {
				t.Errorf("%s at level %d: %v", name, level, err)
			}
			if err == nil {
				l.verify()
				expectGone(t, l, "secret", `"user":"ann"`)
			}
		}
	}
}

// expectGone checks that no value of the store contains one of the texts.
func expectGone(t *testing.T, l *testLog, texts ...string) {
	t.Helper()
	for k, v := range dump(t, l.s) {
		for _, text := range texts {
			if bytes.Contains(v, []byte(text)) {
				t.Errorf("%q still has %s: %q", k, text, v)
			}
		}
	}
}
