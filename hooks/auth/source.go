package auth

import (
	"cmp"

	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/storage"
)

// A name outlives the account or the namespace that it meant. So each token, renewal secret, link and open connection
// names their creations, and checkSource compares them with the present ones. The key of a token names its cluster.

// Source names the namespace and the account from which an identity has its rights.
type Source = identity.Source

// Claims with the source of a token. An absent claim is 0.
const (
	claimNamespaceCreation = "nsc"
	claimAccountCreation   = "acc"
)

func (c claims) setSource(s Source) {
	if s.Namespace != 0 {
		c[claimNamespaceCreation] = s.Namespace
	}
	if s.Account != 0 {
		c[claimAccountCreation] = s.Account
	}
}

// source returns the source that a token of the broker names.
func (t *token) source() (s Source) {
	if t.kid == brokerKeyID {
		return Source{IsOldForm: true}
	}
	s.Namespace, _ = t.claims().count(claimNamespaceCreation)
	s.Account, _ = t.claims().count(claimAccountCreation)
	return s
}

// namespaceCreation returns the creation that the broker's own tokens name.
func (c *Chain) namespaceCreation(ns string) storage.Creation {
	if c.cfg.Placement == nil {
		return 0
	}
	p := c.cfg.Placement(ns)
	return p.TokenCreation()
}

// accountCreation returns the creation of an account, or 0 for none. An account from below level 5 has only its time.
func accountCreation(u *storage.User) uint64 {
	if u == nil {
		return 0
	}
	return cmp.Or(uint64(u.Creation), uint64(u.Created))
}

// currentSource returns the source for an identity that is valid now. u may be nil. An account without a password is
// only a profile: the users file, a hook or an issuer decides who has its name.
func (c *Chain) currentSource(id *Identity, u *storage.User) Source {
	s := Source{Namespace: uint64(c.namespaceCreation(id.Namespace))}
	if u != nil && u.Hash != "" && id.Method != MethodJWT {
		s.Account = accountCreation(u)
	}
	return s
}

// checkSource returns why an identity has ended, or nil if it is still valid. u is the user's record, nil = none.
func (c *Chain) checkSource(id *Identity, u *storage.User) *Refusal {
	if id.Service { // the configuration is the source of a service key
		return nil
	}
	if refusal := c.checkNamespaceCreation(id); refusal != nil {
		return refusal
	}
	if u != nil {
		if refusal := checkEnded(*id, u); refusal != nil {
			return refusal
		}
	}
	if !c.fitsAccount(id, u) {
		return unauthenticated("this login belongs to another account that had the same name; log in again")
	}
	return nil
}

// checkNamespaceCreation refuses an identity of another namespace with the same name. The token of an issuer has only
// the second of its issue; in case of doubt it counts as older than the deletion.
func (c *Chain) checkNamespaceCreation(id *Identity) *Refusal {
	var p storage.Placement
	if c.cfg.Placement != nil {
		p = c.cfg.Placement(id.Namespace)
	}
	creation, byIssuer := p.TokenCreation(), id.Method == MethodJWT
	if byIssuer {
		creation = p.Creation
	}
	isNewer := id.Issued.Unix() > p.CreatedAt()/1000 && !endedByUncorrectedTime(id, p.Creation.Time())
	switch {
	case byIssuer && (creation == 0 || isNewer):
		return nil
	case !byIssuer && id.Source.Namespace == uint64(creation):
		return nil
	case byIssuer && id.Issued.IsZero():
		return unauthenticated("the token has no iat (when it was issued), so it counts as older than the deletion " +
			"of its namespace; issue tokens with iat")
	}
	refusal := unauthenticated("this login belongs to another namespace that had the same name; log in again")
	refusal.IsRevoked = id.Source.Namespace < uint64(creation) // else a restore has undone the deletion
	return refusal
}

// namesAccount reports whether a source names this account. u may be nil. The old form stands for each account from
// below level 5, since the node that issued it had seen no later one.
func namesAccount(s Source, u *storage.User) bool {
	if s.IsOldForm {
		return u == nil || u.Creation == 0
	}
	return s.Account == accountCreation(u)
}

// fitsAccount reports whether an identity means the present account of its name. u may be nil.
func (c *Chain) fitsAccount(id *Identity, u *storage.User) bool {
	switch {
	case namesAccount(id.Source, u):
		return true
	case id.Source.Account != 0:
		return false
	case u == nil || u.Hash == "":
		return true
	case c.cfg.Trust && !id.Source.IsOldForm: // the login needed no account
		return true
	case id.Method == MethodJWT || id.Method == methodLink || id.Method == MethodService:
		return true // these act for a name, whoever has its password
	}
	return u.Spared != nil && u.Spared.ID == LoginOf(*id).ID // this login has set the first password
}
