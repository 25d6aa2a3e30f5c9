package config

import (
	"strings"
	"testing"
)

func TestAlertKeysAreValidated(t *testing.T) {
	const mail = "mail.server=smtp.example.com:587 mail.from=madang@example.com mail.to=a@example.com,b@example.com "
	const login = "mail.user=u mail.password_file=p "
	for settings, want := range map[string]string{
		mail + login:                   "",
		mail + "mail.tls=none":         "",
		mail + login + "mail.tls=none": "unencrypted",
		mail + login + "mail.tls=none mail.server=127.0.0.1:25":      "",
		mail + "mail.server=smtp.example.com":                        "must be host:port",
		mail + "mail.to=nobody":                                      "not a mail address",
		mail + "mail.from=nobody":                                    "not a mail address",
		mail + "mail.user=u":                                         "needs alerts.mail.password_file",
		mail + "mail.password_file=p":                                "needs alerts.mail.user",
		"mail.server=smtp.example.com:587":                           "needs alerts.mail.from",
		"mail.to=a@example.com":                                      "no effect without alerts.mail.server",
		"webhook.url=https://example.com/a":                          "",
		"webhook.secret_file=s":                                      "no effect without alerts.webhook.url",
		"heartbeat_url=example.com":                                  "must be https://",
		"heartbeat_url=http://127.0.0.1/":                            "alerts.webhook.allow_private",
		"heartbeat_url=http://127.0.0.1/ webhook.allow_private=true": "",
	} {
		o := Options{Dev: true}
		for setting := range strings.FieldsSeq(settings) {
			o.Set = append(o.Set, "alerts."+setting)
		}
		c, err := Load(o)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
