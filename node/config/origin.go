package config

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"golang.org/x/net/publicsuffix"
)

// wildcardHost matches the host of an origin that allows all subdomains. No top-level domain ends like an IP address.
var wildcardHost = regexp.MustCompile(`^\*\.((?:[a-z0-9_-]+\.)*[a-z][a-z0-9-]*)(:\d+)?$`)

// CheckOrigin checks an element of listeners.web.origins.
func CheckOrigin(o string) error {
	if o == "*" || o == "localhost" {
		return nil
	}
	u, err := url.Parse(o)
	if err != nil || u.Scheme == "" || u.Host == "" || u.Scheme+"://"+u.Host != o {
		return fmt.Errorf("%q is not an origin such as https://chat.example.com, nor localhost, nor *", o)
	}
	if !strings.Contains(o, "*") {
		return nil
	}
	match := wildcardHost.FindStringSubmatch(strings.ToLower(u.Host))
	if match == nil {
		return fmt.Errorf("%q is not a pattern such as https://*.example.com, where * replaces only the subdomain", o)
	}
	// The list also has rules such as *.compute.amazonaws.com, which only a subdomain matches.
	if suffix, _ := publicsuffix.PublicSuffix("x." + match[1]); len(suffix) >= len(match[1]) {
		return fmt.Errorf("%q allows the sites of strangers, because %s is a public suffix; name your own domain",
			o, match[1])
	}
	return nil
}
