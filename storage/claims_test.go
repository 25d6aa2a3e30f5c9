package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

func TestReplacedConnectionIsFenced(t *testing.T) {
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	defer func() { _ = l.s.Close() }()
	l.raise(3)
	expect := func(c command.Claim, want command.Outcome) {
		t.Helper()
		for _, cmd := range []command.Command{&command.PlainPublish{Topic: "t"}, say("r", "ann", "hi")} {
			if r := l.do(&command.Claimed{Claim: c, Command: cmd}); r.Outcome != want {
				t.Fatalf("%T of %+v: %v, want %v", cmd, c, r.Outcome, want)
			}
		}
	}
	device := hashOf("phone")
	old := command.Claim{Device: device, Number: 9} // the clock of its node is ahead
	newer := command.Claim{Device: device, Number: 2, IsContested: true}
	expect(old, command.Done)
	if n := l.s.Claims(); n != 0 {
		t.Fatalf("%d records without a contested claim", n)
	}
	expect(newer, command.Done)
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	l.s = openOn(t, fs)
	expect(old, command.Fenced)
	expect(command.Claim{Device: device, Number: 1, IsContested: true}, command.Fenced)
	expect(newer, command.Done)
	expect(command.Claim{Device: hashOf("tablet"), Number: 1}, command.Done)
	expect(command.Claim{Device: device, Number: 3, Since: l.s.Claims()}, command.Done)
	expect(command.Claim{Device: device, Number: 4, IsContested: true}, command.Done) // began before the record, on a node that was cut off
	expect(newer, command.Fenced)

	l.s.claims.count.Store(maxClaims + 1) // the next record takes the key of the second
	expect(command.Claim{Device: hashOf("tablet"), IsContested: true}, command.Done)
	if _, known := l.s.claims.byDevice[device]; known || len(l.s.claims.byDevice) != 1 {
		t.Errorf("memory has the claims %v", l.s.claims.byDevice)
	}
}

// BenchmarkApplyClaimed is BenchmarkApplyPlain for a connection with a client id.
func BenchmarkApplyClaimed(b *testing.B) {
	l := newLog(b, openOn(b, vfs.NewMem()))
	defer l.s.Close()
	l.raise(3)
	cmds := make([]command.Command, 64)
	for i := range cmds {
		cmds[i] = &command.Claimed{Command: &command.PlainPublish{Topic: "a/b", Payload: make([]byte, 128), QoS: 1, Origin: "/c"}}
	}
	for b.Loop() {
		l.as("n1", cmds...)
	}
}
