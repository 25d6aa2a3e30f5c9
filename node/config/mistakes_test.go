package config

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
)

// TestMistakes compares the messages for usual mistakes with a file, which shows each input beside its message.
func TestMistakes(t *testing.T) {
	var out bytes.Buffer
	for _, file := range []string{
		"limits:\n  message: 1KiB\n\tpacket: 1MiB",
		"limits:\n  message: 1KiB\n   packet: 1MiB",
		"limits:\n    message: 1KiB\n  packet: 1MiB",
		"listeners:\n  mqtt:\n    bind: ':1883'\n web:\n    bind: ':8080'",
		" log:\n  level: info\nlimits:\n  message: 1KiB",
		"limits:\nmessage: 1KiB",
		"listeners:\n  mqtt:\n  bind: ':1883'",
		"listeners:\nmqtt:\n  bind: ':1883'",
		"limits:\n  message: 1KiB\n  log:\n    level: info",
		"limits:\n\u00a0\u00a0message: 1KiB",
		"limits:\n  message:1KiB",
		"limits:\n  message:1KiB\n  packet: 1MiB",
		"limits:\n  packet: 1MiB\n  message:1KiB\n  window: 5",
		"listeners:\n  mqtt:\n    bind::1883",
		"limits\n  message: 1KiB",
		"limits:\n  message 1KiB",
		"limits:\n  message：1KiB",
		"limits:\n  message = 1KiB",
		"[limits]\nmessage = 1KiB",
		"limits: message: 1KiB",
		"Limits:\n  message: 1KiB",
		"node:\n  data-dir: /data",
		"node:\n  dataDir: /data",
		"log:\n  level: info\nlimits: {}\nlog:\n  format: json",
		"// the log\nlog:\n  level: info",
		"node:\n  data_dir: /data // a disk of its own",
		"node:\n  data_dir: /data;",
		"node:\n  data_dir: \"/data\",\n  name: a",
		"node:\n  data_dir: “/data”",
		"node:\n  data_dir: \"/data\n  name: a",
		"node:\n  data_dir: \"C:\\Users\\madang\"",
		"node:\n  data_dir: ${HOME}/data",
		"node:\n  data_dir: ~/data",
		"# caf\xe9\nlog: {}",
		"listeners:\n  mqtt:\n    bind: [::1]:1883",
		"listeners:\n  web:\n    origins: *",
		"listeners:\n  web:\n    origins: [https://a.example, *.example]",
		"auth:\n  plain_topics: #",
		"auth:\n  admins:\n    -ann",
		"auth:\n  admins:\n    - ann\n    -bob",
		"auth:\n  admins:\n    - ann\n      - bob",
		"auth:\n  admins: - ann",
		"auth:\n  admins: [ann, bob\n  guest: read",
		"webhooks:\n  - name: a\n  url: https://a.example",
		"webhooks:\n  - name: a\n      url: https://a.example",
		"auth:\n  trust: on\nsearch:\n  enabled: no",
		"limits:\n  message: 256K\n  packet: 1.5 GiB\n  connection_bytes: 4Mi\n  window: 10,000\n  connections: 50k",
		"limits:\n  ack_wait: 30 s\n  stalled: 5min\n  session_expiry: 2 weeks\n  dedupe_window: 1M",
		"webhooks:\n- name: a\n  url: https://a.example\n- name: b\nlog:\n  level: info",
		"```yaml\nlog: {}\n```",
		"log: {level: info}}",
		"\ufeffnode:\r\n  name:\ta # the host's \"name\"\r\nauth:\r\n  admins: [\r\n    ann,\r\n  ]\r\n  plain_topics: '#'",
	} {
		fmt.Fprintf(&out, "=== %q\n", file)
		t.Run("", func(t *testing.T) {
			c, err := load(t, file+"\n", Options{})
			if err != nil {
				fmt.Fprintln(&out, err)
				return
			}
			fmt.Fprintln(&out, strings.Join(append([]string{"accepted"}, c.misread...), "; "))
		})
	}
	golden(t, "testdata/mistakes.txt", out.Bytes())
}

// A wrong explanation would hide the real mistake in a file that began as the example.
func TestExampleHasNoMistakes(t *testing.T) {
	example, err := os.ReadFile("../../deploy/madang.example.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if number, advice := firstMistake(strings.Split(string(example), "\n")); number != 0 {
		t.Errorf("line %d: %s", number, advice)
	}
}

func TestCommentIsRemovedOutsideQuotes(t *testing.T) {
	for line, want := range map[string]string{
		`acme: # from Let's Encrypt`: `acme:`,
		`  bind: off # say "off";`:   `  bind: off`,
		`# it's a "comment"`:         ``,
		`  # it's indented`:          ``,
		`  name: "a" # b`:            `  name: "a"`,
		`  name: "a # b"`:            `  name: "a # b"`,
		`  name: 'a # b' # c`:        `  name: 'a # b'`,
		`  url: https://a/#b`:        `  url: https://a/#b`,
	} {
		if got := withoutComment(line); got != want {
			t.Errorf("%q without its comment is %q; want %q", line, got, want)
		}
	}
}
