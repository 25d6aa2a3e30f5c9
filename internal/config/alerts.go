package config

import (
	"net/mail"
	"time"
)

// Alerts configures where a node reports faults. Without a mail server and a webhook it only lists them.
type Alerts struct {
	Mail         AlertMail
	Webhook      AlertWebhook
	HeartbeatURL string        // "" = no heartbeat
	BackupAge    time.Duration // 0 = no alert for an old backup
}

// AlertMail configures the mail of alerts.
type AlertMail struct {
	Server       string // host:port; "" = no mail
	TLS          string // "starttls", "implicit" or "none"
	CAFile       string
	User         string // "" = no login
	PasswordFile string
	From         string
	To           []string
}

// AlertWebhook configures the webhook of alerts. CAFile and AllowPrivate also apply to the heartbeat.
type AlertWebhook struct {
	URL          string // "" = no webhook
	SecretFile   string
	CAFile       string
	AllowPrivate bool
}

// alertKeys returns the keys of the section alerts.
func alertKeys() []*Key {
	return []*Key{
		{
			Name: "alerts.mail.server", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.Server },
			Doc: "`host:port` of the SMTP server for alerts. Empty = no mail.",
		},
		{
			Name: "alerts.mail.tls", Default: "starttls", OneOf: []string{"starttls", "implicit", "none"}, Reload: true,
			field: func(c *Config) any { return &c.Alerts.Mail.TLS },
			Doc:   "`starttls` (port 587) refuses a server without TLS. `implicit` is for port 465, `none` for a local relay.",
		},
		{
			Name: "alerts.mail.ca_file", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.CAFile },
			Doc: "Certificates (PEM) to trust for the SMTP server instead of those of the system.",
		},
		{
			Name: "alerts.mail.user", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.User },
			Doc: "User name at the SMTP server. Empty = no login.",
		},
		{
			Name: "alerts.mail.password_file", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.PasswordFile },
			Doc: "File with the password of alerts.mail.user.",
		},
		{
			Name: "alerts.mail.from", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.From },
			Doc: "Sender of the mails, such as `madang@example.com`.",
		},
		{
			Name: "alerts.mail.to", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.To },
			Doc: "Recipients of the mails.",
		},
		{
			Name: "alerts.webhook.url", Reload: true, field: func(c *Config) any { return &c.Alerts.Webhook.URL },
			Doc: "URL that gets each alert as JSON. Empty = no webhook.",
		},
		{
			Name: "alerts.webhook.secret_file", Reload: true, field: func(c *Config) any { return &c.Alerts.Webhook.SecretFile },
			Doc: "File with the secrets that sign the requests, as for other webhooks. Empty = no signature.",
		},
		{
			Name: "alerts.webhook.ca_file", Reload: true, field: func(c *Config) any { return &c.Alerts.Webhook.CAFile },
			Doc: "Certificates (PEM) to trust for this webhook and the heartbeat instead of those of the system.",
		},
		{
			Name: "alerts.webhook.allow_private", Default: "false", Reload: true,
			field: func(c *Config) any { return &c.Alerts.Webhook.AllowPrivate },
			Doc:   "Allow this webhook and the heartbeat to be on this machine or in a private network.",
		},
		{
			Name: "alerts.heartbeat_url", Reload: true, field: func(c *Config) any { return &c.Alerts.HeartbeatURL },
			Doc: "URL that gets a POST each minute while the node knows a leader, so that another service notices silence. Empty = off.",
		},
		{
			Name: "alerts.backup_age", Default: "0", Reload: true, field: func(c *Config) any { return &c.Alerts.BackupAge },
			Doc: "Alert when the newest backup of the cluster is older, such as `26h` for daily backups. 0 = off.",
		},
	}
}

// alerts checks the section alerts.
func (v *validator) alerts() {
	v.alertMail()
	a := &v.c.Alerts
	for _, key := range []string{"alerts.webhook.url", "alerts.heartbeat_url"} {
		url := byName[key].Value(v.c)
		switch {
		case url == "":
		case checkHookURL(url, true) != nil:
			v.fail(key, "must be https://host/path")
		case checkHookURL(url, a.Webhook.AllowPrivate) != nil:
			v.fail(key, "must be https; http is for this machine and private networks, with alerts.webhook.allow_private: true")
		}
	}
	switch {
	case a.Webhook.URL == "" && a.Webhook.SecretFile != "":
		v.fail("alerts.webhook.secret_file", "has no effect without alerts.webhook.url")
	}
}

func (v *validator) alertMail() {
	m := &v.c.Alerts.Mail
	if m.Server == "" {
		for _, key := range []string{"ca_file", "user", "password_file", "from", "to"} {
			if key = "alerts.mail." + key; byName[key].Value(v.c) != "" {
				v.fail(key, "has no effect without alerts.mail.server")
			}
		}
		return
	}
	if host, port, err := splitBind(m.Server); err != nil || anyHost(host) || port == 0 {
		v.fail("alerts.mail.server", "must be host:port, such as smtp.example.com:587")
	}
	if m.From == "" || len(m.To) == 0 {
		v.fail("alerts.mail.server", "needs alerts.mail.from and alerts.mail.to")
	}
	if _, err := mail.ParseAddress(m.From); m.From != "" && err != nil {
		v.fail("alerts.mail.from", "%q is not a mail address", m.From)
	}
	for _, to := range m.To {
		if _, err := mail.ParseAddress(to); err != nil {
			v.fail("alerts.mail.to", "%q is not a mail address", to)
		}
	}
	switch {
	case m.User == "" && m.PasswordFile != "":
		v.fail("alerts.mail.password_file", "needs alerts.mail.user")
	case m.User != "" && m.PasswordFile == "":
		v.fail("alerts.mail.user", "needs alerts.mail.password_file")
	case m.User != "" && m.TLS == "none" && !Loopback(m.Server):
		v.fail("alerts.mail.tls", "none would send the password unencrypted; use starttls or implicit")
	}
}
