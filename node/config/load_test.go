package config

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestLaterFileOverridesEarlierOne(t *testing.T) {
	var o Options
	for _, text := range []string{
		"auth: {backend_only: [shop]}\nlog: {level: warn}\nwebhooks: [{name: a}]\nsupport: [{namespace: desk}]",
		"log: {level: debug}\nsupport: []",
	} {
		name := filepath.Join(t.TempDir(), "madang.yaml")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		o.More = append(o.More, name)
	}
	c, err := Load(o)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(c.Auth.BackendOnly, []string{"shop"}) || len(c.Webhooks) != 1 || len(c.Support) != 0 {
		t.Errorf("backend_only %q, webhooks %v, desks %v", c.Auth.BackendOnly, c.Webhooks, c.Support)
	}
	if c.Log.Level != "debug" || c.Source("log.level").Name != o.More[1] || c.Source(webhooksKey).Name != o.More[0] {
		t.Errorf("log.level is %s, from %s; webhooks from %s", c.Log.Level, c.Source("log.level"), c.Source(webhooksKey))
	}
}

func TestBackupsAreProtectedAndWatchedByDefault(t *testing.T) {
	const url = "backup.url=/backup"
	for _, tt := range []struct {
		o         Options
		isRefused bool
		age       time.Duration
	}{
		{Options{}, false, 26 * time.Hour},
		{Options{Set: []string{url}}, true, 26 * time.Hour},
		{Options{Set: []string{url, "backup.key_file=none"}}, false, 26 * time.Hour},
		{Options{Set: []string{url}, Dev: true}, false, 0},
	} {
		c, err := Load(tt.o)
		if err != nil {
			t.Fatal(err)
		}
		isKey := func(key string) bool { return key == "backup.key_file" }
		isRefused := HasFault(c.Validate(), isKey) || HasFault(c.CheckFiles(), isKey)
		if isRefused != tt.isRefused || c.Alerts.BackupAge != tt.age {
			t.Errorf("%+v: refused %v, alerts.backup_age %v", tt.o, isRefused, c.Alerts.BackupAge)
		}
	}
}
