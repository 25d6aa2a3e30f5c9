package walk

import (
	"cmp"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// operatorToken returns a token of the cluster's operator in this namespace.
func (s scene) operatorToken() *item {
	s.t.Helper()
	isOwn := func(it *item) bool { return it.user == operator && it.kind == loginToken && it.origin == s.cluster }
	if own := s.usable(isOwn); len(own) > 0 {
		return own[len(own)-1]
	}
	r := s.request("", "POST /auth/login", object{"user": s.ns + "/" + operator, "password": s.operatorPassword})
	if !r.isOK() {
		s.t.Fatalf("%s: the operator cannot log in to %s: %s", s.label, s.ns, r.body)
	}
	return s.keep(item{kind: loginToken, secret: r.result().text("token"), user: operator})
}

func (s scene) logInSomebody() { s.logIn(pick(s, userNames...)) }

func (s scene) logIn(user string) {
	account := s.space().accounts[user]
	if account.password == "" {
		return
	}
	params := object{"user": s.ns + "/" + user, "password": account.password}
	if !s.oneIn(4) {
		params["device"] = pick(s, deviceNames...)
	}
	r := s.request("", "POST /auth/login", params)
	s.note("login %s -> %d", encode(params), r.status)
	if !r.isOK() {
		return
	}
	token := s.keep(item{
		kind: loginToken, secret: r.result().text("token"), holder: account.owner, user: user, device: params.text("device"),
	})
	s.checkAccepted(token)
	if renewal := r.result().text("renewal"); renewal != "" {
		s.derive(token, refreshToken, renewal)
	}
}

func (s scene) renewToken() {
	if it := pick(s, s.usable(ofKind(refreshToken))...); it != nil {
		r := s.request("", "POST /auth/renew", object{"renewal": it.secret})
		s.note("%s renews -> %d", it, r.status)
		if r.isOK() {
			s.derive(it, loginToken, r.result().text("token"))
		}
	}
}

func (s scene) issuerTokenOf(user string) string {
	now := time.Now()
	claims := jwt.MapClaims{"sub": s.ns + "/" + user, "iat": now.Unix(), "exp": now.Unix() + 86400, "jti": s.newMark()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(issuerSecret))
	s.must(err)
	return token
}

func (s scene) logInByIssuer() {
	s.try(s.keep(item{kind: issuerToken, secret: s.issuerTokenOf(external), user: external}))
}

func (s scene) logInAsGuest() {
	if r := s.request("", "POST /auth/guest", nil); r.isOK() {
		s.in(home).keep(item{kind: guestToken, secret: r.result().text("token"), user: r.result().text("user")})
	}
}

// keepVisitor lets a new visitor write, and try to read another conversation.
func keepVisitor(c *call) {
	s, talk := c.in(desk), c.result().text("room")
	visitor := s.keep(item{kind: visitorToken, secret: c.result().text("token"), user: "visitor of " + talk})
	for _, other := range sortedKeys(s.space().rooms) {
		s.readRoom(visitor, other)
	}
	r, mark := s.roomNamed(talk), s.newMark()
	r.members[visitor.user] = true
	s.space().texts[mark] = text{audience: roomReaders, room: talk, roomID: r.id}
	if conn := s.connect(visitor); conn != nil {
		conn.Publish(mqtttest.Message(desk+"/rooms/"+talk+"/send", mark, 1))
	}
}

// endLogins ends tokens of a user, with the items that follow from them.
func (s scene) endLogins(user string, why cause, matches func(*item) bool) {
	s.endItems(why, func(it *item) bool { return it.user == user && it.kind != passwordLink && matches(it) })
	sim.Settle()
}

func (s scene) endEverythingOf(user string, why cause) {
	s.endLogins(user, why, func(*item) bool { return true })
	s.endPasswordLinks(user)
}

// subject returns the user whose logins a call ends.
func (c *call) subject() string { return cmp.Or(c.params.text("user"), c.caller.user) }

func chooseLogout(c *call) {
	switch c.roll(3) {
	case 0:
		c.params["all"] = true
	case 1:
		c.params["device"] = pick(c, deviceNames...)
	}
}

func recordLogout(c *call) {
	switch {
	case c.params["all"] == true:
		c.endEverythingOf(c.subject(), loggedOut)
	case c.params["device"] != nil:
		recordRemovedDevice(c)
	default:
		c.endLogins(c.subject(), loggedOut, func(it *item) bool { return it.login == c.caller.login })
	}
}

func recordRemovedDevice(c *call) {
	c.endLogins(c.subject(), loggedOut, func(it *item) bool { return it.device == c.params["device"] })
}

func recordRemovedDevices(c *call) {
	c.endLogins(c.subject(), loggedOut, func(it *item) bool {
		isCallerWithoutDevice := it.login == c.caller.login && it.device == ""
		return it.device != c.params["except"] && !isCallerWithoutDevice
	})
}
