package accounts

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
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

// Keys returns the published keys of a user's devices to the user's contacts, and to the members of the user's
// direct and private rooms.
func (s *Service) Keys(_ context.Context, id auth.Identity, in KeysInput) (KeysOfUser, error) {
	if err := guest.Refuse(id, "read the keys of devices"); err != nil {
		return KeysOfUser{}, err
	}
	if !topic.ValidUser(in.User) {
		return KeysOfUser{}, calls.BadUser(in.User)
	}
	sees, err := s.calls.Visibility().Reaches(id, in.User)
	if err == nil && !sees { // a block hides the presence, but both users still write to their groups
		sees, err = s.calls.Visibility().SharesGroup(id, in.User)
	}
	if err != nil {
		return KeysOfUser{}, s.calls.StoreError(err)
	}
	if !sees {
		return KeysOfUser{}, problem.New(problem.Forbidden,
			"To read the keys of %q you must be their contact, or share a direct or private room.", in.User)
	}
	all, err := s.cfg.Store.DeviceKeys(storage.UserKey{NS: id.Namespace, User: in.User})
	if err != nil {
		return KeysOfUser{}, s.calls.StoreError(err)
	}
	out := KeysOfUser{User: in.User, Devices: make([]DeviceKeys, 0, len(all))}
	for _, d := range all {
		out.Devices = append(out.Devices, DeviceKeys{Device: d.Device, Keys: d.Keys, SetAt: d.At})
	}
	return out, nil
}

// SetKeys publishes the keys of one of the caller's devices, or removes them.
func (s *Service) SetKeys(ctx context.Context, id auth.Identity, in KeysSetInput) (KeysSet, error) {
	device, err := s.keyDevice(id, in.Device)
	if err != nil {
		return KeysSet{}, err
	}
	cmd := &command.PutDeviceKeys{Device: device, Login: s.calls.LoginOf(id)}
	if cmd.Keys, err = compactKeys("keys", in.Keys, maxDeviceKeys); err != nil {
		return KeysSet{}, err
	}
	if _, err := s.calls.Write(ctx, cmd); err != nil {
		return KeysSet{}, err
	}
	err = s.calls.Settle(ctx, func() (bool, error) {
		all, err := s.cfg.Store.DeviceKeys(storage.UserKey{NS: id.Namespace, User: id.User})
		return keysIn(all, in.Device) == string(cmd.Keys), err
	})
	if err != nil {
		return KeysSet{}, s.calls.StoreError(err)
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

// keyDevice returns a device whose keys the caller may change.
func (s *Service) keyDevice(id auth.Identity, name string) (storage.SessionID, error) {
	device := storage.SessionID{NS: id.Namespace, User: id.User, Client: name}
	if err := calls.OnlyUsers(id, "devices"); err != nil {
		return device, err
	}
	if err := s.calls.ProtectConfigured(id, id.Namespace, id.User); err != nil {
		return device, err
	}
	if name == "" || !topic.ValidClientID(name) {
		return device, calls.BadDevice()
	}
	return device, nil
}

// compactKeys returns the stored form of the keys in a field, and nil for null.
func compactKeys(field string, sent json.RawMessage, most int) ([]byte, error) {
	if sent == nil || string(sent) == "null" {
		return nil, nil
	}
	keys, err := calls.CompactJSON(sent)
	if err != nil {
		return nil, problem.New(problem.BadPayload, "%s: %s.", field, rpc.JSONFault(err))
	}
	if len(keys) > most {
		return nil, problem.New(problem.TooLarge, "A value of %s has at most %d bytes; this one has %d.", field, most, len(keys))
	}
	return keys, nil
}
