package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

// chooseServer takes the server from --server, MADANG_SERVER or the default. It returns an error if that is not a URL, or
// if --cafile is used without https. The flag would then have no effect, and the password or token would be sent in
// clear text.
func (c *apiClient) chooseServer(cmd *cobra.Command) error {
	source := "--server"
	if server := os.Getenv("MADANG_SERVER"); server != "" && !cmd.Flags().Changed("server") {
		c.server, source = server, "MADANG_SERVER"
	}
	base, err := url.Parse(c.server)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return shell.Usagef("%s %q is not an http or https URL", source, c.server)
	}
	if c.caFile != "" && base.Scheme != "https" {
		base.Scheme = "https"
		return shell.Usagef("--cafile asks for TLS, but %s is %s: write --server %s, or leave --cafile out", source, c.server, base)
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
