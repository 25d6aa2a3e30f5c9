package storage

import (
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestNamesHaveCreationsFromLevel5(t *testing.T) {
	l := newTestLog(t)
	register := func() Creation {
		l.done(&command.PutUser{Key: UserKey{NS: "chat", User: "kim"}, By: command.Actor{Admin: true}, Register: true})
		u, err := l.s.User("chat", "kim")
		if err != nil {
			t.Fatal(err)
		}
		return u.Creation
	}
	drop := func() {
		l.done(placing(command.NamespaceDeleted, true))
		l.done(&command.DropNamespace{NS: "chat"})
	}
	resume := func() Creation {
		l.done(placing(command.NamespaceServed, true))
		return l.s.Placement("chat").Creation
	}
	l.raise(4)
	drop()
	if namespace, account := resume(), register(); namespace != 0 || account != 0 {
		t.Fatalf("level 4 has the creations %d and %d", namespace, account)
	}
	drop()
	l.raise(5)
	isUsed := map[Creation]bool{0: true}
	for range 3 { // within one ms
		namespace, account := resume(), register()
		if isUsed[namespace] || isUsed[account] {
			t.Fatalf("one of the creations %d and %d is not new", namespace, account)
		}
		isUsed[namespace], isUsed[account] = true, true
		l.done(pausing("called off"))
		if got := resume(); got != namespace {
			t.Fatalf("a pause changes the creation from %d to %d", namespace, got)
		}
		drop()
	}
}

func TestOnlyAUsedClusterHasOldTokens(t *testing.T) {
	for name, prepare := range map[string]func(*testLog){
		"new":     func(*testLog) {},
		"level 1": func(l *testLog) { l.done(say("r", "ann", "x")) },
		"level 4": func(l *testLog) { l.raise(4) },
	} {
		l := newTestLog(t)
		l.done(&command.Secret{Name: FirstSecretName, Value: []byte("v")})
		prepare(l)
		l.raise(5)
		if note, err := l.s.Secret(OldTokensSecretName); err != nil || (note == nil) != (name == "new") {
			t.Errorf("%s: the note is %v, %v", name, note, err)
		}
	}
}

func TestActivityOfAFormerOwnerIsIgnoredFromLevel5(t *testing.T) {
	for level, want := range map[int]int64{4: 1, 5: 0} {
		l := newTestLog(t)
		l.raise(level)
		l.done(placing(command.NamespaceDeleted, true))
		l.done(&command.DropNamespace{NS: "chat"})
		l.done(placing(command.NamespaceServed, true))
		l.done(&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "ann", At: 1}}})
		if got, err := l.s.LastActive("chat", "ann"); err != nil || got != want {
			t.Errorf("level %d: the last activity is %d, %v; want %d", level, got, err, want)
		}
	}
}
