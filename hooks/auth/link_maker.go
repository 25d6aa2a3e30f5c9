package auth

import (
	"encoding/json"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// LinkMakerOf returns what a password link stores of the admin or service key that makes it.
func LinkMakerOf(id Identity) *command.LinkMaker {
	m := &command.LinkMaker{User: id.User, Method: claimsOfLink(id).Method, Signer: id.Signer, AdminByHook: id.AdminByHook}
	if id.Service {
		m.Key = id.TokenID
	}
	return m
}

// RecheckLinkMaker returns the maker of a password link with their current roles. It checks them as if they logged in
// now, so their logouts do not count. The error is a *Refusal.
func (c *Chain) RecheckLinkMaker(ns string, link *storage.PasswordLink) (Identity, error) {
	m := link.Maker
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
	claim := makerClaim{Maker: LinkMakerOf(by)}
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
