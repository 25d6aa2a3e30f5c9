package config

import (
	"cmp"
	"net/mail"
	"slices"
)

// Mail configures an SMTP server.
type Mail struct {
	Server       string // host:port; "" = no mail
	TLS          string // "starttls", "implicit" or "none"
	CAFile       string
	User         string // "" = no login
	PasswordFile string
	From         string
}

// AlertMail configures the mail of alerts.
type AlertMail struct {
	Mail
	To []string
}

// AlertMail returns the server and the recipients of alerts, and the section that has the server.
func (c *Config) AlertMail() (m AlertMail, section string) {
	own := c.Alerts.Mail
	if own.Server != "" || len(own.To) == 0 {
		return own, "alerts.mail"
	}
	m.Mail = c.Mail
	m.From, m.To = cmp.Or(own.From, m.From), own.To
	return m, "mail"
}

// mailKeys returns the keys of the section mail, and the same keys below alerts.
func mailKeys() []*Key {
	return slices.Concat(
		serverKeys("mail", "the SMTP server for alerts and [support desks](../features/support.md#mail). Empty = no mail.",
			func(c *Config) *Mail { return &c.Mail }),
		serverKeys("alerts.mail", "an SMTP server for alerts alone. Empty = that of the section mail.", func(c *Config) *Mail { return &c.Alerts.Mail.Mail }),
	)
}

func serverKeys(section, server string, m func(*Config) *Mail) []*Key {
	return []*Key{
		{Name: section + ".server", Reload: true, field: func(c *Config) any { return &m(c).Server }, Doc: "`host:port` of " + server},
		{
			Name: section + ".tls", Default: "starttls", OneOf: []string{"starttls", "implicit", "none"}, Reload: true,
			field: func(c *Config) any { return &m(c).TLS },
			Doc:   "`starttls` (port 587) refuses a server without TLS. `implicit` is for port 465, `none` for a local relay.",
		},
		{
			Name: section + ".ca_file", Reload: true, field: func(c *Config) any { return &m(c).CAFile },
			Doc: "Certificates (PEM) to trust for the SMTP server instead of those of the system.",
		},
		{
			Name: section + ".user", Reload: true, field: func(c *Config) any { return &m(c).User },
			Doc: "User name at the SMTP server. Empty = no login.",
		},
		{
			Name: section + ".password_file", Reload: true, field: func(c *Config) any { return &m(c).PasswordFile },
			Doc: "File with the password of " + section + ".user.",
		},
		{
			Name: section + ".from", Reload: true, field: func(c *Config) any { return &m(c).From },
			Doc: "Sender of the mails, such as `madang@example.com`.",
		},
	}
}

// mail checks both servers.
func (v *validator) mail() {
	shared, alerts := &v.c.Mail, &v.c.Alerts.Mail
	v.mailServer("mail", shared)
	v.mailServer("alerts.mail", &alerts.Mail)
	if shared.Server != "" && shared.From == "" {
		v.fail("mail.server", "needs mail.from")
	}
	if alerts.Server != "" && (alerts.From == "" || len(alerts.To) == 0) {
		v.fail("alerts.mail.server", "needs alerts.mail.from and alerts.mail.to")
	}
	for _, key := range []string{"alerts.mail.from", "alerts.mail.to"} {
		if alerts.Server == "" && shared.Server == "" && byName[key].Value(v.c) != "" {
			v.fail(key, "has no effect without alerts.mail.server or mail.server")
		}
	}
	for _, to := range alerts.To {
		if _, err := mail.ParseAddress(to); err != nil {
			v.fail("alerts.mail.to", "%q is not a mail address", to)
		}
	}
}

func (v *validator) mailServer(section string, m *Mail) {
	if _, err := mail.ParseAddress(m.From); m.From != "" && err != nil {
		v.fail(section+".from", "%q is not a mail address", m.From)
	}
	if m.Server == "" {
		for _, key := range []string{".ca_file", ".user", ".password_file"} {
			if byName[section+key].Value(v.c) != "" {
				v.fail(section+key, "has no effect without %s.server", section)
			}
		}
		return
	}
	if host, port, err := splitBind(m.Server); err != nil || anyHost(host) || port == 0 {
		v.fail(section+".server", "must be host:port, such as smtp.example.com:587")
	}
	switch {
	case m.User == "" && m.PasswordFile != "":
		v.fail(section+".password_file", "needs %s.user", section)
	case m.User != "" && m.PasswordFile == "":
		v.fail(section+".user", "needs %s.password_file", section)
	case m.User != "" && m.TLS == "none" && !Loopback(m.Server):
		v.fail(section+".tls", "none would send the password unencrypted; use starttls or implicit")
	}
}
