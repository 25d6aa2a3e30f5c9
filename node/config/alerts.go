package config

import "time"

// Alerts configures where a node reports faults. Without a mail server and a webhook it only lists them.
type Alerts struct {
	Mail         AlertMail
	Webhook      AlertWebhook
	HeartbeatURL string        // "" = no heartbeat
	BackupAge    time.Duration // 0 = no alert for an old backup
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
			Name: "alerts.mail.to", Reload: true, field: func(c *Config) any { return &c.Alerts.Mail.To },
			Doc: "Recipients of alerts. Empty = no mail.",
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
			Name: "alerts.backup_age", Default: "26h", Dev: new("0"), Reload: true,
			field: func(c *Config) any { return &c.Alerts.BackupAge },
			Doc: "Alert when the newest backup of the cluster is older, or when a cluster with data has run " +
				"this long without any. 0 = off.",
		},
	}
}

// alerts checks the section alerts.
func (v *validator) alerts() {
	a := &v.c.Alerts
	for _, key := range []string{"alerts.webhook.url", "alerts.heartbeat_url"} {
		url := byName[key].Value(v.c)
		switch {
		case url == "":
		case CheckHookURL(url, true) != nil:
			v.fail(key, "must be https://host/path")
		case CheckHookURL(url, a.Webhook.AllowPrivate) != nil:
			v.fail(key, "must be https; http is for this machine and private networks, with alerts.webhook.allow_private: true")
		}
	}
	switch {
	case a.Webhook.URL == "" && a.Webhook.SecretFile != "":
		v.fail("alerts.webhook.secret_file", "has no effect without alerts.webhook.url")
	}
}
