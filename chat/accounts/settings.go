package accounts

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Private settings are JSON values that an app stores for a user, such as muted rooms, a theme or drafts. No other user
// sees them.

// maxSettingName is the maximal length of a setting's name in bytes. It has space for the id of any room.
const maxSettingName = 160

// Settings are the private settings of a user, and the payload of me/settings for a new subscriber.
type Settings struct {
	Ver      uint64                     `json:"ver"` // rises with each change; 0 = there were never any
	Settings map[string]json.RawMessage `json:"settings"`
}

// SettingsChange is the payload of me/settings when settings have changed. The value of a removed setting is null.
type SettingsChange struct {
	Ver     uint64                     `json:"ver"`
	Changed map[string]json.RawMessage `json:"changed"`
}

// SettingsInput are the params of settings.get.
type SettingsInput struct{}

// SettingsSetInput are the params of settings.set.
type SettingsSetInput struct {
	Settings map[string]json.RawMessage `json:"settings" doc:"new values by name; null removes a setting, and others stay"`
	IfVer    *uint64                    `json:"if_ver,omitempty" doc:"change nothing if one of these settings was changed after this version"`
}

// SettingsSet is the result of settings.set.
type SettingsSet struct {
	Ver     uint64 `json:"ver"`
	Changed bool   `json:"changed"`
}

// Settings returns the caller's private settings.
func (s *Service) Settings(ctx context.Context, id auth.Identity, _ SettingsInput) (Settings, error) {
	if err := calls.OnlyUsers(id, "private settings"); err != nil {
		return Settings{}, err
	}
	stored, err := s.cfg.Store.UserSettings(storage.UserKey{NS: id.Namespace, User: id.User})
	if err != nil {
		return Settings{}, s.calls.StoreError(err)
	}
	calls.ReportVersion(ctx, &stored)
	return SettingsOf(&stored), nil
}

// SetSettings changes some of the caller's private settings, all or none.
func (s *Service) SetSettings(ctx context.Context, id auth.Identity, in SettingsSetInput) (SettingsSet, error) {
	if err := calls.OnlyUsers(id, "private settings"); err != nil {
		return SettingsSet{}, err
	}
	if len(in.Settings) == 0 {
		return SettingsSet{}, problem.New(problem.BadPayload, `settings: there is nothing to change; send names with values, such as {"settings":{"theme":"dark"}}.`)
	}
	set, err := calls.ReadValues("settings", in.Settings, 2*storage.MaxSettings, func(name string) error {
		if name == "" || len(name) > maxSettingName || !command.ValidName(name) {
			return problem.New(problem.BadPayload, `settings: a name must have 1-%d bytes without ", \ and control characters.`, maxSettingName)
		}
		return nil
	})
	if err != nil {
		return SettingsSet{}, err
	}
	if err := s.checkPushSettings(set); err != nil {
		return SettingsSet{}, err
	}
	cmd := &command.PutSettings{Key: storage.UserKey{NS: id.Namespace, User: id.User}, Set: set, IfVer: in.IfVer}
	if cmd.Privacy, err = s.privacyIn(set); err != nil {
		return SettingsSet{}, err
	}
	res, err := s.calls.Write(ctx, cmd)
	if err != nil {
		return SettingsSet{}, err
	}
	err = s.calls.Settle(ctx, func() (bool, error) {
		stored, err := s.cfg.Store.UserSettings(cmd.Key)
		return stored.Ver >= res.Version(), err
	})
	if err != nil {
		return SettingsSet{}, s.calls.StoreError(err)
	}
	return SettingsSet{Ver: res.Version(), Changed: !res.Present}, nil
}

// SettingsOf returns stored settings as their user gets them.
func SettingsOf(s *storage.UserSettings) Settings {
	out := Settings{Ver: s.Ver, Settings: make(map[string]json.RawMessage, len(s.Values))}
	for _, v := range s.Values {
		out.Settings[v.Name] = v.Value
	}
	return out
}

// SettingsPayload returns the payload of me/settings for a new subscriber.
func SettingsPayload(s *storage.UserSettings) ([]byte, error) {
	return rpc.Encode(SettingsOf(s))
}

// SettingsChangePayload returns the payload of me/settings for a change.
func SettingsChangePayload(s *storage.SettingsChange) ([]byte, error) {
	return rpc.Encode(SettingsChange{Ver: s.Ver, Changed: calls.AttributesOf(s.Set)})
}
