package auth

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// useRenewal is the use of a renewal secret. A device gets it after a login with a password, and exchanges it for new
// tokens.
//
// The secret is a JWT of the broker, so a node can refuse invented ones without asking the log. It has no expiry: the
// log decides how long it is valid.
//
// From level 3 on, a secret names its login (claim sid) and its generation (claim gen). Its generations differ only in
// that number, so every node can repeat the answer to a rotation.
//
// From level 5 on, they also differ in a proof (claim prf). The first is random, and each later one is the hash of its
// predecessor and a random salt. So an outdated secret and a leaked token secret together do not give the newest one.
const useRenewal = "renewal"

// Renewal is a renewal secret and its place in the log.
type Renewal struct {
	Secret string
	Device storage.SessionID
	Sum    []byte        // hash that the log stores
	TTL    time.Duration // validity after a use

	// The following are zero for a secret of level 2.
	Login      command.Login
	Generation uint64
	SecretOf   func(generation uint64, salt string) (string, error)
	Signer     uint16 // number of the token secret that has signed it, from 0 on; only for a use
	IsRetired  bool   // that token secret is retired

	// command.Renew explains the following.
	Proof, NextProof []byte
	Salt             string
}

// nextProof returns the proof of the next generation.
func nextProof(proof, salt string) string {
	sum := sha256.Sum256([]byte(proof + " " + salt))
	return base64.RawURLEncoding.EncodeToString(sum[:proofSize])
}

const proofSize = 16 // bytes

// hashProof returns what the log stores of a proof, and nil for a secret without one.
func hashProof(proof string) []byte {
	if proof == "" {
		return nil
	}
	sum := sha256.Sum256([]byte(proof))
	return sum[:proofSize]
}

// Renewed is the answer of the log to the use of a renewal secret.
type Renewed struct {
	Valid   bool
	Logouts uint64 // number of the user's logouts at that moment
}

// LoginRenewable is LoginOn. It also returns a renewal secret for the device, which is valid once its hash is stored.
// A login by the hook gets no secret, since that would outlive the account.
func (c *Chain) LoginRenewable(
	ctx context.Context, user, password, device string, addr netip.Addr,
) (token string, expires time.Time, r Renewal, err error) {
	token, expires, id, err := c.LoginOn(ctx, user, password, device, addr)
	if err != nil {
		return "", time.Time{}, Renewal{}, err
	}
	if id.Method == MethodHook {
		return token, expires, Renewal{}, nil
	}
	key, refusal := c.broker.current(id.Namespace)
	if refusal != nil {
		return "", time.Time{}, Renewal{}, refusal
	}
	payload := claims{"use": useRenewal, "sub": id.Login(), "dev": device, "jti": newID()}
	payload["sid"], payload["pw"], payload["trust"] = id.LoginID, id.Password, c.cfg.Trust
	payload["lo"], payload["prf"] = id.Logouts, newID()
	r = c.rotatingRenewal(id, key, payload, 1)
	r.Secret, err = r.SecretOf(1, "")
	return token, expires, r, err
}

// rotatingRenewal returns the place of a secret of level 3 in the log, without the secret. The stored hash does not
// cover the password, so that the login that changes the password keeps its secret.
func (c *Chain) rotatingRenewal(id Identity, key signingKey, payload claims, generation uint64) Renewal {
	r := c.renewal(id, payload.text("jti"), nil)
	r.Secret, r.Login, r.Generation = "", LoginOf(id), generation
	r.Login.Token = "" // the secret outlives the token
	proof := payload.text("prf")
	r.Salt = newID()
	r.Proof, r.NextProof = hashProof(proof), hashProof(nextProof(proof, r.Salt))
	r.SecretOf = func(generation uint64, salt string) (string, error) {
		next := maps.Clone(payload)
		next["gen"] = generation
		if salt != "" {
			next["prf"] = nextProof(proof, salt)
		}
		return key.signToken(next, id.Source)
	}
	return r
}

// renewal returns the place of a secret in the log. The stored hash covers that of the password, so that a new password
// ends the secret, also one in the users file. Under Trust, users have no password.
func (c *Chain) renewal(id Identity, secret string, password *passwordHash) Renewal {
	sum := sha256.New()
	sum.Write([]byte(secret))
	if password != nil {
		sum.Write(password.salt)
		sum.Write(password.sum)
	}
	return Renewal{
		Secret: secret, Device: storage.SessionID{NS: id.Namespace, User: id.User, Client: id.TokenDevice},
		Sum: sum.Sum(nil), TTL: c.cfg.RenewalTTL,
	}
}

// restoreRetry is how long a client waits before it offers a refresh token of another cluster again.
const restoreRetry = 10 * time.Second

