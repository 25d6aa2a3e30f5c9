package config

import (
	"fmt"
	"net/url"
	"strings"
)

// CheckOrigin checks an element of listeners.web.origins.
func CheckOrigin(o string) error {
	if o == "*" || o == "localhost" {
		return nil
	}
	u, err := url.Parse(o)
	if err != nil || u.Scheme == "" || u.Host == "" || strings.Contains(u.Host, "*") || u.Scheme+"://"+u.Host != o {
		return fmt.Errorf("%q is not an origin such as https://chat.example.com, nor localhost, nor *", o)
	}
	return nil
}
