//go:build real

package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/certtest"
)

// TestServeRefused checks that a node that cannot start prints one line with the fault, its reason and the remedy, and
// nothing on stdout.
func TestServeRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	running := startNode(t, nodeArgs(filepath.Join(dir, "taken"), "--dev")...)
	busy := running.at().MQTT
	cert, key := certtest.New(t).Issue(t, filepath.Join(dir, "one.pem"))
	_, otherKey := certtest.New(t).Issue(t, filepath.Join(dir, "other.pem"))
	for _, tt := range []struct {
		name string
		env  []string
		args []string // in addition to nodeArgs; a second --data-dir overrides the first
		code int
		want string // regular expression for the message, which is one line
	}{
		{
			name: "unknown key in the file", args: []string{"--config", file("key.yaml", "limits:\n  mesage: 1KiB\n")},
			code: shell.ExitConfig, want: `^\S+/key\.yaml:2: limits\.mesage: unknown key \(did you mean limits\.message\?\)$`,
		},
		{
			name: "unknown key in --set", args: []string{"--set", "listeners.mqt.bind=:1883"},
			code: shell.ExitConfig, want: `^--set listeners\.mqt\.bind: unknown key \(did you mean listeners\.mqtt\.bind\?\)$`,
		},
		{
			name: "unknown key in the environment", env: []string{"MADANG_LISTENERS__MQT__BIND=:1883"},
			code: shell.ExitConfig, want: `^MADANG_LISTENERS__MQT__BIND: unknown key \(did you mean MADANG_LISTENERS__MQTT__BIND\?\)$`,
		},
		{
			name: "wrong value in the file", args: []string{"--config", file("value.yaml", "log:\n  level: loud\n")},
			code: shell.ExitConfig, want: `^\S+/value\.yaml:2: log\.level: "loud" is not one of .*debug.*error`,
		},
		{
			name: "wrong value in --set", args: []string{"--set", "limits.ack_wait=30"},
			code: shell.ExitConfig, want: `^--set limits\.ack_wait: 30 needs a unit, such as 30s$`,
		},
		{
			name: "wrong value in the environment", env: []string{"MADANG_LIMITS__MESSAGE=lots"},
			code: shell.ExitConfig, want: `^MADANG_LIMITS__MESSAGE: limits\.message: "lots" is not a size`,
		},
		{
			name: "no such configuration", args: []string{"--config", filepath.Join(dir, "nowhere.yaml")},
			code: shell.ExitConfig, want: `^\S+/nowhere\.yaml: no such file or directory$`,
		},
		{
			name: "open to everybody", args: []string{"--set", "listeners.web.bind=0.0.0.0:0"},
			code: shell.ExitConfig,
			want: `^--set listeners\.web\.bind: 0\.0\.0\.0:0 can be reached from other machines, and there is no authentication: ` +
				`bind 127\.0\.0\.1:\d+, or set auth\.users_file or .*auth\.trust_network`,
		},
		{
			name: "no certificate in the file", code: shell.ExitConfig,
			args: []string{"--set", "listeners.mqtts.cert_file=" + file("bad.pem", "x"), "--set", "listeners.mqtts.key_file=" + key},
			want: `^--set listeners\.mqtts\.cert_file: \S+/bad\.pem with the key \S+ cannot be used: .*; both must be in PEM form`,
		},
		{
			name: "the key of another certificate", code: shell.ExitConfig,
			args: []string{"--set", "listeners.web.cert_file=" + cert, "--set", "listeners.web.key_file=" + otherKey},
			want: `^--set listeners\.web\.cert_file: \S+/one\.pem .*\S+/other\.key.*does not match`,
		},
		{
			name: "no key file", code: shell.ExitConfig,
			args: []string{"--set", "listeners.web.cert_file=" + cert, "--set", "listeners.web.key_file=" + dir + "/nokey"},
			want: `^--set listeners\.web\.key_file: \S+/nokey: no such file or directory$`,
		},
		{
			name: "a users file with a fault", code: shell.ExitConfig,
			args: []string{"--set", "auth.users_file=" + file("users", "# us\nalice:secret\n")},
			want: `^--set auth\.users_file: \S+/users:2: .*madang user passwd$`,
		},
		{
			name: "an empty token file", code: shell.ExitConfig,
			args: []string{"--set", "listeners.ops.token_file=" + file("token", "\n")},
			want: "^--set listeners\\.ops\\.token_file: \\S+/token is empty: make it with `openssl rand -hex 32`$",
		},
		{
			name: "a short cluster secret", code: shell.ExitConfig,
			args: []string{"--set", "cluster.bootstrap_expect=3", "--set", "cluster.secret_file=" + file("short", "x")},
			want: `^--set cluster\.secret_file: \S+/short: the cluster secret has 1 bytes`,
		},
		{
			name: "a service keys file with a fault", code: shell.ExitConfig,
			args: []string{"--set", "auth.service_keys_file=" + file("keys", "game\n")},
			want: `^--set auth\.service_keys_file: \S+/keys:1: `,
		},
		{
			name: "a public key that is none", code: shell.ExitConfig,
			args: []string{
				"--set", "auth.jwt.public_key_file=" + file("public", "x"), "--set", "auth.jwt.audience=chat",
				"--set", "auth.jwt.roles_claim=none",
			},
			want: `^--set auth\.jwt\.public_key_file: \S+/public: `,
		},
		{
			name: "a wrong key of a push provider", code: shell.ExitConfig,
			args: []string{"--config", file("push.yaml", "push:\n  providers:\n    - {name: fcm, key_file: '"+key+"'}\n")},
			want: `^\S+/push\.yaml:3: push\.providers\[0\]\.key_file: \S+ must be the JSON key of a service account`,
		},
		{
			name: "no users file", code: shell.ExitConfig,
			args: []string{"--set", "auth.users_file=" + dir + "/nobody"},
			want: "^--set auth\\.users_file: \\S+/nobody does not exist: make it with `madang user add NAME --file \\S+/nobody`$",
		},
		{
			name: "a port that is taken", args: []string{"--set", "listeners.mqtt.bind=" + busy}, code: shell.ExitFailure,
			want: `^listeners\.mqtt\.bind "` + busy + `": .*another process has this port: stop it or choose another one`,
		},
		{
			name: "a file in place of the data directory", args: []string{"--data-dir", file("data", "")}, code: shell.ExitFailure,
			want: `^make the data directory \S+/data: .*not a directory; choose another with --data-dir`,
		},
		{
			name: "the data directory of a running node", args: []string{"--data-dir", filepath.Join(dir, "taken")},
			code: shell.ExitFailure,
			want: `^the data directory \S+/taken is in use by another madang; stop it or choose another with --data-dir$`,
		},
		{
			name: "no place for the pid file", args: []string{"--pid-file", dir + "/nowhere/pid"}, code: shell.ExitFailure,
			want: `^write the pid file: open \S+/nowhere/pid: no such file or directory; choose another path with --pid-file$`,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := surroundings{env: tt.env}.start(t, nodeArgs(filepath.Join(dir, "free"), tt.args...)...)
			if code := p.wait(); code != tt.code {
				t.Errorf("exit code %d, want %d", code, tt.code)
			}
			if out := p.out.String(); out != "" {
				t.Errorf("stdout: %s", out)
			}
			said := complaints(p.err.String())
			if len(said) != 1 || !regexp.MustCompile(tt.want).MatchString(said[0]) {
				t.Errorf("stderr does not match %s:\n%s", tt.want, p.err)
			}
		})
	}
	if all := complaints(running.err.String()); len(all) > 0 {
		t.Errorf("the node that ran meanwhile complains: %q", all)
	}
}

// complaints returns the lines of stderr that explain why the program ended, without the program's name. It skips log
// lines below level error.
func complaints(stderr string) []string {
	var all []string
	for line := range strings.Lines(stderr) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, "time=") && !strings.Contains(line, "level=ERROR") {
			continue
		}
		all = append(all, strings.TrimPrefix(line, "madang: "))
	}
	return all
}