// Renew exchanges a renewal secret for a token of its device. use records the use in the log, which decides whether the
// secret is still valid. Failures slow down further attempts, like those with a wrong password. The error is a
// *Refusal, or that of use.
func (c *Chain) Renew(
	ctx context.Context, secret string, addr netip.Addr, use func(Renewal) (Renewed, error),
) (token string, expires time.Time, err error) {
	id, refusal := c.ownerOfRenewal(secret)
	if refusal == nil {
		refusal = c.refuseNamespace(id.Namespace)
	}
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	key := newBackOffKey(useRenewal+" "+id.Login(), addr) // does not slow down logins with the password
	if err := c.paused(key); err != nil {
		return "", time.Time{}, err
	}
	t, byBroker, refusal := c.verify(ctx, secret)
	switch {
	case refusal != nil && refusal.Code != CodeUnauthenticated:
		return "", time.Time{}, refusal
	case refusal != nil && byBroker && c.cfg.MayAwaitRestore != nil && c.cfg.MayAwaitRestore():
		return "", time.Time{}, &Refusal{
			Code: CodeNoQuorum, RetryAfter: restoreRetry,
			Title: "this cluster does not know the refresh token, but it may be waiting for a restore of its backup; " +
				"keep the token and try again",
		}
	case refusal != nil || !byBroker:
		return "", time.Time{}, c.renewalFailed(key)
	}
	payload, signed := t.claims(), id
	signed.LoginID, signed.Password = payload.text("sid"), payload.text("pw")
	signed.Logouts, _ = payload.count("lo")
	hasEnded := func() *Refusal { return c.markRevoked(c.renewalFailed(key), signed) }
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil {
		return "", time.Time{}, refusal
	}
	id.Source, signed.Source = c.currentSource(&id, u), t.source()
	if refusal := c.checkNamespaceCreation(&signed); refusal != nil {
		return "", time.Time{}, refusal
	}
	if !c.fitsAccount(&signed, u) { // the log decides whether a logout has ended the secret
		return "", time.Time{}, hasEnded()
	}
	if payload.text("via") == MethodOIDC {
		signed.Source = id.Source
		return c.renewSSO(signed, t, use)
	}
	var hash *passwordHash
	if !c.cfg.Trust {
		known := false
		if hash, known, refusal = c.hashOf(id); refusal != nil {
			return "", time.Time{}, refusal
		}
		if !known {
			return "", time.Time{}, hasEnded()
		}
		if refusal := c.refusePassword(id); refusal != nil {
			return "", time.Time{}, refusal
		}
	}
	r := c.renewal(id, secret, hash)
	if !c.cfg.Trust {
		id.Password = c.filePassword(id.Login())
	}
	if id.LoginID = payload.text("sid"); id.LoginID != "" {
		if payload.text("pw") != id.Password || payload["trust"] != c.cfg.Trust {
			return "", time.Time{}, hasEnded()
		}
		generation, _ := payload.count("gen")
		signer, refusal := c.broker.current(id.Namespace)
		if refusal != nil {
			return "", time.Time{}, refusal
		}
		r = c.rotatingRenewal(id, signer, payload, generation)
		r.Signer, r.IsRetired = t.secret-1, c.broker.isRetired(t.secret)
	}
	got, err := use(r)
	if err != nil {
		return "", time.Time{}, err
	}
	if !got.Valid {
		return "", time.Time{}, hasEnded()
	}
	c.back.succeeded(key)
	id.Logouts = got.Logouts
	return c.broker.issue(id, useLogin, id.Method, c.cfg.LoginTTL)
}

// ownerOfRenewal returns the user and device that a renewal secret names. The signature is not verified yet.
func (c *Chain) ownerOfRenewal(secret string) (Identity, *Refusal) {
	t, refusal := parseToken(secret)
	p := t.claims()
	namespace, user, err := SplitLogin(p.text("sub"), c.cfg.DefaultNamespace)
	if refusal != nil || err != nil || p.text("use") != useRenewal || !topic.ValidClientID(p.text("dev")) {
		return Identity{}, unauthenticated("this is not a renewal secret; log in with a password and a device (POST /auth/login) to get one")
	}
	id := Identity{Namespace: namespace, User: user, Method: MethodPassword, TokenDevice: p.text("dev")}
	if c.cfg.Trust {
		id.Method = MethodTrust
	}
	return id, nil
}

// renewalFailed counts a failure and returns the refusal, which is the same for invented and for ended secrets.
func (c *Chain) renewalFailed(key backOffKey) *Refusal {
	if pause, first := c.back.failed(key); first {
		c.log.Warn("many invalid renewal secrets; slowing them down", "user", key.login, "addr", key.addr, "pause", pause)
	}
	return unauthenticated("the renewal secret is not valid any more: it was not used for too long, was replaced, or ended with a logout or a new password; log in with the password")
}
