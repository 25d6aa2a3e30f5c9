package walk

import (
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/sim"
)

const (
	providerSubject = "f81d4fae-7dec-11d0-a765-00a0c91e6bf6"
	refreshInterval = 4 * time.Second
)

func (w *world) startProvider() {
	w.outside.provider = oidctest.Start(w.t)
	w.outside.provider.Behave(oidctest.Behaviour{NoRotation: true}) // a restored cluster may run beside its original
}

// providerConfig returns the section auth.oidc.
func (w *world) providerConfig() object {
	config := object{"refresh_interval": refreshInterval.String()}
	for _, setting := range w.outside.provider.Settings() {
		if rest, isOwn := strings.CutPrefix(setting, "auth.oidc."); isOwn {
			key, value, _ := strings.Cut(rest, "=")
			config[key] = value
		}
	}
	return config
}

func (s scene) logInByProvider() {
	s.ns = home
	if !s.isServed() {
		return
	}
	s.outside.provider.SetUser(providerSubject, oidctest.Claims{"name": "Sam"})
	attempt := s.request("", "POST /auth/oidc/start", object{"page": oidctest.Site + "/chat/"}).result()
	if s.birth == copied { // The provider would send the user to the original.
		if url := attempt.text("url"); url != "" {
			s.t.Errorf("a copy begins a single sign-on at %s", url)
		}
		return
	}
	params := object{
		"code":     s.outside.provider.Authorize(s.t, attempt.text("url"), providerSubject).Get("code"),
		"verifier": attempt.text("verifier"), "device": pick(s, deviceNames...),
	}
	r := s.request("", "POST /auth/oidc/finish", params)
	s.note("single sign-on of %s -> %d", params["device"], r.status)
	if !r.isOK() {
		return
	}
	user := r.result().text("user")
	token := s.keep(item{
		kind: loginToken, secret: r.result().text("token"), holder: s.ownerOf(user), user: user,
		device: params.text("device"),
	})
	s.derive(token, refreshToken, r.result().text("renewal"))
}

// removeAtProvider disables the user at the provider. Each cluster notices that, except a copy, which must not use the
// refresh tokens of its original.
func (s scene) removeAtProvider() {
	s.note("the provider removes its user")
	isSignedOn := func(it *item) bool { return strings.HasPrefix(it.user, "id=") && it.kind != passwordLink }
	working := map[*cluster][]*item{}
	for _, c := range s.clusters {
		working[c] = filter(scene{s.world, c, home}.workingLogins(), isSignedOn)
	}
	s.outside.provider.SetUser(providerSubject, nil)
	sim.Sleep(s.t, 2*refreshInterval)
	for _, c := range s.clusters {
		if each := (scene{s.world, c, home}); c.birth == copied {
			each.expectLogins(working[c])
		} else {
			each.endItems(loggedOut, isSignedOn)
		}
	}
}
