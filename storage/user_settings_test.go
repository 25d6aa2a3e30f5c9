package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// change returns a command that sets ann's settings, given as name=value. A name alone removes the setting.
func change(set ...string) *command.PutSettings {
	c := &command.PutSettings{Key: someone("ann")}
	for _, s := range set {
		name, value, has := strings.Cut(s, "=")
		a := command.Attribute{Name: name}
		if has {
			a.Value = []byte(value)
		}
		c.Set = append(c.Set, a)
	}
	return c
}

func (l *testLog) settings(t *testing.T) string {
	t.Helper()
	s, err := l.s.UserSettings(someone("ann"))
	if err != nil {
		t.Fatal(err)
	}
	out := fmt.Sprint(s.Ver, ":")
	for _, v := range s.Values {
		out += fmt.Sprintf(" %s=%s", v.Name, v.Value)
	}
	return out
}

func TestSettings(t *testing.T) {
	l := newTestLog(t)
	if r := l.do(change("a=1")); r.Outcome != command.Conflict {
		t.Errorf("at level 1: %v", r.Outcome)
	}
	l.raise(2)
	w := l.s.Watch()
	defer w.Close()
	for _, tc := range []struct {
		set     *command.PutSettings
		want    string
		changed int // names in the change that watchers get
	}{
		{change("theme=1", "b=2"), "1: b=2 theme=1", 2},
		{change("b=2"), "1: b=2 theme=1", 0},
		{change("b=3", "theme=1"), "2: b=3 theme=1", 1},
		{change("c"), "2: b=3 theme=1", 0},
		{change("b", "c=4"), "3: c=4 theme=1", 2},
		{change("c", "theme"), "4:", 2},
		{change("a=1"), "5: a=1", 1},
	} {
		w.Take()
		l.done(tc.set)
		if got := l.settings(t); got != tc.want {
			t.Errorf("%s, want %s", got, tc.want)
		}
		got := 0
		for _, x := range w.Take().Settings {
			got += len(x.Set)
			if want := fmt.Sprint(x.Ver, ":"); !strings.HasPrefix(tc.want, want) || x.User != someone("ann") {
				t.Errorf("watchers get version %d of %v, the store has %s", x.Ver, x.User, tc.want)
			}
		}
		if got != tc.changed {
			t.Errorf("watchers get %d changed settings, want %d", got, tc.changed)
		}
	}
}

// A change with IfVer fails if one of its settings may have been changed or removed after that version.
func TestSettingsIfVer(t *testing.T) {
	for _, tc := range []struct {
		set  string
		ver  uint64
		want command.Outcome
	}{
		{"a=9", 3, command.Conflict},
		{"a=9", 4, command.Done},
		{"c=9", 1, command.Conflict},
		{"c=9", 2, command.Done},
		{"b=9", 2, command.Conflict}, // removed since
		{"b=9", 3, command.Done},
		{"new=9", 0, command.Conflict}, // it may have existed
		{"a=9", 5, command.Conflict},   // from before a restore
	} {
		l := newTestLog(t)
		l.raise(2)
		for _, c := range []*command.PutSettings{change("a=1"), change("b=1", "c=1"), change("b"), change("a=2")} {
			l.done(c) // versions 1 to 4
		}
		c := change(tc.set)
		c.IfVer = &tc.ver
		if r := l.do(c); r.Outcome != tc.want {
			t.Errorf("%s if nothing changed after version %d: %v, want %v", tc.set, tc.ver, r.Outcome, tc.want)
		}
		if changed := strings.Contains(l.settings(t), tc.set); changed != (tc.want == command.Done) {
			t.Errorf("%s after version %d: the store has %s", tc.set, tc.ver, l.settings(t))
		}
	}
}

func TestSettingsAreBounded(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	big := change("big=" + strings.Repeat("1", MaxSettingsBytes-3))
	l.done(big)
	if r := l.do(change("x=1")); r.Outcome != command.Limit || !strings.Contains(r.Detail, "32768") {
		t.Errorf("too many bytes: %+v", r)
	}
	l.done(change("big"))
	many := change()
	for i := range MaxSettings {
		many.Set = append(many.Set, command.Attribute{Name: fmt.Sprintf("%03d", i), Value: []byte("1")})
	}
	l.done(many)
	if r := l.do(change("x=1")); r.Outcome != command.Limit {
		t.Errorf("too many settings: %+v", r)
	}
	l.done(change("000", "x=1"))
	for _, bad := range []string{"", "a\"b", "a\nb"} {
		if r := l.do(change(bad + "=1")); r.Outcome != command.Forbidden {
			t.Errorf("%q: %v", bad, r.Outcome)
		}
	}
}

func TestSettingsOfADeletedUser(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	l.done(change("a=1"))
	l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Anonymise})
	if got := l.settings(t); got != "0:" {
		t.Error(got)
	}
	if r := l.do(change("a=1")); r.Outcome != command.Forbidden {
		t.Errorf("a deleted user changes settings: %v", r.Outcome)
	}
}
