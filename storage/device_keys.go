package storage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Devices publish keys, with which other users encrypt for them. The keys of all devices of a user are one record,
// because a sender needs all of them.

// MaxKeyDevices limits the devices of a user that have published keys. A further device is refused. If it replaced
// an older device, senders would no longer encrypt for that device, and its user would not learn why.
const MaxKeyDevices = 32

// DeviceKeys are the published keys of one device.
type DeviceKeys struct {
	Device string `cbor:"1,keyasint"` // client id
	Keys   []byte `cbor:"2,keyasint"` // JSON, which only apps understand
	At     int64  `cbor:"3,keyasint"` // log time (ms) when they were set

	Login *command.Login `cbor:"4,keyasint,omitempty"` // since level 3: the login that set them
}

// deviceKeysRecord has the devices of a user in byte order.
type deviceKeysRecord struct {
	Devices []DeviceKeys `cbor:"1,keyasint"`
}

func deviceKeysKey(k UserKey) []byte { return appendName(key(prefixDeviceKeys, k.NS), k.User) }

func (t *tx) deviceKeys(k UserKey) (rec deviceKeysRecord) {
	t.getRecord(deviceKeysKey(k), &rec)
	return rec
}

func (t *tx) setDeviceKeys(k UserKey, rec deviceKeysRecord) {
	t.noteKeyChanges(k, rec)
	if len(rec.Devices) == 0 {
		t.del(deviceKeysKey(k))
		return
	}
	t.set(deviceKeysKey(k), encodeRecord(rec))
}

// noteKeyChanges compares the next keys of a user with the stored ones. Key packages end with the keys that have signed them.
func (t *tx) noteKeyChanges(k UserKey, next deviceKeysRecord) {
	if !t.has(since.KeyChanges) {
		return
	}
	old := t.deviceKeys(k).Devices
	hasChanged := len(old) != len(next.Devices)
	for _, d := range old {
		if i, has := next.find(d.Device); !has || string(next.Devices[i].Keys) != string(d.Keys) {
			t.del(keyPackagesKey(SessionID{NS: k.NS, User: k.User, Client: d.Device}))
			hasChanged = true
		}
	}
	if hasChanged {
		t.rekeyed = append(t.rekeyed, k)
	}
}

// countKeyChanges raises the KeysVer of users. It follows the command, since a logout writes its own copy of their record.
func (t *tx) countKeyChanges() {
	for _, k := range t.rekeyed {
		if rec := cmp.Or(t.user(k), &userRecord{}); rec.Deleted == "" {
			rec.KeysVer++
			t.setUser(k, rec, UserChange{Rekeyed: true})
		} else {
			t.changed.user(k, UserChange{Rekeyed: true})
		}
	}
	t.rekeyed = nil
}

// find returns the index of a device, or where it would be.
func (r *deviceKeysRecord) find(device string) (int, bool) {
	return slices.BinarySearchFunc(r.Devices, device, func(d DeviceKeys, device string) int { return cmp.Compare(d.Device, device) })
}

func (t *tx) putDeviceKeys(c *command.PutDeviceKeys) command.Result {
	k := UserKey{NS: c.Device.NS, User: c.Device.User}
	if r := t.checkLogin(k.NS, k.User, c.Login); r.Outcome != command.Done {
		return r
	}
	if c.Keys == nil {
		return command.Result{Present: !t.deleteDeviceKeys(c.Device)}
	}
	rec := t.deviceKeys(k)
	i, has := rec.find(c.Device.Client)
	switch {
	case has && string(rec.Devices[i].Keys) == string(c.Keys):
		if c.Login != nil { // they now end with this login
			rec.Devices[i].Login = c.Login
			t.setDeviceKeys(k, rec)
		}
		return command.Result{Present: true, TS: rec.Devices[i].At}
	case !has && len(rec.Devices) >= MaxKeyDevices:
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("%d devices have published keys, which is the limit; remove a device that is no longer used", MaxKeyDevices)}
	case !has:
		rec.Devices = slices.Insert(rec.Devices, i, DeviceKeys{Device: c.Device.Client})
	}
	rec.Devices[i].Keys, rec.Devices[i].At, rec.Devices[i].Login = c.Keys, t.now, c.Login
	t.setDeviceKeys(k, rec)
	return command.Result{TS: t.now}
}

// deleteDeviceKeys removes the keys of a device and reports whether there were any.
func (t *tx) deleteDeviceKeys(id SessionID) bool {
	k := UserKey{NS: id.NS, User: id.User}
	rec := t.deviceKeys(k)
	i, has := rec.find(id.Client)
	if has {
		rec.Devices = slices.Delete(rec.Devices, i, i+1)
		t.setDeviceKeys(k, rec)
	}
	return has
}

// deleteAllDeviceKeys removes the keys of all devices of a user.
func (t *tx) deleteAllDeviceKeys(k UserKey) {
	if t.get(deviceKeysKey(k)) != nil {
		t.setDeviceKeys(k, deviceKeysRecord{})
	}
}

// DeviceKeys returns the published keys of a user's devices, in byte order of the devices.
func (s *Store) DeviceKeys(k UserKey) ([]DeviceKeys, error) {
	var rec deviceKeysRecord
	_, err := s.getRecord(deviceKeysKey(k), &rec)
	return rec.Devices, err
}

// deviceKeys checks that the devices are in order and not too many.
func (c *verifier) deviceKeys(_, b []byte) error {
	var rec deviceKeysRecord
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	if n := len(rec.Devices); n == 0 || n > MaxKeyDevices {
		return fmt.Errorf("%w: %d devices with keys", ErrEntry, n)
	}
	for i := range rec.Devices[1:] {
		if rec.Devices[i].Device >= rec.Devices[i+1].Device {
			return fmt.Errorf("%w: devices with keys are out of order", ErrEntry)
		}
	}
	return nil
}
