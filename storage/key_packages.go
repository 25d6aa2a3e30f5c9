package storage

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Limits of the key packages of one device. Each claim writes them all again.
const (
	MaxKeyPackages     = 100
	MaxKeyPackageBytes = 64 << 10
	claimsKept         = 2 * MaxKeyPackages
)

// KeyPackages are the one-time keys of a device. They end when its published keys change or end.
type KeyPackages struct {
	Unused     []string `cbor:"1,keyasint,omitempty"` // oldest first
	LastResort string   `cbor:"2,keyasint,omitempty"`
	Upload     uint64   `cbor:"3,keyasint"`           // rises with each upload; 0 = none
	Claimed    []uint64 `cbor:"4,keyasint,omitempty"` // hashes of the last claimed packages, which a repeated upload must skip

	// Since level 5, each package also ends with the login that has uploaded it, or at its expiry.
	Uploads         []keyUpload    `cbor:"5,keyasint,omitempty"`
	LastResortLogin *command.Login `cbor:"6,keyasint,omitempty"`
	LastResortUntil int64          `cbor:"7,keyasint,omitempty"`
}

// keyUpload has the packages that one upload has added.
type keyUpload struct {
	Login  *command.Login `cbor:"1,keyasint,omitempty"`
	Hashes []uint64       `cbor:"2,keyasint"`
	Until  int64          `cbor:"3,keyasint,omitempty"` // log time (ms); 0 = for ever
}

func keyPackagesKey(id SessionID) []byte {
	return append(key(prefixKeyPackages, id.NS, id.User), id.Client...)
}

func hashKeyPackage(p string) uint64 {
	sum := sha256.Sum256([]byte(p))
	return binary.BigEndian.Uint64(sum[:])
}

func (t *tx) addKeyPackages(c *command.AddKeyPackages) command.Result {
	user := c.Actor()
	if r := t.checkLogin(user.NS, user.User, c.Login); r.Outcome != command.Done {
		return r
	}
	keys := t.deviceKeys(user)
	i, has := keys.find(c.Device.Client)
	if !has {
		return refused("the device has no published keys; call keys.set first")
	}
	var rec KeyPackages
	t.getRecord(keyPackagesKey(c.Device), &rec)
	rec.DropExpired(t.now)
	if c.Replaces {
		rec.Unused = nil
	}
	if c.Replaces || c.LastResort != "" {
		rec.LastResort = c.LastResort
	}
	before := len(rec.Unused)
	for _, p := range c.Packages {
		if !slices.Contains(rec.Unused, p) && !slices.Contains(rec.Claimed, hashKeyPackage(p)) {
			rec.Unused = append(rec.Unused, p)
		}
	}
	if rec.isTooLarge() {
		return command.Result{
			Outcome: command.Limit,
			Detail:  fmt.Sprintf("a device stores at most %d key packages, together %d bytes; upload fewer", MaxKeyPackages, MaxKeyPackageBytes),
		}
	}
	if t.has(since.KeyPackageExpiry) {
		rec.noteUpload(c, before)
	} else if c.Login != nil { // the packages of a stolen login must end with it
		keys.Devices[i].Login = c.Login
		t.setDeviceKeys(user, keys)
	}
	t.replaceKeyPackages(c.Device, &rec)
	return command.Result{}.WithUpload(rec.Upload)
}

// noteUpload records login and expiry of the packages from an index on. It forgets the packages that are gone.
func (p *KeyPackages) noteUpload(c *command.AddKeyPackages, from int) {
	hashes := make([]uint64, len(p.Unused))
	for i, one := range p.Unused {
		hashes[i] = hashKeyPackage(one)
	}
	isGone := func(hash uint64) bool { return !slices.Contains(hashes[:from], hash) }
	for i := range p.Uploads {
		p.Uploads[i].Hashes = slices.DeleteFunc(p.Uploads[i].Hashes, isGone)
	}
	if c.Login != nil || c.ExpiresAt != 0 {
		p.Uploads = append(p.Uploads, keyUpload{Login: c.Login, Hashes: hashes[from:], Until: c.ExpiresAt})
	}
	p.Uploads = slices.DeleteFunc(p.Uploads, func(u keyUpload) bool { return len(u.Hashes) == 0 })
	if c.LastResort != "" {
		p.LastResortLogin, p.LastResortUntil = c.Login, c.ExpiresAt
	}
}

