package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestValuesHaveTheElementsOfLists(t *testing.T) {
	file := filepath.Join(t.TempDir(), "madang.yaml")
	content := `webhooks: [{name: w, url: "https://user:hidden@hooks.example/hidden?key=hidden"}]
push: {providers: [{name: fcm}, {name: apns, topic: com.example}]}
support: [{namespace: help, origins: [https://shop.example]}]
`
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	for file, lines := range map[string][]string{
		"": {"support[0].namespace shop --dev"},
		file: {
			"webhooks[0].url https://hooks.example/... " + file + ":1", "push.providers[1].topic com.example " + file + ":2",
			"support[0].origins https://shop.example " + file + ":3",
		},
	} {
		c, err := Load(Options{File: file, Dev: true})
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := WriteValues(&out, c); err != nil {
			t.Fatal(err)
		}
		for _, want := range lines {
			if got := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(got, want) || strings.Contains(got, "hidden") {
				t.Errorf("want %q and no secret in\n%s", want, out.String())
			}
		}
	}
}
