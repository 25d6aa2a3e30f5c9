package storage

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// Limits of the private settings of a user.
const (
	MaxSettings      = 128
	MaxSettingsBytes = 32 << 10 // of all names and values together
)

// UserSettings are the private settings of a user. They are one record, because a device that connects reads all of them.
type UserSettings struct {
	Ver     uint64        `cbor:"1,keyasint"`           // number of changes
	Removed uint64        `cbor:"2,keyasint,omitempty"` // Ver of the newest change that removed a setting
	Values  []UserSetting `cbor:"3,keyasint,omitempty"` // by name
}

// UserSetting is one private setting of a user.
type UserSetting struct {
	Name  string `cbor:"1,keyasint"`
	Value []byte `cbor:"2,keyasint"` // JSON
	Ver   uint64 `cbor:"3,keyasint"` // UserSettings.Ver of its newest change
}

// SettingsChange has the private settings that one command changed. The value of a removed setting is nil.
type SettingsChange struct {
	User UserKey
	Ver  uint64
	Set  []command.Attribute
}

func userSettingsKey(k UserKey) []byte { return appendName(key(prefixUserSettings, k.NS), k.User) }

func (t *tx) userSettings(k UserKey) (rec UserSettings) {
	t.getRecord(userSettingsKey(k), &rec)
	return rec
}

// find returns the index of a setting, or where it would be.
func (s *UserSettings) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Values, name, func(v UserSetting, name string) int { return cmp.Compare(v.Name, name) })
}

// changedAfter returns the first of the settings that may have changed after a version. A removed setting has no version
// of its own, so any later removal counts. So does a version that the store does not have, which is from before a restore.
func (s *UserSettings) changedAfter(ver uint64, set []command.Attribute) (name string, changed bool) {
	for _, a := range set {
		last := s.Removed
		if i, has := s.find(a.Name); has {
			last = s.Values[i].Ver
		}
		if last > ver || ver > s.Ver {
			return a.Name, true
		}
	}
	return "", false
}

func (t *tx) putSettings(c *command.PutSettings) command.Result {
	rec := t.userSettings(c.Key)
	if r := t.checkCondition(c.If, rec.Version); r.Outcome != command.Done {
		return r
	}
	if c.IfVer != nil {
		if name, changed := rec.changedAfter(*c.IfVer, c.Set); changed {
			detail := fmt.Sprintf("%q may have changed since version %d; the settings have version %d now, read them again", name, *c.IfVer, rec.Ver)
			return command.Result{Outcome: command.Conflict, Detail: detail}.WithVersion(rec.Ver)
		}
	}
	next := UserSettings{Ver: rec.Ver + 1, Removed: rec.Removed, Values: slices.Clone(rec.Values)}
	var changed []command.Attribute
	for _, a := range c.Set {
		i, has := next.find(a.Name)
		switch {
		case !has && a.Value == nil, has && string(next.Values[i].Value) == string(a.Value) && a.Value != nil:
			continue
		case a.Value == nil:
			next.Values = slices.Delete(next.Values, i, i+1)
			next.Removed = next.Ver
		case has:
			next.Values[i] = UserSetting{Name: a.Name, Value: a.Value, Ver: next.Ver}
		default:
			next.Values = slices.Insert(next.Values, i, UserSetting{Name: a.Name, Value: a.Value, Ver: next.Ver})
		}
		changed = append(changed, a)
	}
	if len(changed) == 0 {
		t.setPrivacy(c.Key, c.Privacy) // the same value had no effect if an older release stored it
		return command.Result{Present: true}.WithVersion(rec.Ver)
	}
	if n, size := len(next.Values), next.size(); n > MaxSettings || size > MaxSettingsBytes {
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf(
			"a user can have at most %d settings with together %d bytes; these would be %d with %d bytes", MaxSettings, MaxSettingsBytes, n, size)}
	}
	t.set(userSettingsKey(c.Key), encodeRecord(next))
	t.setPrivacy(c.Key, c.Privacy)
	t.changed.Settings = append(t.changed.Settings, SettingsChange{User: c.Key, Ver: next.Ver, Set: changed})
	return command.Result{TS: t.now}.WithVersion(next.Ver)
}

// setPrivacy copies a user's privacy to the user's record, which nodes keep in memory. nil changes nothing.
func (t *tx) setPrivacy(k UserKey, p *command.Privacy) {
	if p == nil {
		return
	}
	rec := cmp.Or(t.user(k), &userRecord{})
	if changed := rec.Privacy ^ *p; changed != 0 {
		rec.Privacy = *p
		t.setUser(k, rec, UserChange{Hiding: changed.Has(command.HidePresence)})
	}
}

// Hides reports whether the user hides something from other users. u may be nil.
func (u *User) Hides(what command.Privacy) bool { return u != nil && u.Privacy.Has(what) }

// size returns the bytes of all names and values.
func (s *UserSettings) size() (n int) {
	for i := range s.Values {
		n += len(s.Values[i].Name) + len(s.Values[i].Value)
	}
	return n
}

// UserSettings returns the private settings of a user.
func (s *Store) UserSettings(k UserKey) (rec UserSettings, err error) {
	_, err = s.getRecord(userSettingsKey(k), &rec)
	return rec, err
}

// userSettings checks that the settings are sorted, and that no version is above that of the record.
func (c *verifier) userSettings(_, b []byte) error {
	var rec UserSettings
	if err := decodeRecord(b, &rec); err != nil {
		return err
	}
	for i, v := range rec.Values {
		if v.Ver == 0 || v.Ver > rec.Ver || i > 0 && v.Name <= rec.Values[i-1].Name {
			return fmt.Errorf("%w: setting %q is out of order, or has version %d of %d", ErrEntry, v.Name, v.Ver, rec.Ver)
		}
	}
	if rec.Ver == 0 || rec.Removed > rec.Ver {
		return fmt.Errorf("%w: settings of version %d, with a removal at %d", ErrEntry, rec.Ver, rec.Removed)
	}
	return nil
}
