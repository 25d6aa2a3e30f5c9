package config

import "time"

// AuthHTTP configures the service that checks user names and passwords.
type AuthHTTP struct {
	URL          string // "" = no service
	Format       string // of the answers
	Encoding     string // of the requests: "json", "form" or "query"
	HeadersFile  string
	SecretFile   string
	CAFile       string
	Timeout      time.Duration
	AllowPrivate bool
	Superuser    bool // is_superuser makes an admin
}

// authHTTPKeys returns the keys under auth.http.
func authHTTPKeys() []*Key {
	h := func(c *Config) *AuthHTTP { return &c.Auth.HTTP }
	return []*Key{
		{
			Name: "auth.http.url", field: func(c *Config) any { return &h(c).URL },
			Doc: "URL of your [service that checks passwords](../build/auth-http.md): " +
				"https, or http to a private network with allow_private. Empty = none.",
		},
		{
			Name: "auth.http.format", Default: "emqx", OneOf: []string{"emqx", "mosquitto-json", "mosquitto-status"},
			field: func(c *Config) any { return &h(c).Format },
			Doc:   "Form of the service's answers: that of EMQX 5, or a response mode of mosquitto-go-auth.",
		},
		{
			Name: "auth.http.encoding", Default: "json", OneOf: []string{"json", "form", "query"}, field: func(c *Config) any { return &h(c).Encoding },
			Doc: "Form of the request: a POST with JSON or a form, or a GET with a query. Services often log queries, and so the passwords.",
		},
		{
			Name: "auth.http.headers_file", field: func(c *Config) any { return &h(c).HeadersFile },
			Doc: "File with headers for each request, such as an API key, as lines of `Name: value`. Changes apply in 30 s.",
		},
		{
			Name: "auth.http.secret_file", field: func(c *Config) any { return &h(c).SecretFile },
			Doc: "File with the secrets that sign the requests, like that of a webhook. " +
				"Changes apply in 30 s. Empty = no signature.",
		},
		{
			Name: "auth.http.ca_file", field: func(c *Config) any { return &h(c).CAFile },
			Doc: "Certificates (PEM) to trust for url instead of those of the system. Changes apply in 30 s.",
		},
		{
			Name: "auth.http.timeout", Default: "3s", Min: 1, field: func(c *Config) any { return &h(c).Timeout },
			Doc: "Maximum time for an answer. It must be less than limits.connect_timeout.",
		},
		{
			Name: "auth.http.allow_private", Default: "false", field: func(c *Config) any { return &h(c).AllowPrivate },
			Doc: "Allow url to be on this machine or in a private network.",
		},
		{
			Name: "auth.http.superuser", Default: "false", field: func(c *Config) any { return &h(c).Superuser },
			Doc: "Make a user an admin of their namespace if an answer of the format `emqx` has `is_superuser`.",
		},
	}
}

// authHTTP checks the keys under auth.http.
func (v *validator) authHTTP() {
	h := &v.c.Auth.HTTP
	if h.URL == "" {
		return
	}
	if err := CheckHookURL(h.URL, h.AllowPrivate); err != nil {
		v.fail("auth.http.url", "%s", err)
	}
	if v.c.Auth.Register != "closed" {
		v.fail("auth.http.url", "needs auth.register: closed; otherwise people could register the names of the service's users")
	}
	if most := v.c.Limits.ConnectTimeout; most > 0 && h.Timeout >= most {
		v.fail("auth.http.timeout", "must be less than limits.connect_timeout (%v)", most)
	}
	if h.Superuser && h.Format != "emqx" {
		v.fail("auth.http.superuser", "has no effect with the format %s; name the admins in auth.admins", h.Format)
	}
}
