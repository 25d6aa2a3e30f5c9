package command

import (
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/since"
)

// Retention limits how much of a log is kept. A bound of 0 does not apply, so the zero value keeps everything.
type Retention struct {
	Age   time.Duration `cbor:"1,keyasint,omitempty"`
	Count uint64        `cbor:"2,keyasint,omitempty"`
	Bytes uint64        `cbor:"3,keyasint,omitempty"`
}

// Mildest returns the retention that keeps whatever r or other keeps.
func (r Retention) Mildest(other Retention) Retention {
	return Retention{milder(r.Age, other.Age), milder(r.Count, other.Count), milder(r.Bytes, other.Bytes)}
}

func milder[T time.Duration | uint64](a, b T) T {
	if a == 0 || b == 0 {
		return 0
	}
	return max(a, b)
}

// RetentionSetting is a setting of one node that deletes data by age, count or size.
type RetentionSetting struct {
	Name  string    `cbor:"1,keyasint"`
	Value Retention `cbor:"2,keyasint"`
}

// DeclareRetention replaces the stored settings of the node that proposes it, so that every leader knows them.
type DeclareRetention struct {
	Settings []RetentionSetting `cbor:"1,keyasint,omitempty"`
}

func (c *DeclareRetention) valid() bool {
	return !slices.ContainsFunc(c.Settings, func(s RetentionSetting) bool { return s.Value.Age < 0 })
}

// SetRetention changes the retention of a namespace, or the default. A rule that can delete more than the present one
// waits. The version of the result is the number of the change.
type SetRetention struct {
	NS   string     `cbor:"1,keyasint,omitempty"` // "" = the default
	By   Actor      `cbor:"2,keyasint"`
	Rule *Retention `cbor:"3,keyasint,omitempty"` // nil = the namespace follows the default
	// AtOnce skips the wait. For the default it counts only until the first one is stored.
	AtOnce  bool   `cbor:"4,keyasint,omitempty"`
	Setting string `cbor:"5,keyasint,omitempty"` // since level 9: the rule is that of a setting, not the default
}

// Settings whose shorter values wait like the default. No namespace has such a name.
const (
	BackupSetting = "/backup"
	DeskSetting   = "/desk/" // followed by the namespace
)

// IsSetting reports whether the subject of a retention is a setting, and neither a namespace nor the default.
func IsSetting(subject string) bool { return strings.HasPrefix(subject, "/") }

func validSetting(ns, setting string) bool { return setting == "" || (ns == "" && IsSetting(setting)) }

func (c *SetRetention) hasNewerField(level int) bool {
	return c.Setting != "" && level < since.WaitingSettings
}

func (c *SetRetention) valid() bool {
	if c.Rule == nil && c.NS == "" {
		return false
	}
	return ValidName(c.NS) && ValidName(c.By.User) && validSetting(c.NS, c.Setting) && (c.Rule == nil || c.Rule.Age >= 0)
}

// Actor returns the admin who sets the rule.
func (c *SetRetention) Actor() UserKey { return UserKey{NS: c.NS, User: c.By.User} }

// EndRetentionWait puts a waiting rule into force, or withdraws it. The result is that of SetRetention.
type EndRetentionWait struct {
	NS       string `cbor:"1,keyasint,omitempty"` // "" = the default
	By       Actor  `cbor:"2,keyasint"`
	ID       uint64 `cbor:"3,keyasint"` // of the waiting rule, so that the command cannot affect a later one
	Withdraw bool   `cbor:"4,keyasint,omitempty"`
	Setting  string `cbor:"5,keyasint,omitempty"` // as in SetRetention
}

// EndWaitOf returns the command that puts the waiting rule of a namespace, a setting or the default into force.
func EndWaitOf(subject string, id uint64, by Actor) *EndRetentionWait {
	if IsSetting(subject) {
		return &EndRetentionWait{Setting: subject, By: by, ID: id}
	}
	return &EndRetentionWait{NS: subject, By: by, ID: id}
}

func (c *EndRetentionWait) hasNewerField(level int) bool {
	return c.Setting != "" && level < since.WaitingSettings
}

func (c *EndRetentionWait) valid() bool {
	return ValidName(c.NS) && ValidName(c.By.User) && validSetting(c.NS, c.Setting)
}

// Actor returns the admin who ends the wait.
func (c *EndRetentionWait) Actor() UserKey { return UserKey{NS: c.NS, User: c.By.User} }
