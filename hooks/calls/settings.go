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
func (c *Calls) Settings(ctx context.Context, id auth.Identity, _ SettingsInput) (Settings, error) {
	if err := onlyUsers(id, "private settings"); err != nil {
		return Settings{}, err
	}
	s, err := c.cfg.Store.UserSettings(storage.UserKey{NS: id.Namespace, User: id.User})
	if err != nil {
		return Settings{}, c.StoreError(err)
	}
	reportVersion(ctx, &s)
	return SettingsOf(&s), nil
}

// SetSettings changes some of the caller's private settings, all or none.
func (c *Calls) SetSettings(ctx context.Context, id auth.Identity, in SettingsSetInput) (SettingsSet, error) {
	if err := onlyUsers(id, "private settings"); err != nil {
		return SettingsSet{}, err
	}
	if len(in.Settings) == 0 {
		return SettingsSet{}, problem.New(problem.BadPayload, `settings: there is nothing to change; send names with values, such as {"settings":{"theme":"dark"}}.`)
	}
	set, err := readValues("settings", in.Settings, 2*storage.MaxSettings, func(name string) error {
		if name == "" || len(name) > maxSettingName || !command.ValidName(name) {
			return problem.New(problem.BadPayload, `settings: a name must have 1-%d bytes without ", \ and control characters.`, maxSettingName)
		}
		return nil
	})
	if err != nil {
		return SettingsSet{}, err
	}
	if err := c.checkPushSettings(set); err != nil {
		return SettingsSet{}, err
	}
	cmd := &command.PutSettings{Key: storage.UserKey{NS: id.Namespace, User: id.User}, Set: set, IfVer: in.IfVer}
	if cmd.Privacy, err = c.privacyIn(set); err != nil {
		return SettingsSet{}, err
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return SettingsSet{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		s, err := c.cfg.Store.UserSettings(cmd.Key)
		return s.Ver >= res.Epoch, err
	})
	if err != nil {
		return SettingsSet{}, c.StoreError(err)
	}
	return SettingsSet{Ver: res.Epoch, Changed: !res.Present}, nil
}

// onlyUsers refuses guests and service keys, for which nothing is stored.
func onlyUsers(id auth.Identity, what string) error {
	if err := hooks.RefuseGuest(id, "have "+what); err != nil {
		return err
	}
	if !topic.ValidUser(id.User) {
		return problem.New(problem.Forbidden, "Service keys have no %s; name a user in the header Madang-As.", what)
	}
	return nil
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
func (c *Calls) SettingsPayload(s *storage.UserSettings) []byte {
	return c.settingsPayload(SettingsOf(s))
}

// SettingsChangePayload returns the payload of me/settings for a change.
func (c *Calls) SettingsChangePayload(s *storage.SettingsChange) []byte {
	return c.settingsPayload(SettingsChange{Ver: s.Ver, Changed: AttributesOf(s.Set)})
}

func (c *Calls) settingsPayload(v any) []byte {
	b, err := encode(v)
	if err != nil {
		c.log.Error("encode settings", "err", err)
	}
	return b
}
