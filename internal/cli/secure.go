package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/madang-chat/madang/internal/cli/shell"
)

// checkServer returns an error if --server is not a URL, or if --cafile is used without https. The flag would then have
// no effect, and the password or token would be sent in clear text.
func (c *apiClient) checkServer() error {
	base, err := url.Parse(c.server)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return shell.Usagef("--server %q is not an http or https URL", c.server)
	}
	if c.caFile != "" && base.Scheme != "https" {
		base.Scheme = "https"
		return shell.Usagef("--cafile asks for TLS, but --server is %s: write --server %s, or leave --cafile out", c.server, base)
	}
	return nil
}

// keepTLS refuses a redirect from https to http, which would send the token in clear text.
func keepTLS(next *http.Request, before []*http.Request) error {
	if next.URL.Scheme != "https" && before[len(before)-1].URL.Scheme == "https" {
		return fmt.Errorf("the server redirects from https to %s://%s, which is not encrypted", next.URL.Scheme, next.URL.Host)
	}
	if len(before) >= 10 { // as net/http does
		return errors.New("stopped after 10 redirects")
	}
	return nil
}
