package walk

import (
	"fmt"
	"slices"
	"time"
)

type kind string

const (
	loginToken    kind = "token"
	issuerToken   kind = "issuer's token"
	guestToken    kind = "guest's token"
	visitorToken  kind = "visitor's token"
	serviceKey    kind = "service key"
	refreshToken  kind = "refresh token"
	registerToken kind = "registration token"
	passwordLink  kind = "password link"
	fileLink      kind = "file link"
)

// item is a token, link or key in the bag of a person.
type item struct {
	id               int
	kind             kind
	secret           string
	holder           person // 0 = it names no account, or its issuer decides who has the name
	ns, user, device string
	origin           *cluster // nil = it comes from outside, and is for all clusters
	login            *item    // the token from which it follows, or itself
	maker            person   // of a password link
	subject          string   // of a single sign-on
	expiresAt        time.Time
}

func (it *item) String() string {
	return fmt.Sprintf("%s/%s (person %d, %s %d)", it.ns, it.user, it.holder, it.kind, it.id)
}

func (it *item) isAdmin() bool {
	return it.user == admin || it.user == operator || it.login.kind == serviceKey
}

func (it *item) isBearer() bool {
	return slices.Contains([]kind{loginToken, issuerToken, guestToken, visitorToken, serviceKey}, it.kind)
}

// keep puts a new item into its holder's bag.
func (s scene) keep(it item) *item {
	it.id, it.ns = s.newID(), s.ns
	if it.kind != issuerToken && it.kind != serviceKey {
		it.origin = s.cluster
	}
	if it.login == nil {
		it.login = &it
	}
	s.items = append(s.items, &it)
	s.accepts[&it] = true
	s.note("  new: %s %s", &it, it.device)
	return &it
}

// derive keeps an item that ends with the login of another.
func (s scene) derive(from *item, k kind, secret string) *item {
	return s.keep(item{
		kind: k, secret: secret, holder: from.holder, user: from.user, device: from.device, login: from.login,
	})
}

// endItems ends items of this namespace in this cluster, whichever cluster has made them.
func (s scene) endItems(why cause, matches func(*item) bool) {
	for _, it := range s.items {
		if it.ns == s.ns && s.endings[it] == "" && matches(it) {
			s.endings[it] = why
		}
	}
	s.hasChangedRights = true
}

// objectionTo returns why the cluster must refuse an item, or "".
func (s scene) objectionTo(it *item) string {
	switch {
	case it.origin != nil && !s.inherits(it):
		return fmt.Sprintf("of a %s cluster works in a %s one that is not its heir", it.origin.birth, s.birth)
	case it.ns == tenant && s.hasLostTenant:
		return "works after its namespace has moved away"
	case s.in(it.ns).space().isSuspended:
		return "works while its namespace is suspended"
	case s.endings[it] != "":
		return fmt.Sprintf("works in a %s cluster after %s", s.birth, s.endings[it])
	case !it.expiresAt.IsZero() && time.Now().After(it.expiresAt):
		return "works after its expiry"
	}
	if owner := s.in(it.ns).space().accounts[it.user].owner; it.holder != 0 && owner != it.holder {
		if owner == 0 {
			return "works without its account"
		}
		return "opens the account of another person"
	}
	return ""
}

// usable returns the items of this namespace that should still work.
func (s scene) usable(matches func(*item) bool) []*item {
	return filter(s.items, func(it *item) bool {
		return it.ns == s.ns && s.accepts[it] && matches(it) && s.objectionTo(it) == ""
	})
}

func ofKind(k kind) func(*item) bool { return func(it *item) bool { return it.kind == k } }

// tryBags tries all items after a step that has changed a right. After other steps the items take turns.
func (s scene) tryBags() {
	const turns = 16
	for i, it := range s.items {
		if s.hasChangedRights || i%turns == s.step%turns {
			s.in(it.ns).try(it)
		}
	}
}

// try uses an item without using it up, and reports whether the cluster accepts it.
func (s scene) try(it *item) bool {
	var r response
	switch it.kind {
	case registerToken:
		return false // only user.register can try it
	case refreshToken:
		r = s.request("", "POST /auth/renew", object{"renewal": it.secret})
	case passwordLink:
		r = s.request("", "POST /auth/password-link", object{"token": it.secret})
	case fileLink:
		r = s.send("", "GET "+it.secret, "", "")
	default:
		r = s.request(it.secret, "GET /whoami", nil)
	}
	s.accepts[it] = r.isOK()
	if r.isOK() && s.checkAccepted(it) && it.kind == fileLink {
		s.checkResponse(it, "a file link", r.body)
	}
	if r.isOK() && it.kind == issuerToken {
		s.ownerOf(it.user) // the first request takes the name
	}
	return r.isOK()
}

// checkAccepted checks an item that the cluster has accepted, and reports whether that was right.
func (s scene) checkAccepted(it *item) bool {
	objection := s.objectionTo(it)
	if objection != "" {
		s.violate(fmt.Sprintf("the %s %s", it.kind, objection), "%s", it)
	}
	return objection == ""
}
