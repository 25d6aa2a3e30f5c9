package config

import (
	"fmt"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// Webhook is one receiver of events. Webhooks are a list in the file; no flag or variable can set them.
type Webhook struct {
	Name         string
	URL          string
	SecretFile   string
	CAFile       string
	Events       []string // patterns; empty = all
	Namespaces   []string
	Rooms        []string
	Timeout      time.Duration
	Concurrency  int
	Retries      []string // durations
	AllowPrivate bool
	UnreadAfter  time.Duration
	UnreadRepeat time.Duration
}

// Hooks configures the services that the node calls during an operation.
type Hooks struct{ BeforeSend BeforeSend }

// BeforeSend configures the service that the node calls before it accepts a message.
type BeforeSend struct {
	URL          string // "" = no service
	SecretFile   string
	CAFile       string
	Timeout      time.Duration
	OnFailure    string   // "open" or "closed"
	Overrides    string   // "owners" or "admins"
	Rooms        []string // patterns; empty = all
	Concurrency  int
	AllowPrivate bool
}

const (
	webhooksKey    = "webhooks"
	maxWebhooks    = 64
	maxRetries     = 20
	maxConcurrency = 256

	// defaultRetries is the schedule that Standard Webhooks recommends, without its last day: the feed keeps events
	// for three days.
	defaultRetries = "5s,5m,30m,2h,5h,10h,14h,20h"
	defaultHoldUp  = 2 * time.Hour

	maxUnreadAfter = 48 * time.Hour // the feed keeps a message for three days
)

var hookName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// hook returns the webhook to which the rows of webhookTable refer.
func (c *Config) hook() *Webhook {
	if len(c.Webhooks) == 0 {
		c.Webhooks = make([]Webhook, 1)
	}
	return &c.Webhooks[0]
}

// webhookTable contains the keys of an element of webhooks.
var webhookTable = []*Key{
	{
		Name: "name", field: func(c *Config) any { return &c.hook().Name },
		Doc: "Name in the log, in metrics and in GET /webhooks. A webhook with a new name starts with the next event.",
	},
	{
		Name: "url", field: func(c *Config) any { return &c.hook().URL },
		Doc: "URL of the receiver: https, or http to a private network with allow_private.",
	},
	{
		Name: "secret_file", field: func(c *Config) any { return &c.hook().SecretFile },
		Doc: "File with secrets of Standard Webhooks (`whsec_` and base64), one in each line. Each request is signed with all of " +
			"them, so that they can be replaced one by one.",
	},
	{
		Name: "ca_file", field: func(c *Config) any { return &c.hook().CAFile },
		Doc: "Certificates (PEM) to trust for url instead of those of the system.",
	},
	{
		Name: "events", field: func(c *Config) any { return &c.hook().Events },
		Doc: "Events to send, such as `message.*`, `member.*`, `room.*`, `user.online`. Empty = all. " +
			"`user.unread` is sent only if the list has this name.",
	},
	{
		Name: "unread_after", Default: "10m", Min: 1, field: func(c *Config) any { return &c.hook().UnreadAfter },
		Doc: "Time for which a message must stay unread before `user.unread` is sent. At most 48h.",
	},
	{
		Name: "unread_repeat", Default: "0s", field: func(c *Config) any { return &c.hook().UnreadRepeat },
		Doc: "Time after which a new message causes another `user.unread` for a room that is still unread, such as 24h. " +
			"0 = never.",
	},
	{
		Name: "namespaces", field: func(c *Config) any { return &c.hook().Namespaces },
		Doc: "Namespaces whose events are sent, such as `chat`; `*` = all. Required, except with --dev.",
	},
	{
		Name: "rooms", field: func(c *Config) any { return &c.hook().Rooms },
		Doc: "Rooms whose events are sent, such as `support.*`. Empty = all.",
	},
	{
		Name: "timeout", Default: "20s", Min: 1, field: func(c *Config) any { return &c.hook().Timeout },
		Doc: "Maximum time for the answer to an event.",
	},
	{
		Name: "concurrency", Default: "8", Min: 1, field: func(c *Config) any { return &c.hook().Concurrency },
		Doc: "Number of rooms whose events are sent in parallel. The events of one room are sent one after the other.",
	},
	{
		Name: "retries", Default: defaultRetries, field: func(c *Config) any { return &c.hook().Retries },
		Doc: "Pauses between the attempts for an event. After the last one it becomes a dead letter. With the default, this also " +
			"happens if it delays its room for two hours while the receiver accepts events of other rooms.",
	},
	{
		Name: "allow_private", Default: "false", field: func(c *Config) any { return &c.hook().AllowPrivate },
		Doc: "Allow url to be on this machine or in a private network.",
	},
}

// hookKeys returns the keys of the section hooks.
func hookKeys() []*Key {
	h := func(c *Config) *BeforeSend { return &c.Hooks.BeforeSend }
	return []*Key{
		{
			Name: "hooks.before_send.url", Reload: true, field: func(c *Config) any { return &h(c).URL },
			Doc: "URL of the program that checks messages: https, or http to a private network with allow_private. Empty = no check.",
		},
		{
			Name: "hooks.before_send.secret_file", Reload: true, field: func(c *Config) any { return &h(c).SecretFile },
			Doc: "File with the secrets that sign the requests, like that of a webhook.",
		},
		{
			Name: "hooks.before_send.ca_file", Reload: true, field: func(c *Config) any { return &h(c).CAFile },
			Doc: "Certificates (PEM) to trust for url instead of those of the system.",
		},
		{
			Name: "hooks.before_send.timeout", Default: "3s", Min: 1, Reload: true,
			field: func(c *Config) any { return &h(c).Timeout },
			Doc:   "Maximum time for an answer.",
		},
		{
			Name: "hooks.before_send.on_failure", Default: "closed", OneOf: []string{"open", "closed"}, Reload: true,
			field: func(c *Config) any { return &h(c).OnFailure },
			Doc:   "Without an answer, `open` accepts the message and `closed` refuses it. A room can override this.",
		},
		{
			Name: "hooks.before_send.rooms", Reload: true, field: func(c *Config) any { return &h(c).Rooms },
			Doc: "Rooms whose messages are checked, such as `public.*`. Empty = all. A room can override this.",
		},
		{
			Name: "hooks.before_send.overrides", Default: "admins", OneOf: []string{"owners", "admins"}, Reload: true,
			field: func(c *Config) any { return &h(c).Overrides },
			Doc:   "Who may set `before_send` of a room, which can turn the check off.",
		},
		{
			Name: "hooks.before_send.concurrency", Default: "64", Min: 1, Reload: true, field: func(c *Config) any { return &h(c).Concurrency },
			Doc: "Maximum number of requests of this node at the same time.",
		},
		{
			Name: "hooks.before_send.allow_private", Default: "false", Reload: true, field: func(c *Config) any { return &h(c).AllowPrivate },
			Doc: "Allow url to be on this machine or in a private network.",
		},
	}
}

// webhooks reads the list of webhooks.
func (r *yamlReader) webhooks(n *yaml.Node) {
	r.elements(listForm{key: webhooksKey, element: "webhook", needs: "name, url, secret_file", table: webhookTable}, n, func(c *Config, line int) {
		r.hooks, r.hookLines = append(r.hooks, *c.hook()), append(r.hookLines, line)
	})
}

// RetryTimes returns Retries as durations. Validate must have accepted them.
func (w *Webhook) RetryTimes() (out []time.Duration) {
	for _, s := range w.Retries {
		if d, err := ParseDuration(s); err == nil {
			out = append(out, d)
		}
	}
	return out
}

// Reminds reports whether the webhook lists user.unread. A pattern does not select that event.
func (w *Webhook) Reminds() bool { return slices.Contains(w.Events, "user.unread") }

// HoldUp returns how long an event may delay the later events of its room while the receiver accepts others; 0 =
// until its last retry.
func (w *Webhook) HoldUp() time.Duration {
	if strings.Join(w.Retries, ",") == defaultRetries {
		return defaultHoldUp
	}
	return 0
}

// webhooks checks the webhooks and the before-send hook.
func (v *validator) webhooks() {
	seen := map[string]bool{}
	if len(v.c.Webhooks) > maxWebhooks {
		v.failHook(0, "", "there are %d; a cluster has at most %d", len(v.c.Webhooks), maxWebhooks)
	}
	for i := range v.c.Webhooks {
		w := &v.c.Webhooks[i]
		if !hookName.MatchString(w.Name) {
			v.failHook(i, "name", "%q is not a name of 1 to 64 letters, digits and . _ -", w.Name)
		} else if seen[w.Name] {
			v.failHook(i, "name", "%q is the name of another webhook", w.Name)
		}
		seen[w.Name] = true
		if err := CheckHookURL(w.URL, w.AllowPrivate); err != nil {
			v.failHook(i, "url", "%s", err)
		}
		if w.SecretFile == "" {
			v.failHook(i, "secret_file", "is needed: `echo whsec_$(openssl rand -base64 32)` makes a secret")
		}
		if len(w.Namespaces) == 0 && !v.c.Dev {
			v.failHook(i, "namespaces", `is required, so that no receiver gets another tenant's messages by accident: `+
				`write [chat] for the default namespace, or ["*"] for all`)
		}
		if w.Concurrency > maxConcurrency {
			v.failHook(i, "concurrency", "must not be more than %d", maxConcurrency)
		}
		if w.UnreadAfter > maxUnreadAfter {
			v.failHook(i, "unread_after", "must not be more than 48h")
		}
		if len(w.Retries) > maxRetries {
			v.failHook(i, "retries", "there are more than %d", maxRetries)
		}
		for _, s := range w.Retries {
			if d, err := ParseDuration(s); err != nil || d == 0 {
				v.failHook(i, "retries", "%q is not a duration such as 5s", s)
			}
		}
		for _, l := range []struct {
			key   string
			globs []string
		}{{"events", w.Events}, {"namespaces", w.Namespaces}, {"rooms", w.Rooms}} {
			if g := badGlob(l.globs); g != "" {
				v.failHook(i, l.key, "%q is not a pattern: use the characters of a name, and * as a wildcard", g)
			}
		}
	}
	b := &v.c.Hooks.BeforeSend
	if b.URL == "" {
		return
	}
	if err := CheckHookURL(b.URL, b.AllowPrivate); err != nil {
		v.fail("hooks.before_send.url", "%s", err)
	}
	if b.SecretFile == "" {
		v.fail("hooks.before_send.secret_file", "is needed: `echo whsec_$(openssl rand -base64 32)` makes a secret")
	}
	if g := badGlob(b.Rooms); g != "" {
		v.fail("hooks.before_send.rooms", "%q is not a pattern: use the characters of a name, and * as a wildcard", g)
	}
}

func (v *validator) failHook(i int, key, format string, args ...any) {
	src := v.c.Source(webhooksKey)
	if i < len(v.c.hookLines) {
		src.Line = v.c.hookLines[i]
	}
	name := fmt.Sprintf("%s[%d].%s", webhooksKey, i, key)
	v.errs = append(v.errs, &Error{Source: src, Key: strings.TrimSuffix(name, "."), Msg: fmt.Sprintf(format, args...)})
}

func badGlob(globs []string) string {
	for _, g := range globs {
		if g == "" || strings.ContainsAny(g, `[]?\/`) {
			return g
		}
	}
	return ""
}

// CheckHookURL returns an error for an invalid URL. The error never contains the URL, which may include a password.
// CheckHookURL checks the URL of a hook. private is its allow_private.
func CheckHookURL(raw string, private bool) error {
	u, err := url.Parse(raw)
	switch {
	case raw == "":
		return fmt.Errorf("is needed: the URL of the receiver")
	case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
		return fmt.Errorf("is not https://host/path")
	case u.Scheme == "http" && !private:
		return fmt.Errorf("must be https; http is for this machine and private networks, with allow_private: true")
	}
	return nil
}

// checkWebhookFiles checks that the files of the webhooks are readable.
func (v *validator) checkWebhookFiles() {
	for i := range v.c.Webhooks {
		w := &v.c.Webhooks[i]
		for _, f := range []struct{ key, path string }{{"secret_file", w.SecretFile}, {"ca_file", w.CAFile}} {
			if f.path == "" {
				continue
			}
			if _, err := os.ReadFile(f.path); err != nil {
				v.failHook(i, f.key, "%s: %s", f.path, reason(err))
			}
		}
	}
}
