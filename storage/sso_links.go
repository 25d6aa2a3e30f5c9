package storage

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// LinkedSubject leads from a person at an OpenID provider to the account whose password link they have redeemed. It
// outlives the account, so that a deleted person stays refused until they redeem another link.
type LinkedSubject struct {
	User string `cbor:"1,keyasint,omitempty"` // "" = the account was deleted
}

// linkedSubjectKey keys the hash with the namespace, so that the records of two namespaces cannot be matched.
func linkedSubjectKey(ns, issuer, subject string) []byte {
	mac := hmac.New(sha256.New, []byte(ns))
	mac.Write([]byte(issuer + "\x00" + subject))
	return mac.Sum(key(prefixLinkedSubject, ns))
}

// isLinked reports whether a password link has bound a user to the person in a, which may be nil.
func (t *tx) isLinked(k UserKey, a *SSOAccount) bool {
	if a == nil {
		return false
	}
	linked := findRecord[LinkedSubject](t, linkedSubjectKey(k.NS, a.Issuer, a.Subject))
	return linked != nil && linked.User == k.User
}

// checkSSOAccount refuses a login to an account that is not the person's, or that their password link cannot give them.
func (t *tx) checkSSOAccount(c *command.SSOLogin, rec *userRecord) command.Result {
	linked := findRecord[LinkedSubject](t, linkedSubjectKey(c.Key.NS, c.Issuer, c.Subject))
	if c.Link != nil {
		return t.checkSSOLink(c, rec, cmp.Or(linked, &LinkedSubject{}).User)
	}
	isOfOther := rec.SSO != nil && (rec.SSO.Subject != c.Subject || (linked == nil && t.isLinked(c.Key, rec.SSO)))
	switch {
	case linked != nil && linked.User != c.Key.User: // the proposing node was behind
		return command.Result{Outcome: command.Outdated, Detail: "the person's account has changed"}
	case rec.Hash != "" || rec.Link != nil || isOfOther:
		return refused("the user %s belongs to another account", c.Key.User)
	}
	return command.Result{}
}

// checkSSOLink refuses a link that is no longer valid. It also refuses a person who has an account, because anybody
// who can create a link could otherwise move that person into an account of their choice.
func (t *tx) checkSSOLink(c *command.SSOLogin, rec *userRecord, linkedUser string) command.Result {
	if !rec.Link.Matches(c.Link) || t.hasLinkEnded(c.Key.NS, rec.Link) {
		return command.Result{Outcome: command.NotFound, Detail: "this link was used or revoked; ask an admin for a new one"}
	}
	own := UserKey{NS: c.Key.NS, User: cmp.Or(linkedUser, c.Unlinked)}
	if other := t.user(own); own != c.Key && other != nil && other.Deleted == "" {
		return refused("you already have the account %s; log in to it, or ask an admin to delete it and open the link again",
			own.User)
	}
	return command.Result{}
}

// linkSubject makes an account reachable only by the person in rec.SSO. The caller stores rec.
func (t *tx) linkSubject(k UserKey, rec *userRecord) {
	rec.Hash, rec.Link = "", nil
	t.set(linkedSubjectKey(k.NS, rec.SSO.Issuer, rec.SSO.Subject), encodeRecord(&LinkedSubject{User: k.User}))
}

// unlinkSubject removes the name of a deleted user, so that the person never gets a later account with that name.
func (t *tx) unlinkSubject(x *deleteTarget) {
	if a := x.was.SSO; t.isLinked(x.user, a) {
		t.set(linkedSubjectKey(x.user.NS, a.Issuer, a.Subject), encodeRecord(&LinkedSubject{}))
	}
}

// LinkedSubject returns nil for a person who has never redeemed a password link in the namespace.
func (s *Store) LinkedSubject(ns, issuer, subject string) (*LinkedSubject, error) {
	linked := new(LinkedSubject)
	if found, err := s.getRecord(linkedSubjectKey(ns, issuer, subject), linked); !found || err != nil {
		return nil, err
	}
	return linked, nil
}

// linkedSubject checks that the record leads to an account of its person.
func (c *verifier) linkedSubject(k, b []byte) error {
	var linked LinkedSubject
	if err := decodeRecord(b, &linked); err != nil || linked.User == "" {
		return err
	}
	ns, _, _ := bytes.Cut(k[1:], []byte{separator})
	id := UserKey{NS: string(ns), User: linked.User}
	stored, err := kv.Get(c.db, userKey(id))
	if err != nil {
		return err
	}
	u, err := decodeUser(id, stored)
	if err != nil || u.SSO == nil || !bytes.Equal(k, linkedSubjectKey(id.NS, u.SSO.Issuer, u.SSO.Subject)) {
		return fmt.Errorf("%w: the user %q is not linked to this subject", ErrEntry, id.User)
	}
	return nil
}
