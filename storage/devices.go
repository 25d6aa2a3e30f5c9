package storage

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The push tokens of all devices of a user are one record, because it is read as a whole and users have few devices.

// Limits of the push tokens of a user.
const (
	// PushDevices is the number of devices per user. A new one replaces the one set longest ago, devices without a
	// stored session first.
	PushDevices = 32
	// PushPerDevice is the number of tokens per device, each of another provider. A new one replaces the one set
	// longest ago.
	PushPerDevice = 4
)

// Push is a token of a push service for a device.
type Push struct {
	Provider string `cbor:"1,keyasint"`
	Token    string `cbor:"2,keyasint"`
	At       int64  `cbor:"3,keyasint"` // log time (ms) when it was set; written by Apply

	Login *command.Login `cbor:"4,keyasint,omitempty"` // since level 3: the login that set it
	Used  int64          `cbor:"5,keyasint,omitempty"` // since level 8: log time (ms) of a later login of its device
}

// PushOf has the tokens of one device.
type PushOf struct {
	Device string `cbor:"1,keyasint"` // client id
	Tokens []Push `cbor:"2,keyasint"` // in the order in which they were set
}

// pushRecord has the devices of a user, in the order in which they were set.
type pushRecord struct {
	Devices []PushOf `cbor:"1,keyasint"`
}

func pushKey(ns, user string) []byte { return appendName(key(prefixPush, ns), user) }

func (t *tx) readPushRecord(ns, user string) (rec pushRecord) {
	t.getRecord(pushKey(ns, user), &rec)
	return rec
}

func (t *tx) setPushes(ns, user string, rec pushRecord) {
	t.newPushes = append(t.newPushes, UserKey{NS: ns, User: user})
	if t.has(since.PushOwners) {
		t.releasePushes(UserKey{NS: ns, User: user}, &rec)
	}
	if len(rec.Devices) == 0 {
		t.del(pushKey(ns, user))
		return
	}
	t.s.addPushUser(pushKey(ns, user))
	t.set(pushKey(ns, user), encodeRecord(rec))
}

func (t *tx) setPush(c *command.SetPush) command.Result {
	if t.has(since.DeletedUsers) && t.deleted(c.Session.NS, c.Session.User) {
		return t.checkAccount(c.Session.NS, c.Session.User)
	}
	if r := t.checkLogin(c.Session.NS, c.Session.User, c.Login); r.Outcome != command.Done {
		return r
	}
	k := UserKey{NS: c.Session.NS, User: c.Session.User}
	push := Push{Provider: c.Provider, Token: c.Token, At: t.now, Login: c.Login}
	if t.has(since.PushOwners) && c.Token != "" {
		t.indexOldPushes()
		t.takePush(k.NS, &push)
		t.deletePushesIf(k, func(_ string, p *Push) bool { return p.isSame(&push) }) // the index may still lack the user
	}
	rec := t.readPushRecord(c.Session.NS, c.Session.User)
	of := PushOf{Device: c.Session.Client}
	if i := indexPush(rec, c.Session.Client); i >= 0 {
		of = rec.Devices[i]
		rec.Devices = slices.Delete(rec.Devices, i, i+1)
	}
	of.Tokens = slices.DeleteFunc(of.Tokens, func(p Push) bool { return p.Provider == c.Provider })
	if c.Token != "" {
		of.Tokens = append(of.Tokens, push)
	}
	if n := len(of.Tokens); n > PushPerDevice {
		of.Tokens = of.Tokens[n-PushPerDevice:]
	}
	if len(of.Tokens) > 0 {
		rec.Devices = append(rec.Devices, of)
	}
	if len(rec.Devices) > PushDevices {
		oldest := slices.IndexFunc(rec.Devices, func(o PushOf) bool {
			return t.session(SessionID{NS: c.Session.NS, User: c.Session.User, Client: o.Device}) == nil
		})
		oldest = max(oldest, 0)
		rec.Devices = slices.Delete(rec.Devices, oldest, oldest+1)
	}
	t.setPushes(c.Session.NS, c.Session.User, rec)
	if t.has(since.PushOwners) && rec.find(&push) != nil {
		t.setPushOwner(k, &push)
	}
	return command.Result{TS: t.now}
}

