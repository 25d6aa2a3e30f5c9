package walk

import (
	"cmp"
	"fmt"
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

// logInByProvider signs on the provider's own user, or a person who has linked an account.
func (s scene) logInByProvider() {
	first := &item{subject: providerSubject}
	if len(s.linkedLogins) > 0 && s.oneIn(2) {
		first = pick(s, s.linkedLogins...)
	}
	s.ns = home
	if result := s.signOn(first.subject, ""); result != nil {
		s.keepSignOn(result, first)
	}
}

// redeemLinkAtProvider lets the holder of a password link, new or old, bind its account to a person at the provider.
func (s scene) redeemLinkAtProvider() {
	s.ns = home
	if s.isServed() && s.oneIn(2) {
		s.generate("password.link")
	}
	link := cmp.Or(pick(s, s.usable(ofKind(passwordLink))...), pick(s, filter(s.items, ofKind(passwordLink))...))
	if link == nil {
		return
	}
	first := &item{subject: fmt.Sprint("person-", s.newID()), user: link.user, holder: link.holder}
	result := s.signOn(first.subject, link.secret)
	if result == nil {
		return
	}
	s.checkAccepted(link)
	if link.ns != home || result.text("user") != link.user {
		s.violate("a password link signs on to another account", "%s gives %s", link, result.text("user"))
	}
	s.endings[link] = used
	s.endEverythingOf(link.user, loggedOut)
	old := object{"user": link.user, "password": s.space().accounts[link.user].password}
	if s.request("", "POST /auth/login", old).isOK() {
		s.violate("a password works after its account was linked", "%s", link)
	}
	s.changeAccount(link.user, func(a *account) { a.password = "" })
	s.linkedLogins = append(s.linkedLogins, s.keepSignOn(result, first))
}

// signOn returns the result of a single sign-on with its device, or nil after a refusal. link may be "".
func (s scene) signOn(subject, link string) object {
	if !s.isServed() {
		return nil
	}
	s.outside.provider.SetUser(subject, oidctest.Claims{"name": "Sam"})
	attempt := s.request("", "POST /auth/oidc/start", object{"page": oidctest.Site + "/chat/"}).result()
	if s.birth == copied { // The provider would send the user to the original.
		if url := attempt.text("url"); url != "" {
			s.t.Errorf("a copy begins a single sign-on at %s", url)
		}
		return nil
	}
	params := object{
		"code":     s.outside.provider.Authorize(s.t, attempt.text("url"), subject).Get("code"),
		"verifier": attempt.text("verifier"), "device": pick(s, deviceNames...), "link": link,
	}
	r := s.request("", "POST /auth/oidc/finish", params)
	s.note("single sign-on of %s on %s, link %.10q -> %d %.100s", subject, params["device"], link, r.status, r.body)
	if link != "" {
		s.counts.add("a single sign-on with a password link", r)
	}
	if !r.isOK() {
		return nil
	}
	result := r.result()
	result["device"] = params["device"]
	return result
}

// keepSignOn keeps the tokens of a single sign-on. An account with one of the shared names must be the linked one.
func (s scene) keepSignOn(result object, first *item) *item {
	user, holder := result.text("user"), first.holder
	if strings.HasPrefix(user, "id=") { // The provider's own user, or one whose link a restore has undone.
		holder = s.ownerOf(user)
	}
	token := s.keep(item{
		kind: loginToken, secret: result.text("token"), holder: holder, user: user,
		device: result.text("device"), subject: first.subject,
	})
	s.checkAccepted(token)
	s.derive(token, refreshToken, result.text("renewal"))
	return token
}

// removeAtProvider disables the user at the provider. Each cluster notices that, except a copy, which must not use the
// refresh tokens of its original.
func (s scene) removeAtProvider() {
	s.note("the provider removes its user")
	isSignedOn := func(it *item) bool { return it.login.subject == providerSubject }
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
