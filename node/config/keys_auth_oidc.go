package config

import (
	"net/url"
	"slices"
	"strings"
	"time"
)

const oidcCallbackPath = "/api/v1/auth/oidc/callback"

// maxRefreshInterval leaves time for retries within the day after which a removed user must have lost access.
const maxRefreshInterval = 12 * time.Hour

// OIDC configures single sign-on for the node's pages.
type OIDC struct {
	Issuer           string // "" = no single sign-on
	ClientID         string
	ClientSecretFile string
	RedirectURL      string
	Scopes           []string
	RequiredClaims   []string // NAME=VALUE
	AdminClaims      []string // NAME=VALUE
	PasswordForm     bool
	PasswordUsers    []string
	RefreshInterval  time.Duration
	CAFile           string
}

// IsRequired reports whether single sign-on replaces stored passwords.
func (o *OIDC) IsRequired() bool { return o.Issuer != "" && !o.PasswordForm }

// authOIDCKeys returns the keys under auth.oidc.
func authOIDCKeys() []*Key {
	o := func(c *Config) *OIDC { return &c.Auth.OIDC }
	return []*Key{
		{
			Name: "auth.oidc.issuer", field: func(c *Config) any { return &o(c).Issuer },
			Doc: "Issuer URL of the OpenID Connect provider for [single sign-on](../operate/sso.md). Empty = none.",
		},
		{
			Name: "auth.oidc.client_id", field: func(c *Config) any { return &o(c).ClientID },
			Doc: "Id of the client that you have registered at the provider.",
		},
		{
			Name: "auth.oidc.client_secret_file", field: func(c *Config) any { return &o(c).ClientSecretFile },
			Doc: "File with the secret of that client. Changes apply at once.",
		},
		{
			Name: "auth.oidc.redirect_url", field: func(c *Config) any { return &o(c).RedirectURL },
			Doc: "URL to which the provider sends the browser back: the address at which users open the pages, and `" +
				oidcCallbackPath + "`. Empty = at the address of listeners.web.advertise.",
		},
		{
			Name: "auth.oidc.required_claims", field: func(c *Config) any { return &o(c).RequiredClaims },
			Doc: "Who may log in, as NAME=VALUE, such as `groups=chat` or `email=*@example.com`. " +
				"Each named claim must have one of its values. Required; `'*'` admits every user of the provider. " +
				"The rules also apply to the same issuer's tokens under auth.jwt.",
		},
		{
			Name: "auth.oidc.admin_claims", field: func(c *Config) any { return &o(c).AdminClaims },
			Doc: "Who is an admin, as NAME=VALUE, such as `roles=admin`. One match is enough. Empty = nobody.",
		},
		{
			Name: "auth.oidc.password_form", Default: "true", field: func(c *Config) any { return &o(c).PasswordForm },
			Doc: "Offer passwords beside single sign-on. " +
				"false [suspends stored passwords](../operate/sso.md#require-single-sign-on).",
		},
		{
			Name: "auth.oidc.password_users", field: func(c *Config) any { return &o(c).PasswordUsers },
			Doc: "Users, such as bots, who keep their stored password if password_form is false, as `user` or `desk/user`.",
		},
		{
			Name: "auth.oidc.scopes", field: func(c *Config) any { return &o(c).Scopes },
			Doc: "Scopes to request. Empty = openid, profile, email, and offline_access if the provider offers it.",
		},
		{
			Name: "auth.oidc.refresh_interval", Default: "4h", field: func(c *Config) any { return &o(c).RefreshInterval },
			Doc: "How often the leader asks the provider whether a logged-in user still has access. From 1s to 12h.",
		},
		{
			Name: "auth.oidc.ca_file", field: func(c *Config) any { return &o(c).CAFile },
			Doc: "Certificates (PEM) to trust for the provider instead of those of the system. Changes apply in an hour.",
		},
	}
}

// authOIDC checks the keys under auth.oidc.
func (v *validator) authOIDC() {
	o := &v.c.Auth.OIDC
	for _, key := range []string{"auth.oidc.client_id", "auth.oidc.client_secret_file"} {
		switch isSet := byName[key].Value(v.c) != ""; {
		case isSet && o.Issuer == "":
			v.fail(key, "has no effect without auth.oidc.issuer")
		case !isSet && o.Issuer != "":
			v.fail(key, "is required with auth.oidc.issuer; register a confidential client at the provider")
		}
	}
	if o.Issuer == "" {
		return
	}
	switch {
	case !isSecureURL(o.Issuer):
		v.fail("auth.oidc.issuer", "this is not an https URL (http is for this machine only)")
	case strings.Contains(o.Issuer, "/.well-known/"):
		v.fail("auth.oidc.issuer", "must be the value of issuer in the discovery document, not the document's URL")
	case !v.c.Listeners.Web.Pages:
		v.fail("auth.oidc.issuer", "logs users in to the node's pages; set listeners.web.pages to true")
	}
	if u := o.RedirectURL; u != "" && (!isSecureURL(u) || !strings.HasSuffix(u, oidcCallbackPath)) {
		v.fail("auth.oidc.redirect_url", "must be an https URL that ends with %s (http is for this machine only)",
			oidcCallbackPath)
	}
	if len(o.Scopes) > 0 && !slices.Contains(o.Scopes, "openid") {
		v.fail("auth.oidc.scopes", "must contain openid")
	}
	if o.RefreshInterval < time.Second || o.RefreshInterval > maxRefreshInterval {
		v.fail("auth.oidc.refresh_interval", "must be from 1s to 12h")
	}
	switch rules := o.RequiredClaims; {
	case len(rules) == 0 && !v.c.Dev:
		v.fail("auth.oidc.required_claims", "is required, because most providers log in everybody who has an account; "+
			"under auth.oidc, add a line such as `required_claims: [groups=chat]`, "+
			"or `required_claims: ['*']` to admit them all")
	case !slices.Equal(rules, []string{"*"}):
		v.claimPairs("auth.oidc.required_claims", rules, "groups=chat; a * must be the only rule")
	}
	v.claimPairs("auth.oidc.admin_claims", o.AdminClaims, "roles=admin")
}

// isSecureURL reports whether a URL uses https, or http to this machine.
func isSecureURL(raw string) bool {
	u, err := url.Parse(raw)
	return err == nil && u.Host != "" && (u.Scheme == "https" || (u.Scheme == "http" && loopbackHost(u.Hostname())))
}

// claimPairs checks a list of NAME=VALUE.
func (v *validator) claimPairs(key string, pairs []string, example string) {
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		if name == "" || name == "*" || value == "" || strings.HasSuffix(name, "!") {
			v.fail(key, "%q must be NAME=VALUE, such as %s", pair, example)
		}
	}
}
