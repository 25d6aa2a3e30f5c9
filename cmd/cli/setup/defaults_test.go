package setup

import (
	"path/filepath"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/node/config"
)

// ofSite matches the keys that describe one installation: its names, addresses, files and features.
var ofSite = regexp.MustCompile(`(_file|\.bind|\.advertise|\.trusted_proxies|\.proxy_protocol)$|^(` +
	`node\.name|acme\.domain|cluster\.(join|bootstrap_expect)|auth\.admins|backup\.url|` +
	`listeners\.web\.pages|files\.enabled|push\.contact)$`)

// A hand-written configuration is as safe as that of init, so init has no reason to change any other default.
func TestInitWritesTheDefaults(t *testing.T) {
	defaults, err := config.Load(config.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const domain = "chat.example.com"
	for name, o := range map[string]Options{
		"plain":   {},
		"acme":    {Domain: domain, HasACME: true, BackupURL: "/backup"},
		"cluster": {Domain: domain, Nodes: []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"}, Proxy: "nginx"},
	} {
		t.Run(name, func(t *testing.T) {
			o.Dir, o.Name, o.Admin = DefaultDir, "n1", "admin"
			plan, err := New(o)
			if err != nil {
				t.Fatal(err)
			}
			out := t.TempDir()
			if err := plan.Write(out, NoGroup, func() error { return nil }); err != nil {
				t.Fatal(err)
			}
			written, err := config.Load(config.Options{File: filepath.Join(out, plan.NodeDirs()[0], ConfigFile)})
			if err != nil {
				t.Fatal(err)
			}
			if written.Auth.UsersFile == "" {
				t.Fatal("the file of init was not read")
			}
			for _, k := range config.Keys() {
				if got, want := k.Value(written), k.Value(defaults); got != want && !ofSite.MatchString(k.Name) {
					t.Errorf("init sets %s to %q, and the default is %q; make the safe value the default", k.Name, got, want)
				}
			}
		})
	}
}
