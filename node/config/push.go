package config

import (
	"cmp"
	"fmt"
	"net/mail"
	"net/url"
	"os"
	"regexp"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Push configures push notifications.
type Push struct {
	Contact      string // "" = no Web Push
	Content      string // "text", "sender" or "none"
	TTL          time.Duration
	VAPIDKeyFile string
	CAFile       string
	AllowPrivate bool
	Providers    []PushProvider // only in the file; not part of the key table
}

// PushProvider is the account of one app at FCM or APNs.
type PushProvider struct {
	Name         string
	Service      string // "fcm" or "apns"
	Namespace    string
	KeyFile      string
	KeyID        string
	TeamID       string
	Topic        string
	Sandbox      bool
	Display      string // "system" or "app"
	URL          string
	CAFile       string
	AllowPrivate bool

	line int // in the file
}

const (
	providersKey = "push.providers"
	maxPushTTL   = 28 * day // the limit of FCM
)

var (
	providerName  = regexp.MustCompile(`^[A-Za-z0-9._-]{1,32}$`)
	namespaceName = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)
	bundleID      = regexp.MustCompile(`^[A-Za-z0-9.-]+$`)
	appleID       = regexp.MustCompile(`^[A-Za-z0-9]+$`)
)

// pushKeys returns the keys of the section push.
func pushKeys() []*Key {
	return []*Key{
		{
			Name: "push.contact", Dev: new("mailto:dev@example.com"), Reload: true, field: func(c *Config) any { return &c.Push.Contact },
			Doc: "`mailto:` address or https URL under which push services reach you. It turns on " +
				"[Web Push and UnifiedPush](../features/push.md). Empty = off.",
		},
		{
			Name: "push.content", Default: "text", OneOf: []string{"text", "sender", "none"}, Reload: true,
			field: func(c *Config) any { return &c.Push.Content },
			Doc:   "What a push shows: `sender` omits the text, `none` the names too. Users can choose a stricter value.",
		},
		{
			Name: "push.ttl", Default: "24h", Min: 1, Reload: true, field: func(c *Config) any { return &c.Push.TTL },
			Doc: "How long a service keeps a push for a device that is offline, at most 28d.",
		},
		{
			Name: "push.vapid_key_file", Reload: true, field: func(c *Config) any { return &c.Push.VAPIDKeyFile },
			Doc: "Private P-256 keys for Web Push, as PEM or base64url. Devices subscribe with the first; the others serve older " +
				"subscriptions. Empty = the cluster's own key.",
		},
		{
			Name: "push.ca_file", Reload: true, field: func(c *Config) any { return &c.Push.CAFile },
			Doc: "Certificates (PEM) to trust for Web Push endpoints instead of those of the system.",
		},
		{
			Name: "push.allow_private", Default: "false", Reload: true, field: func(c *Config) any { return &c.Push.AllowPrivate },
			Doc: "Allow Web Push endpoints on this machine and in private networks. Every user can then make the node send requests there.",
		},
	}
}

// provider returns the provider to which the rows of providerTable refer.
func (c *Config) provider() *PushProvider {
	if len(c.Push.Providers) == 0 {
		c.Push.Providers = make([]PushProvider, 1)
	}
	return &c.Push.Providers[0]
}

// providerTable contains the keys of an element of push.providers.
var providerTable = []*Key{
	{
		Name: "name", field: func(c *Config) any { return &c.provider().Name },
		Doc: "Name that apps pass as `provider` to `devices.push`. It is unique in its namespace.",
	},
	{
		Name: "service", field: func(c *Config) any { return &c.provider().Service },
		Doc: "`fcm` or `apns`. Empty = name.",
	},
	{
		Name: "namespace", Default: "chat", field: func(c *Config) any { return &c.provider().Namespace },
		Doc: "The namespace whose users get pushes through this provider; `*` = all that have no provider of this name.",
	},
	{
		Name: "key_file", field: func(c *Config) any { return &c.provider().KeyFile },
		Doc: "FCM: the JSON key of a service account. APNs: the .p8 file of a key.",
	},
	{Name: "key_id", field: func(c *Config) any { return &c.provider().KeyID }, Doc: "APNs: id of the key."},
	{Name: "team_id", field: func(c *Config) any { return &c.provider().TeamID }, Doc: "APNs: id of the developer team."},
	{Name: "topic", field: func(c *Config) any { return &c.provider().Topic }, Doc: "APNs: bundle id of the app."},
	{
		Name: "sandbox", Default: "false", field: func(c *Config) any { return &c.provider().Sandbox },
		Doc: "APNs: send to development builds.",
	},
	{
		Name: "display", Default: "system", OneOf: []string{"system", "app"}, field: func(c *Config) any { return &c.provider().Display },
		Doc: "FCM: whether Android or the app's own code shows the notification.",
	},
	{
		Name: "url", field: func(c *Config) any { return &c.provider().URL },
		Doc: "Address of a gateway or mock to use instead of the service, without the path of a request.",
	},
	{
		Name: "ca_file", field: func(c *Config) any { return &c.provider().CAFile },
		Doc: "Certificates (PEM) to trust for the service instead of those of the system.",
	},
	{
		Name: "allow_private", Default: "false", field: func(c *Config) any { return &c.provider().AllowPrivate },
		Doc: "Allow url to be on this machine or in a private network.",
	},
}

