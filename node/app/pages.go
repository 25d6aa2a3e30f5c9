package app

import (
	"strings"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/web"
)

// pagesURL returns the address under which people reach the pages, without a slash at its end. It never comes from a
// request, since links carry secrets.
func (a *App) pagesURL() string {
	scheme := "http"
	if a.cfg.Listeners.Web.TLS() {
		scheme = "https"
	}
	url := a.reachedBy("web", a.cfg.Listeners.Advertise.Web, scheme, "")
	if rest, ok := strings.CutPrefix(url, "ws"); ok {
		url = "http" + rest
	}
	return strings.TrimSuffix(strings.TrimSuffix(url, "/"), api.MQTTPath)
}

// loginPage returns the page on which the users of a namespace log in.
func (a *App) loginPage(ns string) string {
	if deskNames(a.cfg).Has(ns) {
		return a.pagesURL() + "/support/inbox/"
	}
	return a.pagesURL() + web.ChatPath
}
