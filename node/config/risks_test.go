package config

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func validate(t *testing.T, o Options) error {
	t.Helper()
	c, err := Load(o)
	if err != nil {
		t.Fatal(err)
	}
	return c.Validate()
}

func TestRiskStopsTheNodeUntilItIsAccepted(t *testing.T) {
	const users, secret = "auth.users_file=u ", "auth.jwt.hmac_secret_file=s "
	for _, tt := range []struct {
		risk    Risk // "" = the settings are safe
		set     string
		hasHook bool
	}{
		{AnyPassword, "auth.trust=true", false},
		{OpenNetwork, "auth.trust_network=true listeners.mqtt.bind=:1883", false},
		{ClearPasswords, users + "listeners.mqtt.bind=:1883", false},
		{ClearPasswords, secret + "listeners.web.bind=10.0.0.1:8080", false},
		{ClearPasswords, "listeners.web.bind=chat.example:80", true},
		{"", users + "listeners.web.bind=[::1]:8080", false},
		{"", users + "listeners.web.bind=:8080 listeners.web.trusted_proxies=10.0.0.9", false},
		{"", users + "listeners.mqtt.bind=:1883 listeners.mqtt.cert_file=c listeners.mqtt.key_file=k", false},
		{"", users + "listeners.web.bind=:443 acme.domain=chat.example.com", false},
		{OpenRegistration, "auth.register=open", true},
		{OpenRegistration, secret + "auth.register=open", false},
		{"", users + "auth.register=open", false},
		{OpenNamespaces, secret + "auth.backend_only=chat", false},
		{"", secret + "auth.backend_only=*", false},
		{FullDisk, "files.enabled=true files.disk_free=1MiB", false},
		{"", "files.enabled=true files.disk_free=1MiB files.dir=/other", false},
	} {
		t.Run(tt.set, func(t *testing.T) {
			o := Options{Set: strings.Fields(tt.set), HasLoginHook: tt.hasHook}
			if tt.risk != "" {
				o.Set = append(o.Set, "node.accept_risks=weak_hashes")
				err := validate(t, o)
				if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), "add "+string(tt.risk)+" to node.accept_risks") {
					t.Errorf("with another risk accepted: %v", err)
				}
			}
			o.Set = append(o.Set, "node.accept_risks="+string(tt.risk))
			if err := validate(t, o); err != nil {
				t.Error(err)
			}
		})
	}
	err := validate(t, Options{Set: []string{"node.accept_risks=*"}})
	if err == nil || !strings.Contains(err.Error(), `"*" is not one of [any_password `) {
		t.Errorf("an unknown risk: %v", err)
	}
}

func TestSecretThatEverybodyCanReadIsRefused(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only there is the temporary directory open to all")
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte(strings.Repeat("secret", 8)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		key       string
		dir, file os.FileMode
		isRefused bool
	}{
		{"auth.users_file", 0o755, 0o644, true},
		{"cluster.secret_file", 0o711, 0o604, true},
		{"backup.key_file", 0o755, 0o444, true},
		{"auth.users_file", 0o750, 0o644, false},
		{"auth.users_file", 0o755, 0o640, false},
		{"auth.jwt.public_key_file", 0o755, 0o644, false},
		{"auth.acl_file", 0o755, 0o644, false},
		{"listeners.ops.client_ca_file", 0o755, 0o644, false},
		{"listeners.web.cert_file", 0o755, 0o644, false},
	} {
		c, err := Load(Options{Set: []string{tt.key + "=" + file}})
		err = errors.Join(err, os.Chmod(filepath.Dir(dir), tt.dir), os.Chmod(dir, 0o755), os.Chmod(file, tt.file))
		if err != nil {
			t.Fatal(err)
		}
		if tt.isRefused && !isReadableByAll(os.TempDir()) {
			t.Skip("TMPDIR is private")
		}
		if err := c.CheckFiles(); (err != nil) != tt.isRefused {
			t.Errorf("%+v: %v", tt, err)
		}
		c.Node.AcceptRisks = []string{"readable_secrets"}
		if err := c.CheckFiles(); err != nil {
			t.Errorf("%+v, accepted: %v", tt, err)
		}
	}
}

func TestValuesShowNoSecretOfAURL(t *testing.T) {
	for _, k := range table {
		if !strings.HasSuffix(k.Name, "url") {
			continue
		}
		urls := []string{"https://u:hidden@h.example/p?key=hidden#hidden", "https://u:hidden@h.example/%zz"}
		if strings.HasPrefix(k.Name, "alerts.") || strings.HasPrefix(k.Name, "hooks.") || k.Name == "auth.http.url" {
			urls = append(urls, "https://h.example/hidden", "h.example/hidden")
		}
		for _, url := range urls {
			c, err := Load(Options{Set: []string{k.Name + "=" + url}})
			if err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			err = errors.Join(WriteValues(&out, c), c.Validate())
			if strings.Contains(out.String(), "hidden") || (err != nil && strings.Contains(err.Error(), "hidden")) {
				t.Errorf("%s shows the secret of %s: %v", k.Name, url, err)
			}
		}
	}
}