// pushProviders reads the list push.providers.
func (r *yamlReader) pushProviders(n *yaml.Node) {
	r.elements(listForm{key: providersKey, element: "provider", needs: "name, key_file", table: providerTable}, n, func(c *Config, line int) {
		p := *c.provider()
		p.Service, p.line = cmp.Or(p.Service, p.Name), line
		r.providers = append(r.providers, p)
	})
}

// push checks the section push.
func (v *validator) push() {
	c := &v.c.Push
	if c.Contact != "" && !IsPushContact(c.Contact) {
		v.fail("push.contact", "must be mailto:you@example.com or https://example.com, with a public domain; Apple refuses others")
	}
	if c.TTL > maxPushTTL {
		v.fail("push.ttl", "must be at most 28d")
	}
	seen := map[[2]string]bool{}
	for i := range c.Providers {
		p := &c.Providers[i]
		switch name := [2]string{p.Namespace, p.Name}; {
		case !providerName.MatchString(p.Name):
			v.failProvider(i, "name", "%q is not a name of 1 to 32 letters, digits and . _ -", p.Name)
		case p.Name == "webpush":
			v.failProvider(i, "name", "webpush needs no element here; set push.contact instead")
			continue
		case seen[name]:
			v.failProvider(i, "name", "%q is the name of another provider of the namespace %s", p.Name, p.Namespace)
		default:
			seen[name] = true
		}
		if !namespaceName.MatchString(p.Namespace) && p.Namespace != "*" {
			v.failProvider(i, "namespace", `%q is not the name of one namespace, nor "*" for all`, p.Namespace)
		}
		if p.KeyFile == "" {
			v.failProvider(i, "key_file", "is needed: the JSON key of a service account for FCM, or the .p8 file for APNs")
		}
		if err := CheckHookURL(p.URL, p.AllowPrivate); p.URL != "" && err != nil {
			v.failProvider(i, "url", "%s", err)
		}
		v.pushService(i, p)
	}
}

// pushService checks the keys that only one service has.
func (v *validator) pushService(i int, p *PushProvider) {
	switch p.Service {
	case "fcm":
		if p.KeyID != "" || p.TeamID != "" || p.Topic != "" || p.Sandbox {
			v.failProvider(i, "service", "is fcm, which has no key_id, team_id, topic or sandbox; remove them")
		}
	case "apns":
		if !appleID.MatchString(p.KeyID) {
			v.failProvider(i, "key_id", "must be the id of the key, as in the file name AuthKey_ID.p8")
		}
		if !appleID.MatchString(p.TeamID) {
			v.failProvider(i, "team_id", "must be the Team ID of your Apple developer account")
		}
		if !bundleID.MatchString(p.Topic) {
			v.failProvider(i, "topic", "must be the bundle id of the app, such as com.example.chat")
		}
		if p.Display != "system" {
			v.failProvider(i, "display", "is only for FCM; remove it")
		}
	default:
		v.failProvider(i, "service", "must be fcm or apns, not %q", p.Service)
	}
}

// IsPushContact reports whether a text is a contact of RFC 8292 whose domain may be public.
func IsPushContact(s string) bool {
	var domain string
	if address, ok := strings.CutPrefix(s, "mailto:"); ok {
		if a, err := mail.ParseAddress(address); err != nil || a.Address != address {
			return false
		}
		domain = address[strings.LastIndexByte(address, '@')+1:]
	} else if u, err := url.Parse(s); err == nil && u.Scheme == "https" {
		domain = u.Hostname()
	}
	return strings.Contains(domain, ".") && !strings.HasSuffix(domain, ".localhost")
}

func (v *validator) failProvider(i int, key, format string, args ...any) {
	name := fmt.Sprintf("%s[%d].%s", providersKey, i, key)
	v.errs = append(v.errs, &Error{Source: v.c.Source(name), Key: name, Msg: fmt.Sprintf(format, args...)})
}

// setProviders stores the providers of a file. The source of each of their keys is the first line of its element.
func (c *Config) setProviders(file string, all []PushProvider) {
	c.Push.Providers = all
	for i := range all {
		for _, k := range providerTable {
			c.sources[fmt.Sprintf("%s[%d].%s", providersKey, i, k.Name)] = Source{Layer: File, Name: file, Line: all[i].line}
		}
	}
}

// checkProviderFiles checks that the files of the push providers are readable.
func (v *validator) checkProviderFiles() {
	for i, p := range v.c.Push.Providers {
		for _, f := range []struct{ key, path string }{{"key_file", p.KeyFile}, {"ca_file", p.CAFile}} {
			if f.path == "" {
				continue
			}
			if _, err := os.ReadFile(f.path); err != nil {
				v.failProvider(i, f.key, "%s: %s", f.path, reason(err))
			}
		}
	}
}
