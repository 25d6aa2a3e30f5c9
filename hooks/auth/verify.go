package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// verify checks only the signature of a token. byBroker is true if the token has the broker's key id.
//
// The key id in the header selects the broker's own key or those of auth.jwt, and a key within a key set. It is only
// compared, and never used as a path, URL or query.
func (c *Chain) verify(ctx context.Context, s string) (t token, byBroker bool, refusal *Refusal) {
	t, refusal = parseToken(s)
	if refusal != nil {
		return t, false, refusal
	}
	if name, ok := secretName(t.kid); ok {
		refusal = c.broker.verify(&t, name)
		if refusal != nil {
			return t, true, cmp.Or(c.refuseNamespaceOf(&t), c.doubtSecret(name), refusal)
		}
		refusal = c.awaitSource(ctx, &t)
		return t, true, refusal
	}
	loaded := c.files.Load()
	for i := range loaded.keys[t.alg] {
		if t.verifiedBy(loaded.keys[t.alg][i : i+1]) {
			t.signer, t.isByFile = loaded.signers[t.alg][i], true
			return t, false, nil
		}
	}
	refusal = c.verifyByKeySet(ctx, &t)
	return t, false, refusal
}

// verifyByKeySet checks the signature of a token that no key of a file verifies, and sets its signer.
func (c *Chain) verifyByKeySet(ctx context.Context, t *token) *Refusal {
	if c.jwks == nil || t.alg == "HS256" {
		if len(c.files.Load().keys[t.alg]) == 0 {
			return unauthenticated("no key for the token's algorithm is configured here (auth.jwt)")
		}
		if t.alg == "HS256" {
			return unauthenticated("the token's signature is wrong; sign it with the secret of auth.jwt.hmac_secret_file")
		}
		return errBadSignature()
	}
	set, isFresh := c.jwks.keys.Load(), false
	isVerified, hasKey := set.check(t)
	if !hasKey {
		callAround(ctx, func() { set, isFresh = c.jwks.awaitFresh(ctx, t, set) })
		isVerified, hasKey = set.check(t)
	}
	switch {
	case isVerified:
		return nil
	case set == nil:
		return &Refusal{
			Code: CodeNoQuorum, Title: "the keys for verifying tokens are not available yet, try again",
			RetryAfter: jwksRetry,
		}
	case !hasKey && !isFresh:
		return &Refusal{
			Code: CodeNoQuorum, RetryAfter: jwksRetry, isKeyUnknown: true,
			Title: "the token's key may be new, and this node has not fetched the issuer's keys again yet; try again",
		}
	case !hasKey && t.kid != "":
		return unauthenticated("the token's key id is not in the key set").
			withHint("auth.jwt.jwks_url has no %s key with the id %q; check that it belongs to the token's issuer", t.alg, t.kid)
	}
	return errBadSignature()
}

func errBadSignature() *Refusal { return unauthenticated("the token's signature is wrong") }

// identify returns the identity in the claims of a token whose signature is verified.
func (c *Chain) identify(t token, byBroker bool) (Identity, error) {
	payload := t.claims()
	if payload == nil {
		return Identity{}, unauthenticated("the token's claims are not a JSON object")
	}
	if payload.text("use") == useRegister {
		return Identity{}, unauthenticated("the token is for registering (POST /users), not for logging in")
	}
	if byBroker && payload.text("use") == useRenewal {
		return Identity{}, unauthenticated("this is a renewal secret; exchange it for a token with POST /auth/renew")
	}
	var id Identity
	var refusal *Refusal
	if byBroker {
		id, refusal = c.identifyOwn(payload)
		id.Source = t.source()
	} else {
		id, refusal = c.identifyExternal(&t)
	}
	if refusal != nil {
		return Identity{}, refusal
	}
	id.TokenSecret = t.secret
	if !id.Guest {
		id.TokenID, id.Signer, id.IsByKeyFile = tokenID(t.signed), t.signer, t.isByFile
	}
	return c.begin(id)
}

// tokenID returns an id for a token, derived from its signed part.
func tokenID(signed string) string {
	sum := sha256.Sum256([]byte(signed))
	return base64.RawURLEncoding.EncodeToString(sum[:16])
}

// identifyOwn returns the identity of a token that the broker issued.
func (c *Chain) identifyOwn(p claims) (Identity, *Refusal) {
	if p.text("iss") != brokerIssuer || !p.hasAudience(brokerIssuer) {
		return Identity{}, unauthenticated("the token was not issued for this broker")
	}
	namespace, user, _ := strings.Cut(p.text("sub"), "/")
	if !ValidNamespace(namespace) {
		return Identity{}, unauthenticated("the token's subject (claim sub) is not a valid user name")
	}
	id := Identity{Namespace: namespace, User: user, Name: displayName(p.text("name"))}
	var expires time.Time
	expires, refusal := p.checkTimes(clock.Now(), true)
	if refusal != nil {
		return Identity{}, refusal
	}
	id.Expires = expires
	switch use := p.text("use"); {
	case use == useGuest && validGuest(user):
		if !c.mayHaveGuests() {
			return Identity{}, unauthenticated("guests are not admitted here (auth.guest is off)")
		}
		id.Guest, id.Method = true, MethodGuestToken
		return id, nil
	case use == useVisitor && ValidUser(user):
		return c.identifyVisitor(id, p)
	case use == useLogin && ValidUser(user):
		id.Method, id.TokenDevice = MethodLogin, p.text("dev")
		id.LoginID, id.Password = p.text("sid"), p.text("pw")
		id.Logouts, _ = p.count("lo")
		switch via := p.text("via"); {
		case via == MethodOIDC:
			return c.checkSSO(id)
		case via == MethodHook && c.hasHook():
			id.Method, id.AdminByHook = MethodHook, p["adm"] == true && (c.cfg.Hook != nil || c.cfg.RemoteAdmins)
			issued, _ := p.seconds("iat")
			id.Claims = newClaims(id.Name, "", issued, expires)
		case via == MethodHook, via == MethodTrust && !c.cfg.Trust:
			return Identity{}, c.markRevoked(errUserGone(), id)
		default:
			if refusal := c.refusePassword(id); refusal != nil {
				return Identity{}, c.markRevoked(refusal, id)
			}
		}
		return c.withRoles(id), nil
	}
	return Identity{}, unauthenticated("the token is of a kind that is not known here")
}
