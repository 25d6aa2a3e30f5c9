package acl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
)

const example = `# guests
topic read public/#
pattern devices/%c/#
pattern read %c/broker/#
pattern write users/%u
pattern deny shared/locked

User ann
topic #
topic	DENY	secret/#  
topic read $SYS/broker/uptime

user bob
topic read with space
topic read users/bob
`

func identity(user string) auth.Identity {
	return auth.Identity{Namespace: "chat", User: user, Guest: user == "guest~1", Admin: user == "admin"}
}

func TestRules(t *testing.T) {
	path := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(example, "\n", "\r\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	p := Policy{File: file, Guests: true}
	for _, c := range []struct{ user, client, topic, may string }{
		{"guest~1", "c", "public/a", "r"},
		{"guest~1", "c", "devices/c/a", "rw"},
		{"guest~1", "c", "users/", ""},
		{"bob", "c", "public/a", ""},
		{"bob", "c", "with space", "r"},
		{"bob", "c", "users/bob", "rw"},
		{"bob", "c", "users/ann", ""},
		{"bob", "+", "devices/c/a", ""},
		{"bob", "c/a", "devices/c/a", ""},
		{"bob", "c", "c/broker/version", "r"},
		{"bob", "$SYS", "$SYS/broker/version", ""},
		{"bob", "%u", "devices/bob", ""},
		{"ann", "c", "shared/locked", "rw"},
		{"ann", "c", "secret", ""},
		{"ann", "c", "$other", ""},
		{"ann", "c", "$SYS/broker/uptime", "r"},
		{"ann", "c", "$SYS/broker/version", ""},
		{"admin", "c", "$SYS/broker/version", "r"},
		{"admin", "c", "public/a", ""},
	} {
		r := p.For(identity(c.user), c.client)
		reads, writes := strings.Contains(c.may, "r"), strings.Contains(c.may, "w")
		if r.MayRead(c.topic) != reads || r.MaySubscribe(c.topic) != reads || r.MayWrite(c.topic) != writes {
			t.Errorf("%+v: read %v, subscribe %v, write %v", c, r.MayRead(c.topic), r.MaySubscribe(c.topic), r.MayWrite(c.topic))
		}
	}
	ann := p.For(identity("ann"), "c")
	for filter, want := range map[string]bool{"#": false, "+/a": false, "shared/#": true, "$other/+": false} {
		if ann.MayReadAll(filter) != want {
			t.Errorf("read all of %s: want %v", filter, want)
		}
	}
	p.Prefixes = []string{"secret", "home/#"}
	r := p.For(identity("ann"), "c")
	for filter, want := range map[string]bool{"#": true, "+/a": true, "home": true, "secret/+": false, "homes/#": false, "$SYS/#": true} {
		if r.MaySubscribe(filter) != want {
			t.Errorf("subscribe to %s: want %v", filter, want)
		}
	}
}

func TestWrongLinesAreNamed(t *testing.T) {
	lines := []string{"user", "topic", "topic read", "topic reed a", "pattern a/#/b", "allow a", "topic deny caf\xe9"}
	_, err := parse("acl", "\n"+strings.Join(lines, "\n"))
	for i, line := range lines {
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("acl:%d: ", i+2)) {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func FuzzACL(f *testing.F) {
	f.Add(example, "c", "devices/c")
	f.Fuzz(func(t *testing.T, text, client, topic string) {
		file, err := parse("acl", text)
		if err != nil {
			return
		}
		p := Policy{File: file}
		ann, guest := p.For(identity("ann"), client), p.For(identity("guest~1"), client)
		ann.MaySubscribe(topic)
		if room := "chat/rooms/" + topic; ann.MayRead(room) || ann.MayWrite(room) {
			t.Error("a rule opens a room")
		}
		if ann.MayWrite("$SYS/"+topic) && !IsBridgeState("$SYS/"+topic) || guest.MayRead(topic) || guest.MayWrite(topic) {
			t.Error("a rule opens what must stay closed")
		}
	})
}

func TestLinesWithoutEffectAreNamed(t *testing.T) {
	lines := []struct{ text, want string }{
		{"topic read home/public/#", "auth.guest"},
		{"pattern home/%u/#", ""},
		{"pattern read %c/status", ""},
		{"pattern write $SYS/broker/connection/%c/state", ""},
		{"user kiosk", ""},
		{"topic readwrite chat/public/#", "auth.plain_topics"},
		{"topic readwrite chat/users/#", "does not apply to chat"},
		{"topic deny chat/rooms/#", "does not apply to chat"},
		{"topic read $share/workers/home/#", "leave out the prefix"},
		{"topic read $queue/home/#", "leave out the prefix"},
		{"topic read $SYS/#", ""},
		{"topic write $SYS/broker/uptime", "can write only"},
		{"topic garden/#", "auth.plain_topics"},
		{"topic #", ""},
		{"topic read home/safe/code", "a deny covers"},
		{"topic deny home/safe/#", ""},
		{"topic home/%u/set", "begin the line with pattern"},
		{"topic home/*", "not a wildcard"},
		{"user arm/builder", "namespace arm"},
		{"user chat/ann", "without its namespace"},
		{"user bob # the gardener", "whole rest of the line"},
		{"user Living Room", ""},
		{"user kim+car", "no pattern applies"},
		{"user svc~backend", ""},
	}
	text := ""
	for _, l := range lines {
		text += l.text + "\n"
	}
	file, err := parse("acl", text)
	if err != nil {
		t.Fatal(err)
	}
	p := Policy{File: file, Prefixes: []string{"home"}}
	warnings := p.Warnings(func(name string) bool { return name == "Living Room" || name == "kim+car" })
	for i, l := range lines {
		got := ""
		for _, w := range warnings {
			if why, ok := strings.CutPrefix(w, fmt.Sprintf("acl:%d: ", i+1)); ok {
				got = why
			}
		}
		if (got == "") != (l.want == "") || !strings.Contains(got, l.want) {
			t.Errorf("%s: the warning is %q, want %q", l.text, got, l.want)
		}
	}
}
