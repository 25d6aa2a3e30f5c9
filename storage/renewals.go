package storage

import (
	"crypto/subtle"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// A renewal secret gives a device new tokens without the user's password. The log has only a hash of it. All secrets of
// a user are one record, because users have few devices and a login reads all of them.

// MaxRenewals is the number of devices of a user with a renewal secret. A new one replaces the one used longest ago.
const MaxRenewals = 64

// Renewal is the renewal secret of a device.
type Renewal struct {
	Device string `cbor:"1,keyasint"` // client id
	Sum    []byte `cbor:"2,keyasint"` // hash of the secret
	Used   int64  `cbor:"3,keyasint"` // log time (ms) of the login or the last use
	Until  int64  `cbor:"4,keyasint"` // log time (ms) at which it expires if it is not used

	// Since level 3.
	Login      *command.Login `cbor:"5,keyasint,omitempty"`
	Generation uint64         `cbor:"6,keyasint,omitempty"` // the newest that was issued
	Previous   uint64         `cbor:"7,keyasint,omitempty"` // the generation that was used last
	Rotated    int64          `cbor:"8,keyasint,omitempty"` // log time (ms) at which Generation was issued

	// Since level 4.
	Signer uint16 `cbor:"9,keyasint,omitempty"` // the highest Signer of a use

	// Since level 5; see command.Renew.
	Proof         []byte `cbor:"10,keyasint,omitempty"` // hash of the proof of Generation
	PreviousProof []byte `cbor:"11,keyasint,omitempty"` // hash of the proof of Previous
	Salt          string `cbor:"12,keyasint,omitempty"` // of Generation, until that is used
}

// isForged reports whether a retired token secret has signed a generation that it cannot have issued. With an outdated
// renewal secret, its holder could otherwise make the newest generation.
func (r *Renewal) isForged(c *command.Renew) bool {
	var proof []byte
	switch c.Generation {
	case r.Generation:
		proof = r.Proof
	case r.Previous:
		proof = r.PreviousProof
	}
	lacksProof := len(proof) > 0 && subtle.ConstantTimeCompare(proof, c.Proof) == 0
	return c.IsRetired && (c.Signer < r.Signer || c.Generation > r.Generation || lacksProof)
}

// rotationGrace is how long, in ms, a repeated rotation returns the same generation. Two tabs of a browser that renew
// one login at the same time then both get it.
const rotationGrace = 60_000

// use records the use of a generation, and issues the next one if that is due. It returns false for an outdated
// generation: the secret then has two holders.
func (r *Renewal) use(c *command.Renew, now int64) bool {
	switch {
	case c.Generation >= r.Generation: // above it after the restore of a backup
		r.Generation, r.Previous = c.Generation, c.Generation
		r.Proof, r.PreviousProof, r.Salt = c.Proof, c.Proof, ""
		if c.Rotate {
			r.rotate(c, now)
		}
	case c.Generation != r.Previous:
		return false
	case now-r.Rotated > rotationGrace: // the answer was lost, or its receiver is another holder
		r.rotate(c, now)
	}
	return true
}

func (r *Renewal) rotate(c *command.Renew, now int64) {
	r.Generation, r.Rotated = r.Generation+1, now
	r.Proof, r.Salt = c.NextProof, c.Salt
}

// renewalRecord has the secrets of a user. The one used longest ago is the first.
type renewalRecord struct {
	Secrets []Renewal `cbor:"1,keyasint"`
}

func renewalKey(k UserKey) []byte { return appendName(key(prefixRenewal, k.NS), k.User) }

func (t *tx) renewals(k UserKey) (rec renewalRecord) {
	t.getRecord(renewalKey(k), &rec)
	return rec
}

func (t *tx) setRenewals(k UserKey, rec renewalRecord) {
	if len(rec.Secrets) == 0 {
		t.del(renewalKey(k))
		return
	}
	t.set(renewalKey(k), encodeRecord(rec))
}

func (t *tx) renew(c *command.Renew) command.Result {
	k := UserKey{NS: c.Device.NS, User: c.Device.User}
	rec := t.renewals(k)
	i := slices.IndexFunc(rec.Secrets, func(r Renewal) bool { return r.Device == c.Device.Client })
	if !c.New && (i < 0 || rec.Secrets[i].Until <= t.now || subtle.ConstantTimeCompare(rec.Secrets[i].Sum, c.Sum) == 0 ||
		rec.Secrets[i].isForged(c)) {
		return command.Result{Outcome: command.NotFound, Detail: "the device has no such renewal secret"}
	}
	if r := t.checkLogin(k.NS, k.User, c.Login); r.Outcome != command.Done {
		return r
	}
	next := Renewal{Device: c.Device.Client, Sum: c.Sum, Login: c.Login, Generation: c.Generation, Proof: c.Proof}
	if !c.New {
		if next = rec.Secrets[i]; !next.use(c, t.now) {
			t.logout(&command.Logout{Key: k, Device: next.Device, Keep: c.Keep})
			return command.Result{Present: true}
		}
	}
	rec.Secrets = slices.DeleteFunc(rec.Secrets, func(r Renewal) bool {
		return r.Device == c.Device.Client || t.hasSurelyPassed(r.Until)
	})
	next.Signer = max(next.Signer, c.Signer)
	next.Used, next.Until = t.now, t.now+min(max(c.TTL, 0), maxTTL)
	rec.Secrets = append(rec.Secrets, next)
	if n := len(rec.Secrets); n > MaxRenewals {
		rec.Secrets = rec.Secrets[n-MaxRenewals:]
	}
	t.setRenewals(k, rec)
	var logouts uint64
	if u := t.user(k); u != nil {
		logouts = u.Logouts
	}
	return command.Result{TS: next.Until}.WithRenewal(next.Generation, logouts).WithSalt(next.Salt)
}

// deleteRenewal removes the secret of a device and reports whether there was one.
func (t *tx) deleteRenewal(id SessionID) bool {
	k := UserKey{NS: id.NS, User: id.User}
	rec := t.renewals(k)
	i := slices.IndexFunc(rec.Secrets, func(r Renewal) bool { return r.Device == id.Client })
	if i >= 0 {
		rec.Secrets = slices.Delete(rec.Secrets, i, i+1)
		t.setRenewals(k, rec)
	}
	return i >= 0
}

// deleteRenewals removes the secrets of all devices of a user.
func (t *tx) deleteRenewals(k UserKey) {
	if t.get(renewalKey(k)) != nil {
		t.del(renewalKey(k))
	}
}

// Renewals returns the renewal secrets of a user, expired ones included.
func (s *Store) Renewals(ns, user string) ([]Renewal, error) {
	var rec renewalRecord
	_, err := s.getRecord(renewalKey(UserKey{NS: ns, User: user}), &rec)
	return rec.Secrets, err
}

// renewals checks that each device has one secret.
func (c *verifier) renewals(_, b []byte) error {
	var rec renewalRecord
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	seen := map[string]bool{}
	for _, r := range rec.Secrets {
		if seen[r.Device] {
			return fmt.Errorf("%w: device %q has two renewal secrets", ErrEntry, r.Device)
		}
		seen[r.Device] = true
	}
	if n := len(rec.Secrets); n == 0 || n > MaxRenewals {
		return fmt.Errorf("%w: %d renewal secrets", ErrEntry, n)
	}
	return nil
}
