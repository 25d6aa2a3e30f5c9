package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func keysOf(device, keys string) *command.PutDeviceKeys {
	c := &command.PutDeviceKeys{Device: SessionID{NS: "chat", User: "ann", Client: device}}
	if keys != "" {
		c.Keys = []byte(keys)
	}
	return c
}

func (l *testLog) deviceKeys(t *testing.T) (out string) {
	t.Helper()
	all, err := l.s.DeviceKeys(someone("ann"))
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range all {
		out += fmt.Sprintf("%s=%s ", d.Device, d.Keys)
	}
	return out
}

func TestDeviceKeys(t *testing.T) {
	l := newTestLog(t)
	if r := l.do(keysOf("phone", "1")); r.Outcome != command.Conflict {
		t.Errorf("at level 1: %v", r.Outcome)
	}
	l.raise(2)
	l.done(keysOf("web", "1"))
	l.done(keysOf("phone", "2"))
	l.done(keysOf("web", "3"))
	if r := l.done(keysOf("web", "3")); !r.Present {
		t.Error("the same keys are a change")
	}
	if got := l.deviceKeys(t); got != "phone=2 web=3 " {
		t.Error(got)
	}
	l.done(keysOf("phone", ""))
	if r := l.done(keysOf("phone", "")); !r.Present {
		t.Error("removing no keys is a change")
	}
	for i := range MaxKeyDevices - 1 {
		l.done(keysOf(fmt.Sprint("d", i), "1"))
	}
	if r := l.do(keysOf("phone", "1")); r.Outcome != command.Limit {
		t.Errorf("one device too many: %v", r.Outcome)
	}
	l.done(keysOf("web", "4"))
}

// Keys outlive the session of a device, and end with its logout.
func TestDeviceKeysEnd(t *testing.T) {
	phone := SessionID{NS: "chat", User: "ann", Client: "phone"}
	for _, tc := range []struct {
		name string
		by   command.Command
		left string
	}{
		{"the end of the session", &command.Drop{Session: phone}, "phone=1 web=2 "},
		{"a logout of a token", &command.Logout{Key: someone("ann"), Token: "t", Keep: 1000}, "phone=1 web=2 "},
		{"a logout of the device", &command.Logout{Key: someone("ann"), Device: "phone", Keep: 1000}, "web=2 "},
		{"the removal of the device", &command.EndDevice{Session: phone}, "web=2 "},
		{"a logout of everything", &command.Logout{Key: someone("ann"), All: true}, ""},
		{"a deletion", &command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Erase}, ""},
	} {
		l := newTestLog(t)
		l.raise(2)
		l.done(&command.Take{Session: phone, Node: "n1", Boot: 1, Expiry: 60})
		l.done(keysOf("phone", "1"))
		l.done(keysOf("web", "2"))
		l.done(tc.by)
		if got := l.deviceKeys(t); got != tc.left {
			t.Errorf("after %s: %q, want %q", tc.name, got, tc.left)
		}
	}
}

func TestKeyChangesAreCountedFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		phone := SessionID{NS: "chat", User: "ann", Client: "phone"}
		for _, keys := range []string{"1", "1", "2"} {
			l.done(&command.PutDeviceKeys{Device: phone, Keys: []byte(keys)})
		}
		l.done(&command.Logout{Key: UserKey{NS: "chat", User: "ann"}, All: true})
		if u, err := l.s.User("chat", "ann"); err != nil || u.KeysVer != 3*countIf(level == 4) {
			t.Errorf("level %d: %+v, %v", level, u, err)
		}
		l.verify()
	})
}
