package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSettingsThatDeleteNeedAClearUnit(t *testing.T) {
	for key, kind := range map[string]string{
		"rooms.retention.age": "age", "backup.retention": "age", "limits.plain_log_age": "age",
		"rooms.retention.bytes": "size", "limits.plain_log_bytes": "size",
	} {
		values := map[string]string{"6m": "write 180d for months", "180": "180d", "0": "", "0h6m": "", "180d": ""}
		if kind == "size" {
			values = map[string]string{"500": "needs a unit", "0": "", "500B": "", "1GB": "", "1GiB": ""}
		}
		for value, want := range values {
			c, err := Load(Options{Set: []string{key + "=" + value}})
			if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
				t.Errorf("%s=%s: %v, want %q", key, value, err, want)
			} else if err == nil && Lookup(key).Value(c) != value {
				t.Errorf("%s=%s is printed as %s", key, value, Lookup(key).Value(c))
			}
		}
	}
}

func TestDeskNeedsKeep(t *testing.T) {
	for keep, want := range map[string]string{
		"": "support[0].keep: is required", ", keep: 6m": "write 180d for months", ", keep: 180d": "", ", keep: 0": "",
		", keep: 180": "such as 180d",
	} {
		file := filepath.Join(t.TempDir(), "madang.yaml")
		if err := os.WriteFile(file, []byte("support: [{namespace: a"+keep+"}]"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Load(Options{File: file})
		if err == nil {
			err = c.Validate()
		}
		got := ""
		if err != nil && strings.Contains(err.Error(), "keep") {
			got = err.Error()
		}
		if (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("%q: %v, want %q", keep, err, want)
		}
	}
}
