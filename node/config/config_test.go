package config

import (
	"errors"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

var update = flag.Bool("update", false, "write golden files and docs/reference/configuration.md")

func golden(t *testing.T, path string, got []byte) {
	t.Helper()
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("%s is not what it should be; go test -update writes it anew (-want +got):\n%s", path, diff)
	}
}

// load reads a configuration from the text of a file. Error messages call the file madang.yaml.
func load(t *testing.T, text string, o Options) (*Config, error) {
	t.Helper()
	if text != "" {
		t.Chdir(t.TempDir())
		if err := os.WriteFile("madang.yaml", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		o.File = "madang.yaml"
	}
	return Load(o)
}

func TestEachLimitHasItsOwnDescription(t *testing.T) {
	names := map[string]string{}
	for _, k := range limitKeys() {
		if other, taken := names[k.Doc]; taken {
			t.Errorf("%s has the description of %s", k.Name, other)
		}
		names[k.Doc] = k.Name
	}
}

// TestDefaults checks that every default in the table can be parsed, is valid and is printed unchanged.
func TestDefaults(t *testing.T) {
	for _, dev := range []bool{false, true} {
		c, err := Load(Options{Dev: dev, Set: []string{"node.name=n1"}})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Validate(); err != nil {
			t.Errorf("dev %v: %v", dev, err)
		}
		for _, k := range Keys() {
			want, src := k.Default, "default"
			if dev && k.Dev != nil {
				want, src = *k.Dev, "--dev"
			}
			if k.Name == "node.name" {
				want, src = "n1", "--set node.name"
			}
			if got := k.Value(c); got != want {
				t.Errorf("dev %v: %s = %q, want %q", dev, k.Name, got, want)
			}
			if got := c.Source(k.Name).String(); got != src {
				t.Errorf("dev %v: source of %s = %q, want %q", dev, k.Name, got, src)
			}
		}
	}
	c, err := Load(Options{Dev: true})
	if err != nil {
		t.Fatal(err)
	}
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	if c.Node.Name != host {
		t.Errorf("node.name = %q, want the host name %q", c.Node.Name, host)
	}
	if c.Limits.Message != 256<<10 || c.Limits.SessionExpiry != 30*24*time.Hour || c.Limits.OfUser.Messages != 0 {
		t.Errorf("limits: %+v", c.Limits)
	}
}

// TestKeysCoverConfig checks that every field of Config has exactly one key.
func TestKeysCoverConfig(t *testing.T) {
	seen := make(map[any]string)
	names := make(map[string]bool)
	c := new(Config)
	for _, k := range Keys() {
		p := k.field(c)
		if other, twice := seen[p]; twice {
			t.Errorf("%s and %s set the same field", k.Name, other)
		}
		seen[p] = k.Name
		if names[k.Name] {
			t.Errorf("%s stands in the table twice", k.Name)
		}
		names[k.Name] = true
		if k.Doc == "" || !strings.HasSuffix(k.Doc, ".") {
			t.Errorf("%s: %q is no sentence", k.Name, k.Doc)
		}
	}
	if fields := countFields(*c) - 3; len(seen) != fields { // Webhooks, Support and Push.Providers can only be set in the file
		t.Errorf("%d keys for %d fields", len(seen), fields)
	}
}

func TestPrecedence(t *testing.T) {
	const file = "limits:\n  message: 1KiB\n  window: 7\nauth:\n  guest: off\n  trust: true\n"
	c, err := load(t, file, Options{
		Dev:   true,
		Env:   []string{"MADANG_LIMITS__MESSAGE=2KiB", "MADANG_LIMITS__IN_FLIGHT=5", "MADANG_PORT=tcp://10.0.0.1", "X__Y=1"},
		Flags: []Option{{"--data-dir", "node.data_dir", "/data"}},
		Set:   []string{"limits.message=3KiB", "limits.message=4KiB", "cluster.join="},
	})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, k := range []string{
		"limits.message", "limits.window", "limits.in_flight", "auth.guest", "node.data_dir", "rooms.auto_create", "log.level",
	} {
		got[k] = Lookup(k).Value(c) + " from " + c.Source(k).String()
	}
	want := map[string]string{
		"limits.message":    "4KiB from --set limits.message",
		"limits.window":     "7 from madang.yaml:3",
		"limits.in_flight":  "5 from MADANG_LIMITS__IN_FLIGHT",
		"auth.guest":        "off from madang.yaml:5",
		"node.data_dir":     "/data from --data-dir",
		"rooms.auto_create": "public from --dev",
		"log.level":         "info from default",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Editors save files with byte order marks, in UTF-16 and with other line ends. Spreadsheets and people write TRUE.
func TestSavedByEditors(t *testing.T) {
	const text = "log:\r\n  level: DEBUG  \r\nauth:\r\n  trust_network: TRUE\r\nlimits:\r\n  message: 64kib\r\n  session_expiry: 12H\r\n"
	wide := "\xff\xfe"
	for _, c := range []byte(text) {
		wide += string([]byte{c, 0})
	}
	for name, saved := range map[string]string{"UTF-8": text, "with a mark": "\xef\xbb\xbf" + text, "UTF-16": wide} {
		c, err := load(t, saved, Options{})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if c.Log.Level != "debug" || !c.Auth.TrustNetwork || c.Limits.Message != 64<<10 || c.Limits.SessionExpiry != 12*time.Hour {
			t.Errorf("%s: %+v %+v %+v", name, c.Log, c.Auth, c.Limits)
		}
	}
	if _, err := load(t, wide[2:], Options{}); err == nil || !strings.Contains(err.Error(), "save the file as UTF-8") {
		t.Error(err)
	}
	if _, err := ParseDuration("5M"); err == nil {
		t.Error("5M is read, and could be months")
	}
}

func TestLists(t *testing.T) {
	want := []string{"a", "b/c"}
	for _, text := range []string{"auth:\n  admins: [a, b/c]\n", "auth: {admins: 'a, b/c'}", "auth:\n  admins:\n  - a\n  - b/c\n"} {
		c, err := load(t, text, Options{})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, c.Auth.Admins); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
	}
	c, err := load(t, "auth: {admins: []}", Options{Dev: true})
	if err != nil || len(c.Auth.Admins) != 0 {
		t.Errorf("an empty list: %v, %v", c, err)
	}
}

func TestDurationsAndSizes(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "30s": 30 * time.Second, "72h": 72 * time.Hour, "30d": 30 * day, "1d12h": 36 * time.Hour, "1.5s": 1500 * time.Millisecond,
	} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "5", "-5s", "+5s", "1d-1h", "d", "1w", "-1d", "200000d", "106751d24h", "9999999h", "1 h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
	for text, want := range map[string]int64{
		"0": 0, "17": 17, "17B": 17, "256KiB": 256 << 10, "16 MiB": 16 << 20, "1GB": 1e9, "1kB": 1000, "7TiB": 7 << 40, "1mib": 1 << 20,
	} {
		if got, err := parseSize(text); err != nil || got != want {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "B", "-1", "1.5MiB", "9223372036854775808", "9007199254740992KiB", "0x10"} {
		if got, err := parseSize(text); err == nil {
			t.Errorf("%q is read as %v", text, got)
		}
	}
}

func TestOff(t *testing.T) {
	c, err := Load(Options{Set: []string{"listeners.web.bind=off", "listeners.ops.bind=", "node.name=a"}})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"mqtt"}, c.Opened()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if err := c.Validate(); err != nil {
		t.Error(err)
	}
}

func TestChanged(t *testing.T) {
	a, err := Load(Options{})
	if err != nil {
		t.Fatal(err)
	}
	b, err := Load(Options{Set: []string{"log.level=debug", "limits.disk_reserve=9", "limits.state_value=64KiB"}})
	if err != nil {
		t.Fatal(err)
	}
	reload, restart := Changed(a, b)
	if len(reload) != 1 || reload[0].Name != "log.level" || len(restart) != 1 || restart[0].Name != "limits.disk_reserve" {
		t.Errorf("reload %v, restart %v", reload, restart)
	}
	if diff := cmp.Diff(a, b, cmpopts.IgnoreUnexported(Config{}, Auth{}, Listener{})); diff == "" {
		t.Error("both are equal")
	}
}

func TestCheckFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("secret", []byte("short\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c, err := Load(Options{Set: []string{
		"auth.users_file=users", "auth.jwt.hmac_secret_file=secret", "listeners.mqtts.cert_file=c.pem",
	}})
	if err != nil {
		t.Fatal(err)
	}
	err = c.CheckFiles()
	if !errors.Is(err, ErrInvalid) {
		t.Errorf("%v is not ErrInvalid", err)
	}
	want := strings.Join([]string{
		"--set listeners.mqtts.cert_file: c.pem: no such file or directory",
		"--set auth.users_file: users does not exist: make it with `madang user add NAME --file users`",
		"--set auth.jwt.hmac_secret_file: secret holds less than 32 bytes: make it with `openssl rand -hex 32`",
	}, "\n")
	if err == nil || err.Error() != want {
		t.Errorf("got\n%v\nwant\n%v", err, want)
	}
	for file, text := range map[string]string{"secret": strings.Repeat("x", 32), "users": "", "c.pem": "c"} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.CheckFiles(); err != nil {
		t.Error(err)
	}
}

