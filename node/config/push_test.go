package config

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestPushExamplesOfTheManualAreValid(t *testing.T) {
	page, err := os.ReadFile("../../docs/features/push.md")
	if err != nil {
		t.Fatal(err)
	}
	var services []string
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(page, -1) {
		c, err := load(t, string(block[1]), Options{Dev: true})
		if err == nil {
			err = c.Validate()
		}
		if err != nil {
			t.Fatalf("%s%v", block[1], err)
		}
		for _, p := range c.Push.Providers {
			services = append(services, p.Namespace+"/"+p.Service+"/"+p.Display)
		}
	}
	if got := strings.Join(services, " "); got != "chat/fcm/app chat/apns/system chat/apns/system" {
		t.Error(got)
	}
}

func TestWrongPushKeysAreExplained(t *testing.T) {
	list := func(elements ...string) string { return "providers:\n    - " + strings.Join(elements, "\n    - ") }
	const fcm = "{name: fcm, key_file: k"
	for text, want := range map[string]string{
		"contact: ops@example.com":                 "push.contact: must be mailto:",
		"contact: mailto:ops@localhost":            "push.contact: must be mailto:",
		"contact: mailto:mailto:ops@example.com":   "push.contact: must be mailto:",
		"contact: http://example.com":              "push.contact: must be mailto:",
		"ttl: 29d":                                 "push.ttl: must be at most 28d",
		"providers: fcm":                           "push.providers: must be a list",
		list("fcm"):                                "push.providers[0]: must be a mapping with the keys of a provider",
		list("{name: fcm, keyfile: k}"):            "did you mean key_file?",
		list("{name: fcm}"):                        "madang.yaml:3: push.providers[0].key_file: is needed",
		list(fcm+"}", fcm+"}"):                     "madang.yaml:4: push.providers[1].name: \"fcm\" is the name of another provider",
		list("{name: webpush}"):                    "set push.contact instead",
		list("{name: ios, key_file: k}"):           `service: must be fcm or apns, not "ios"`,
		list("{name: apns, key_file: k}"):          "team_id: must be",
		list(fcm + ", sandbox: true}"):             "has no key_id",
		list(fcm + ", namespace: 's*'}"):           "one namespace",
		list(fcm + ", url: 'http://example.com'}"): "url: must be https",
		list(fcm+"}", fcm+", namespace: shop}"):    "madang.yaml:4: push.providers[1].key_file: k: ", // valid, but unreadable
	} {
		c, err := load(t, "push:\n  "+text+"\n", Options{Dev: true})
		if err == nil {
			err = c.Validate()
		}
		if err == nil {
			err = c.CheckFiles()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v\nwant %s", text, err, want)
		}
	}
}
