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

// claimMaker is in a registration token for an existing account. Like a password link, that token can set a password.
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

// readMaker gives a link the maker that a verified token names, if any. It returns false for a malformed claim.
func (t *token) readMaker(link *storage.PasswordLink) bool {
	var claim makerClaim
	raw, err := json.Marshal(t.claims()[claimMaker])
	if err != nil || json.Unmarshal(raw, &claim) != nil {
		return false
	}
	link.Maker, link.MakerLapses = claim.Maker, claim.Lapses
	return true
}
