package storage

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// A push token names one installation of an app, so it belongs to the device of the namespace that set it last. From
// level 3 on, an index finds the user who has a token.

// usersIndexedAtOnce limits the users whose push tokens of level 2 one command adds to the index.
const usersIndexedAtOnce = 256

// pushIndexedKey has the key of the next push record to index, without its prefix. It is empty when all are indexed.
var pushIndexedKey = []byte{prefixPushOwner}

func pushOwnerKey(ns string, p *Push) []byte {
	sum := sha256.Sum256([]byte(p.Provider + "\x00" + p.address()))
	return append(key(prefixPushOwner, ns), sum[:16]...)
}

func (p *Push) isSame(o *Push) bool { return p.Provider == o.Provider && p.address() == o.address() }

// address returns the part of a token that names the installation. For a Web Push subscription this is its endpoint,
// whatever its link and the order of its keys. Browsers and devices.push write the JSON without spaces.
func (p *Push) address() string {
	if p.Provider == "webpush" {
		if _, rest, ok := strings.Cut(p.Token, `"endpoint":"`); ok {
			endpoint, _, _ := strings.Cut(rest, `"`)
			return endpoint
		}
	}
	return p.Token
}

// find returns the newest entry of a token, or nil.
func (r *pushRecord) find(p *Push) (found *Push) {
	for _, d := range r.Devices {
		for i := range d.Tokens {
			if is := &d.Tokens[i]; is.isSame(p) && (found == nil || is.At >= found.At) {
				found = is
			}
		}
	}
	return found
}

// pushOwner returns the user who has a token according to the index, "" for none.
func (t *tx) pushOwner(ns string, p *Push) string {
	if b := t.get(pushOwnerKey(ns, p)); b != nil {
		return string(b[1:])
	}
	return ""
}

func (t *tx) setPushOwner(k UserKey, p *Push) {
	t.set(pushOwnerKey(k.NS, p), append([]byte{recordVersion}, k.User...))
}

// takePush removes a token from the user who has it, on all devices.
func (t *tx) takePush(ns string, p *Push) {
	if owner := t.pushOwner(ns, p); owner != "" {
		t.deletePushesIf(UserKey{NS: ns, User: owner}, func(_ string, old *Push) bool { return old.isSame(p) })
	}
}

// releasePushes removes a user's tokens from the index, except those in next.
func (t *tx) releasePushes(k UserKey, next *pushRecord) {
	for _, d := range t.readPushRecord(k.NS, k.User).Devices {
		for i := range d.Tokens {
			if p := &d.Tokens[i]; next.find(p) == nil && t.pushOwner(k.NS, p) == k.User {
				t.del(pushOwnerKey(k.NS, p))
			}
		}
	}
}

// indexOldPushes adds the next users' tokens to the index, until it has all tokens that were set at level 2. Of equal
// tokens the newest stays.
func (t *tx) indexOldPushes() {
	var from string
	if b := t.get(pushIndexedKey); b != nil {
		if from = string(b[1:]); from == "" {
			return
		}
	}
	keys, next := t.namesFrom([]byte{prefixPush}, from, usersIndexedAtOnce+1), []byte{recordVersion}
	if len(keys) > usersIndexedAtOnce {
		keys, next = keys[:usersIndexedAtOnce], append(next, keys[usersIndexedAtOnce]...)
	}
	t.set(pushIndexedKey, next)
	for _, recordKey := range keys {
		names := splitKey(append([]byte{prefixPush}, recordKey...), 1)
		if names == nil {
			t.fail(fmt.Errorf("%w: push tokens %q", ErrEntry, recordKey))
			return
		}
		k := UserKey{NS: names[0], User: names[1]}
		rec := t.readPushRecord(k.NS, k.User)
		var outdated []PushOf
		for _, d := range rec.Devices {
			for i := range d.Tokens {
				if p := &d.Tokens[i]; rec.find(p) != p || !t.claimOldPush(k, p) {
					outdated = append(outdated, PushOf{Device: d.Device, Tokens: []Push{*p}})
				}
			}
		}
		t.deletePushesIf(k, func(device string, p *Push) bool {
			return slices.ContainsFunc(outdated, func(o PushOf) bool { return o.Device == device && o.Tokens[0].isSame(p) })
		})
	}
}

// claimOldPush makes a user the owner of a token. It returns false if another user has set the token later.
func (t *tx) claimOldPush(k UserKey, p *Push) bool {
	if owner := t.pushOwner(k.NS, p); owner != "" && owner != k.User {
		other := t.readPushRecord(k.NS, owner)
		if theirs := other.find(p); theirs != nil && theirs.At >= p.At {
			return false
		}
		t.takePush(k.NS, p)
	}
	t.setPushOwner(k, p)
	return true
}

// pushOwner checks that the user whom the index names has push tokens.
func (c *verifier) pushOwner(k, b []byte) error {
	if r := readRecord(b, recordVersion); r.Bad {
		return r.Fault(ErrEntry)
	}
	if bytes.Equal(k, pushIndexedKey) {
		return nil
	}
	names, err := splitNames(k, 1)
	if err != nil {
		return err
	}
	return c.mustExist(pushKey(names[0], string(b[1:])))
}
