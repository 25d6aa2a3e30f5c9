package auth

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

// Lifetimes of the tokens of visitors.
const (
	VisitorTTL    = 30 * 24 * time.Hour // of an anonymous visitor; a renewal begins it again, except for a mail's link
	identifiedTTL = 12 * time.Hour      // of a visitor whom the site has identified; only the site can extend it

	maxCustomerTTL = time.Hour // of the token with which a site identifies its customer
)

// NewVisitor returns an anonymous visitor of a desk, with a random id of 80 bits.
func NewVisitor(ns string) Identity {
	user := access.VisitorPrefix + strings.TrimPrefix(newGuestName(), guestPrefix)
	return Identity{Namespace: ns, User: user, Visitor: true, Method: MethodVisitor}
}

// VisitorToken returns a token for a new visitor, or the next token of a visitor who has one. All tokens that follow from
// the first name the same device, so that a logout ends them together. The error is a *Refusal.
func (c *Chain) VisitorToken(id Identity) (token string, expires time.Time, err error) {
	ttl := VisitorTTL
	if id.Method == MethodIdentified {
		ttl = identifiedTTL
	}
	if !id.Expires.IsZero() && (id.Method == MethodIdentified || access.IsMailedLogin(id)) {
		ttl = clock.Until(id.Expires) + time.Second/2 // issue rounds down
	}
	if id.TokenID == "" {
		if id, err = c.now(id); err != nil {
			return "", time.Time{}, err
		}
	}
	id.TokenDevice = cmp.Or(id.TokenDevice, newID())
	return c.broker.issue(id, useVisitor, id.Method, ttl)
}

// identifyVisitor completes the identity of a token that VisitorToken has issued.
func (c *Chain) identifyVisitor(id Identity, p claims) (Identity, *Refusal) {
	if !c.cfg.Desks.ReservesUser(id.Namespace, id.User) {
		return Identity{}, unauthenticated("the visitor's support desk does not exist on this node")
	}
	id.Visitor, id.Method, id.TokenDevice, id.Customer = true, p.text("via"), p.text("dev"), p.text("cus")
	id.Logouts, _ = p.count("lo")
	return id, nil
}

// refuseVisitorName refuses every other kind of login under the name of a visitor. It would be a member of the conversation.
func (c *Chain) refuseVisitorName(id *Identity) *Refusal {
	if !id.Visitor && c.cfg.Desks.ReservesUser(id.Namespace, id.User) {
		return unauthenticated("names that begin with visitor. belong to the support desk of this namespace")
	}
	return nil
}

// ReadCustomerSecrets reads the secrets for VerifyCustomer, one a line. A file has two while a site replaces its secret.
func ReadCustomerSecrets(path string) (secrets [][]byte, err error) {
	content, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	for line := range bytes.SplitSeq(bytes.TrimSpace(content), []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 && len(secrets) > 0 {
			continue
		}
		if err := checkSecret(line); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		secrets = append(secrets, line)
	}
	return secrets, nil
}

// VerifyCustomer returns the claims sub and name of a token with which a site identifies a customer to its desk. The error is a
// *Refusal.
func VerifyCustomer(secrets [][]byte, s string) (sub, name string, err error) {
	t, refusal := parseToken(s)
	if refusal != nil {
		return "", "", refusal
	}
	if t.alg != "HS256" || !slices.ContainsFunc(secrets, func(secret []byte) bool { return t.verifiedBy([]any{secret}) }) {
		return "", "", unauthenticated("the identity must be signed with HS256 and a line of the desk's identity_secret_file")
	}
	p, now := t.claims(), clock.Now()
	expires, refusal := p.checkTimes(now, false)
	switch {
	case refusal != nil:
		return "", "", refusal
	case expires.After(now.Add(maxCustomerTTL + leeway)):
		return "", "", unauthenticated("the identity must expire within an hour (claim exp); sign a new one for each page")
	case p.text("sub") == "":
		return "", "", unauthenticated("the identity must have the customer's id as a string (claim sub)")
	}
	return p.text("sub"), displayName(p.text("name")), nil
}