func (t *tx) dropPush(c *command.DropPush) command.Result {
	dead := Push{Provider: c.Provider, Token: c.Token}
	t.deletePushesIf(c.Key, func(_ string, p *Push) bool { return p.At == c.At && p.isSame(&dead) })
	return command.Result{}
}

// usePushes records that a device with push tokens has logged in.
func (t *tx) usePushes(u *command.SeenUser) {
	if u.Device == "" {
		return
	}
	rec := t.readPushRecord(u.Key.NS, u.Key.User)
	i := indexPush(rec, u.Device)
	if i < 0 {
		return
	}
	for j := range rec.Devices[i].Tokens {
		p := &rec.Devices[i].Tokens[j]
		p.Used = t.now
		if p.Login != nil && p.Login.Signer != "" && u.Signer != "" {
			p.Login.Signer = u.Signer
		}
	}
	t.setPushes(u.Key.NS, u.Key.User, rec)
}

// PushUsesKnownSince returns the log time (ms) from which the store has recorded the uses of push tokens. It returns 0
// below level 8.
func (s *Store) PushUsesKnownSince() (at int64, err error) {
	_, err = s.getRecord([]byte(keyLevel8Time), &at)
	return at, err
}

func indexPush(rec pushRecord, device string) int {
	return slices.IndexFunc(rec.Devices, func(o PushOf) bool { return o.Device == device })
}

// deletePushTokens removes the tokens of a device and reports whether there were any.
func (t *tx) deletePushTokens(id SessionID) bool {
	rec := t.readPushRecord(id.NS, id.User)
	i := indexPush(rec, id.Client)
	if i >= 0 {
		rec.Devices = slices.Delete(rec.Devices, i, i+1)
		t.setPushes(id.NS, id.User, rec)
	}
	return i >= 0
}

// deletePushesIf removes the tokens of a user for which ends returns true.
func (t *tx) deletePushesIf(k UserKey, ends func(device string, p *Push) bool) {
	rec, changed := t.readPushRecord(k.NS, k.User), false
	for i := range rec.Devices {
		d := &rec.Devices[i]
		n := len(d.Tokens)
		d.Tokens = slices.DeleteFunc(d.Tokens, func(p Push) bool { return ends(d.Device, &p) })
		changed = changed || len(d.Tokens) < n
	}
	if changed {
		rec.Devices = slices.DeleteFunc(rec.Devices, func(d PushOf) bool { return len(d.Tokens) == 0 })
		t.setPushes(k.NS, k.User, rec)
	}
}

func (t *tx) endDevice(c *command.EndDevice) command.Result {
	had := t.deletePushTokens(c.Session)
	had = t.deleteRenewal(c.Session) || had
	had = t.deleteDeviceKeys(c.Session) || had
	rec := t.session(c.Session)
	if rec != nil {
		if t.has(since.LoginWills) {
			rec.Will, rec.PlainWill = nil, nil
		}
		t.endSession(c.Session, rec)
	}
	return command.Result{Present: had || rec != nil}
}

// deletePushRecord removes the tokens of an erased user.
func (t *tx) deletePushRecord(x *deleteTarget) {
	t.newPushes = append(t.newPushes, x.user)
	t.deleteOfUser(x)
}

// PushDevices returns the devices of a user that have push tokens, with their tokens. The result is shared and must not be
// changed.
func (s *Store) PushDevices(ns, user string) ([]PushOf, error) {
	return s.pushes.read(s, UserKey{NS: ns, User: user}, func(k UserKey) []byte { return pushKey(k.NS, k.User) }, readPushes)
}

func readPushes(k UserKey, b []byte) ([]PushOf, error) {
	var rec pushRecord
	if err := decodeRecord(b, &rec); err != nil {
		return nil, fmt.Errorf("devices of %q: %w", k.User, err)
	}
	return rec.Devices, nil
}
