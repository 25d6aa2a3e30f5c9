package config

import (
	"cmp"
	"net"
	"net/mail"
	"regexp"
	"strings"
)

// ACME configures the certificate that a single node orders for the listeners web and mqtts.
type ACME struct {
	Domain    string // "" = off
	Email     string
	Directory string
	CAFile    string
	Bind      string
}

var domainName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)*[a-z]([a-z0-9-]*[a-z0-9])?$`)

func acmeKeys() []*Key {
	return []*Key{
		{
			Name: "acme.domain", field: func(c *Config) any { return &c.ACME.Domain },
			Doc: "Name for which a single node orders and renews the certificate of the listeners web and mqtts. " +
				"You thereby accept the terms of the authority. Empty = off.",
		},
		{
			Name: "acme.email", field: func(c *Config) any { return &c.ACME.Email },
			Doc: "Address under which the authority reaches you. Empty = none.",
		},
		{
			Name: "acme.directory_url", Default: "https://acme-v02.api.letsencrypt.org/directory",
			field: func(c *Config) any { return &c.ACME.Directory }, Doc: "ACME directory of the authority.",
		},
		{
			Name: "acme.ca_file", field: func(c *Config) any { return &c.ACME.CAFile },
			Doc: "Certificates (PEM) to trust for the directory instead of those of the system.",
		},
		{
			Name: "acme.bind", Default: ":80", field: func(c *Config) any { return &c.ACME.Bind },
			Doc: "Address that answers the authority's HTTP challenge, and redirects all else to HTTPS. With `off` the authority must reach port 443.",
		},
	}
}

// applyACME gives the listeners their certificate, and the domain as their default address.
func (c *Config) applyACME() {
	if c.ACME.Domain = strings.ToLower(c.ACME.Domain); c.ACME.Domain == "" {
		return
	}
	l := &c.Listeners
	for listener, advertise := range map[*Listener]*string{&l.Web.Listener: &l.Advertise.Web, &l.MQTTS: &l.Advertise.MQTTS} {
		listener.hasACME = true
		if _, port, err := net.SplitHostPort(listener.Bind); err == nil && port != "0" {
			*advertise = cmp.Or(*advertise, strings.TrimSuffix(c.ACME.Domain+":"+port, ":443"))
		}
	}
}

func (v *validator) acme() {
	a, l := &v.c.ACME, &v.c.Listeners
	switch {
	case a.Domain == "":
		return
	case !domainName.MatchString(a.Domain):
		v.fail("acme.domain", "%q must be a domain name in ASCII, such as chat.example.com", a.Domain)
	case v.c.Cluster.HasPeers():
		v.fail("acme.domain", "works only on a single node; give a cluster a proxy, or cert_file and key_file")
	case l.Web.CertFile != "" || l.MQTTS.CertFile != "":
		v.fail("acme.domain", "replaces cert_file and key_file of the listeners web and mqtts; remove them")
	case l.Web.Bind == "":
		v.fail("acme.domain", "needs listeners.web.bind")
	}
	if CheckHookURL(a.Directory, false) != nil {
		v.fail("acme.directory_url", "must be https://host/path")
	}
	if address, err := mail.ParseAddress(a.Email); a.Email != "" && (err != nil || address.Address != a.Email) {
		v.fail("acme.email", "%q is not a mail address", a.Email)
	}
	if _, _, err := splitBind(a.Bind); a.Bind != "" && err != nil {
		v.fail("acme.bind", "%s", err)
	}
}
