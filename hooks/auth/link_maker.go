package auth

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// operatorKey begins the Key of a maker who is the operator in a tenant. The Lapses of their account follow, because
// the store looks for a maker's account only in the namespace of the link.
const operatorKey = "operator:"

// LinkMakerOf returns what a password link stores of the admin or service key that makes it. The error is a *Refusal.
func (c *Chain) LinkMakerOf(id Identity) (*command.LinkMaker, error) {
	claim, refusal := c.makerClaim(id)
	if refusal != nil {
		return nil, refusal
	}
	return claim.Maker, nil
}

// RecheckLinkMaker returns the maker of a password link with their current roles. It checks them as if they logged in
// now, so their logouts do not count. The error is a *Refusal.
func (c *Chain) RecheckLinkMaker(ns string, link *storage.PasswordLink) (Identity, error) {
	m := *link.Maker
	if lapses, isOperator := strings.CutPrefix(m.Key, operatorKey); isOperator {
		m.User, m.Key = strings.TrimPrefix(m.User, servicePrefix), ""
		atHome := storage.PasswordLink{Maker: &m}
		atHome.MakerLapses, _ = strconv.ParseUint(lapses, 10, 64) // makerClaim has written it
		home, err := c.RecheckLinkMaker(defaultNamespace, &atHome)
		if err != nil {
			return Identity{}, err
		}
		return c.resumeIn(home, ns)
	}
	u, refusal := c.account(ns, m.User)
	if refusal != nil {
		return Identity{}, refusal
	}
	if (u != nil && u.Lapses > link.MakerLapses) || (m.Method == MethodHook && !c.hasHook()) {
		return Identity{}, errUserGone()
	}
	id, err := c.now(Identity{
		Namespace: ns, User: m.User, Method: m.Method, Service: m.Key != "", TokenID: m.Key, Signer: m.Signer,
		Admin: true, AdminByHook: m.AdminByHook && (c.cfg.Hook != nil || c.cfg.RemoteAdmins),
	})
	if err != nil {
		return Identity{}, err
	}
	return c.Recheck(id)
}

// claimMaker is in a registration token, which like a password link works only while its maker could make it.
const claimMaker = "maker"

type makerClaim struct {
	Maker  *command.LinkMaker `json:"by"`
	Lapses uint64             `json:"lapses,omitempty"`
}

func (c *Chain) makerClaim(by Identity) (makerClaim, *Refusal) {
	if by.Home != nil {
		home, refusal := c.makerClaim(*by.Home)
		home.Maker.User, home.Maker.Key = by.User, operatorKey+strconv.FormatUint(home.Lapses, 10)
		return makerClaim{Maker: home.Maker}, refusal
	}
	claim := makerClaim{Maker: &command.LinkMaker{
		User: by.User, Method: claimsOfLink(by).Method, Signer: by.Signer, AdminByHook: by.AdminByHook,
	}}
	if by.Service {
		claim.Maker.Key = by.TokenID
	}
	u, refusal := c.account(by.Namespace, by.User)
	if u != nil {
		claim.Lapses = u.Lapses
	}
	return claim, refusal
}

// MakerOf returns a link with the maker that a verified registration token names. Only the broker's tokens name one.
func MakerOf(token string) *storage.PasswordLink {
	var claim makerClaim
	t, _ := parseToken(token)
	if _, byBroker := secretName(t.kid); byBroker {
		raw, _ := json.Marshal(t.claims()[claimMaker]) // makerClaim has written it
		_ = json.Unmarshal(raw, &claim)
	}
	return &storage.PasswordLink{Maker: claim.Maker, MakerLapses: claim.Lapses}
}
