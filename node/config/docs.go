package config

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"text/tabwriter"
)

// WriteKeys writes all keys with type, default and description, for `madang config --keys` and the help of serve.
func WriteKeys(w io.Writer) error {
	var b strings.Builder
	section := ""
	for _, k := range table {
		if s := k.Section(); s != section {
			section = s
			fmt.Fprintf(&b, "\n%s\n", s)
		}
		fmt.Fprintf(&b, "  %s (%s", k.Name, k.kindOrChoice())
		if k.Default != "" {
			fmt.Fprintf(&b, ", default %s", k.Default)
		}
		if k.Dev != nil {
			fmt.Fprintf(&b, ", with --dev %s", *k.Dev)
		}
		fmt.Fprintf(&b, ")\n      %s\n", k.Doc)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// WriteValues writes every key of c with its value and source. The source of a key in a list is the line of its element.
func WriteValues(w io.Writer, c *Config) error {
	var b strings.Builder
	for _, k := range table {
		fmt.Fprintf(&b, "%s\t%s\t%s\n", k.Name, k.shownValue(c), c.Source(k.Name))
	}
	writeElement := func(list string, i int, keys []*Key, element *Config, source Source) {
		for _, k := range keys {
			fmt.Fprintf(&b, "%s[%d].%s\t%s\t%s\n", list, i, k.Name, k.shownValue(element), source)
		}
	}
	for i, hook := range c.Webhooks {
		source := c.Source(webhooksKey)
		source.Line = c.hookLines[i]
		writeElement(webhooksKey, i, webhookTable, &Config{Webhooks: []Webhook{hook}}, source)
	}
	for i, p := range c.Push.Providers {
		element := new(Config)
		*element.provider() = p
		writeElement(providersKey, i, providerTable, element, c.Source(fmt.Sprintf("%s[%d].name", providersKey, i)))
	}
	for i, d := range c.Support {
		writeElement(supportKey, i, deskTable, &Config{Support: []Desk{d}}, cmp.Or(c.Source(DeskKey(i, "namespace")), Source{Layer: DevDefault}))
	}
	tw := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if _, err := io.WriteString(tw, b.String()); err != nil {
		return err
	}
	return tw.Flush()
}

// publicPaths lists the keys whose URL has a path that is never a secret.
var publicPaths = []string{
	"acme.directory_url", "auth.jwt.jwks_url", "auth.oidc.redirect_url", "backup.url", "files.s3.url",
}

// shownValue is Value without the parts of a URL that may be secret: user, password, query and usually the path.
func (k *Key) shownValue(c *Config) string {
	value := k.Value(c)
	isDirectory := k.Name == "backup.url" && !c.Backup.IsBucket()
	if value == "" || !strings.HasSuffix(k.Name, "url") || isDirectory {
		return value
	}
	u, err := url.Parse(value)
	switch {
	case err != nil || u.Host == "":
		return "..."
	case slices.Contains(publicPaths, k.Name):
		return u.Scheme + "://" + u.Host + u.Path
	}
	return u.Scheme + "://" + u.Host + "/..."
}

func (k *Key) kindOrChoice() string {
	if len(k.OneOf) > 0 {
		return strings.Join(k.OneOf, "|")
	}
	return k.Kind()
}
