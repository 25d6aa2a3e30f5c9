package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxDeviceKeys limits the keys of a device, in bytes. The answer to keys.get over MQTT has space for all devices.
const maxDeviceKeys = 4 << 10

// KeysInput are the params of keys.get.
type KeysInput struct {
	User string `json:"user" doc:"name of the user"`
}

// DeviceKeys are the published keys of a device.
type DeviceKeys struct {
	Device string          `json:"device"` // client id
	Keys   json.RawMessage `json:"keys"`
	SetAt  int64           `json:"set_at"` // ms since the epoch
}

// KeysOfUser are the published keys of a user's devices.
type KeysOfUser struct {
	User    string       `json:"user"`
	Devices []DeviceKeys `json:"devices"`
}

// KeysSetInput are the params of keys.set.
type KeysSetInput struct {
	Device string          `json:"device" doc:"the client id, percent-encoded in a path"`
	Keys   json.RawMessage `json:"keys,omitempty" doc:"public keys in any JSON form, at most 4096 bytes; absent or null removes them"`
}

// KeysSet is the result of keys.set.
type KeysSet struct {
	Device string `json:"device"`
	Set    bool   `json:"set"`
}

// Keys returns the published keys of a user's devices to callers who may see the user's presence.
func (c *Calls) Keys(_ context.Context, id auth.Identity, in KeysInput) (KeysOfUser, error) {
	if err := hooks.RefuseGuest(id, "read the keys of devices"); err != nil {
		return KeysOfUser{}, err
	}
	if !topic.ValidUser(in.User) {
		return KeysOfUser{}, badUser(in.User)
	}
	sees, err := c.visibility().SeesUser(id, in.User)
	if err != nil {
		return KeysOfUser{}, c.StoreError(err)
	}
	if !sees {
		return KeysOfUser{}, problem.New(problem.Forbidden,
			"To read the keys of %q you must be their contact, or share a direct or private room.", in.User)
	}
	all, err := c.cfg.Store.DeviceKeys(storage.UserKey{NS: id.Namespace, User: in.User})
	if err != nil {
		return KeysOfUser{}, c.StoreError(err)
	}
	out := KeysOfUser{User: in.User, Devices: make([]DeviceKeys, 0, len(all))}
	for _, d := range all {
		out.Devices = append(out.Devices, DeviceKeys{Device: d.Device, Keys: d.Keys, SetAt: d.At})
	}
	return out, nil
}

// SetKeys publishes the keys of one of the caller's devices, or removes them.
func (c *Calls) SetKeys(ctx context.Context, id auth.Identity, in KeysSetInput) (KeysSet, error) {
	if err := onlyUsers(id, "devices"); err != nil {
		return KeysSet{}, err
	}
	if err := c.protectConfigured(id, id.Namespace, id.User); err != nil {
		return KeysSet{}, err
	}
	if in.Device == "" || !topic.ValidClientID(in.Device) {
		return KeysSet{}, badDevice()
	}
	cmd := &command.PutDeviceKeys{Device: storage.SessionID{NS: id.Namespace, User: id.User, Client: in.Device}, Login: c.LoginOf(id)}
	if in.Keys != nil && string(in.Keys) != "null" {
		keys, err := compactJSON(in.Keys)
		if err != nil {
			return KeysSet{}, problem.New(problem.BadPayload, "keys: %s.", jsonFault(err))
		}
		if len(keys) > maxDeviceKeys {
			return KeysSet{}, problem.New(problem.TooLarge, "The keys of a device have at most %d bytes; these have %d.", maxDeviceKeys, len(keys))
		}
		cmd.Keys = keys
	}
	if _, err := c.Write(ctx, cmd); err != nil {
		return KeysSet{}, err
	}
	err := c.Settle(ctx, func() (bool, error) {
		all, err := c.cfg.Store.DeviceKeys(storage.UserKey{NS: id.Namespace, User: id.User})
		return keysIn(all, in.Device) == string(cmd.Keys), err
	})
	if err != nil {
		return KeysSet{}, c.StoreError(err)
	}
	return KeysSet{Device: in.Device, Set: cmd.Keys != nil}, nil
}

// keysIn returns the keys of a device, "" if it has none.
func keysIn(all []storage.DeviceKeys, device string) string {
	for _, d := range all {
		if d.Device == device {
			return string(d.Keys)
		}
	}
	return ""
}