// endKeyPackages removes the packages of a device whose login ends. That can be the login of another device.
func (t *tx) endKeyPackages(id SessionID, ends func(device string, by *command.Login) bool) {
	hasEnded := func(by *command.Login, _ int64) bool {
		return by != nil && (ends(id.Client, by) || (by.Client != "" && ends(by.Client, by)))
	}
	var rec KeyPackages
	t.getRecord(keyPackagesKey(id), &rec)
	if rec.drop(hasEnded) {
		t.replaceKeyPackages(id, &rec)
	}
}

// replaceKeyPackages stores a list that a claim must read again.
func (t *tx) replaceKeyPackages(id SessionID, rec *KeyPackages) {
	rec.Upload = max(t.index, rec.Upload+1) // a moved namespace comes from another log
	t.set(keyPackagesKey(id), encodeRecord(*rec))
}

// DropExpired removes the packages that have expired at a log time, and reports whether there were any.
func (p *KeyPackages) DropExpired(now int64) bool {
	return p.drop(func(_ *command.Login, until int64) bool { return until != 0 && until <= now })
}

// drop removes the packages of the uploads that have ended, and reports whether there were any.
func (p *KeyPackages) drop(hasEnded func(by *command.Login, until int64) bool) bool {
	var kept []keyUpload
	var ended []uint64
	for _, u := range p.Uploads {
		if hasEnded(u.Login, u.Until) {
			ended = append(ended, u.Hashes...)
		} else {
			kept = append(kept, u)
		}
	}
	if hasEnded(p.LastResortLogin, p.LastResortUntil) {
		p.LastResort, p.LastResortLogin, p.LastResortUntil = "", nil, 0
	} else if ended == nil {
		return false
	}
	p.Uploads = kept
	p.Unused = slices.DeleteFunc(p.Unused, func(one string) bool { return slices.Contains(ended, hashKeyPackage(one)) })
	return true
}

func (p *KeyPackages) isTooLarge() bool {
	size := 0
	for _, one := range p.Unused {
		size += len(one)
	}
	return len(p.Unused) > MaxKeyPackages || size > MaxKeyPackageBytes
}

func (t *tx) claimKeyPackage(c *command.ClaimKeyPackage) command.Result {
	var rec KeyPackages
	t.getRecord(keyPackagesKey(c.Device), &rec)
	if rec.DropExpired(t.now) {
		t.replaceKeyPackages(c.Device, &rec)
	}
	result := command.Result{}.WithUpload(rec.Upload).WithUnused(len(rec.Unused))
	if rec.Upload == c.Upload && len(rec.Unused) > 0 {
		rec.Claimed = append(rec.Claimed[max(0, len(rec.Claimed)+1-claimsKept):], hashKeyPackage(rec.Unused[0]))
		rec.Unused = rec.Unused[1:]
		t.set(keyPackagesKey(c.Device), encodeRecord(rec))
	}
	return result
}

// KeyPackages returns the one-time keys of a device.
func (s *Store) KeyPackages(id SessionID) (rec KeyPackages, err error) {
	err = s.snapshot(func(r pebble.Reader) error { return viewRecord(r, keyPackagesKey(id), &rec) })
	return rec, err
}

// keyPackages checks the limits, and that the user has published keys.
func (c *verifier) keyPackages(k, b []byte) error {
	var rec KeyPackages
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	names, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	if rec.isTooLarge() {
		return fmt.Errorf("%w: too many key packages", ErrEntry)
	}
	return c.mustExist(deviceKeysKey(UserKey{NS: names[0], User: names[1]}))
}