func TestLoopback(t *testing.T) {
	for bind, want := range map[string]bool{
		"127.0.0.1:1": true, "127.0.0.3:1883": true, "[::1]:1883": true, "localhost:1883": true, "[::ffff:127.0.0.1]:1": true,
		":1883": false, "0.0.0.0:1883": false, "[::]:1883": false, "10.0.0.1:1": false, "example.com:1883": false,
		"127.0.0.1": false, "": false, "127.0.0.1.example.com:1": false,
	} {
		if got := Loopback(bind); got != want {
			t.Errorf("Loopback(%q) = %v", bind, got)
		}
	}
}

// Apps in a web view have origins with schemes of their own.
func TestOrigins(t *testing.T) {
	for origin, valid := range map[string]bool{
		"*": true, "localhost": true, "https://chat.example.com": true, "http://10.0.0.7:3000": true, "capacitor://localhost": true, "app://chat": true,
		"null": false, "chat.example.com": false, "https://a/path": false, "https://*.example.com": true,
		"http://*.Shop.example:3000": true, "https://*.example.co.uk": true, "https://*.team.github.io": true,
		"https://*.com": false, "https://*.CO.uk": false, "https://*.github.io": false, "https://*.com.": false,
		"https://*.compute.amazonaws.com": false, "https://*": false, "*.example.com": false, "http://*.0.0.1": false,
		"https://a.*.example.com": false, "https://*a.example.com": false, "https://*.*.example.com": false,
		"https://example.com:*": false, "https://*.example.com/": false, "*://example.com": false,
	} {
		if err := CheckOrigin(origin); (err == nil) != valid {
			t.Errorf("%s: %v", origin, err)
		}
	}
}

func TestPlainLimitsFollowGeneralOnes(t *testing.T) {
	for set, want := range map[string]string{
		"log.level=info":        "2MiB 10000",
		"limits.message=256KiB": "256KiB 10000",
		"limits.message=4MiB limits.filters_per_session=0":    "4MiB 0",
		"limits.plain_message=1MiB limits.message=1KiB":       "1MiB 10000",
		"limits.plain_filters=7 limits.filters_per_session=5": "2MiB 7",
	} {
		c, err := Load(Options{Set: strings.Fields(set)})
		if err != nil {
			t.Fatal(err)
		}
		if got := Lookup("limits.plain_message").Value(c) + " " + Lookup("limits.plain_filters").Value(c); got != want {
			t.Errorf("%s: %s, want %s", set, got, want)
		}
	}
}
