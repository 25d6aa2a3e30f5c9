package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDesks(t *testing.T) {
	for desks, want := range map[string]string{
		``: "",
		`[{namespace: help, origins: ["https://*.shop.example", "http://localhost:*"]}]`: "",
		`[{origins: [https://shop.example]}]`:                                            "support[0].namespace",
		`[{namespace: chat}]`:                                                            "default namespace",
		`[{namespace: panel}]`:                                                           "is a page",
		`[{namespace: a}, {namespace: a}]`:                                               "another desk",
		`[{namespace: a, origins: ["https://a.example; script-src"]}]`:                   "is not an origin",
		`[{namespace: a, origins: ["*"]}]`:                                               "is not an origin",
	} {
		file := filepath.Join(t.TempDir(), "madang.yaml")
		if err := os.WriteFile(file, []byte("support: "+desks+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := Load(Options{File: file, Dev: true})
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", desks, err, want)
		}
		if d := c.Support[0]; d.Keep != devKeep || (d.Namespace == DevDesk) != (desks == "") {
			t.Errorf("%s: the first desk is %+v", desks, d)
		}
	}
}
