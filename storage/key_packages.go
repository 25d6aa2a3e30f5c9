package storage

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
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
	if c.Replaces {
		rec.Unused = nil
	}
	if c.Replaces || c.LastResort != "" {
		rec.LastResort = c.LastResort
	}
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
	if c.Login != nil { // the packages of a stolen login must end with it
		keys.Devices[i].Login = c.Login
		t.setDeviceKeys(user, keys)
	}
	rec.Upload = max(t.index, rec.Upload+1) // a moved namespace comes from another log
	t.set(keyPackagesKey(c.Device), encodeRecord(rec))
	return command.Result{}.WithUpload(rec.Upload)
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
