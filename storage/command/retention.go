package command

import (
	"slices"
	"time"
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
	AtOnce bool `cbor:"4,keyasint,omitempty"`
}

func (c *SetRetention) valid() bool {
	if c.Rule == nil && c.NS == "" {
		return false
	}
	return ValidName(c.NS) && ValidName(c.By.User) && (c.Rule == nil || c.Rule.Age >= 0)
}

// Actor returns the admin who sets the rule.
func (c *SetRetention) Actor() UserKey { return UserKey{NS: c.NS, User: c.By.User} }

// EndRetentionWait puts a waiting rule into force, or withdraws it. The result is that of SetRetention.
type EndRetentionWait struct {
	NS       string `cbor:"1,keyasint,omitempty"` // "" = the default
	By       Actor  `cbor:"2,keyasint"`
	ID       uint64 `cbor:"3,keyasint"` // of the waiting rule, so that the command cannot affect a later one
	Withdraw bool   `cbor:"4,keyasint,omitempty"`
}

func (c *EndRetentionWait) valid() bool { return ValidName(c.NS) && ValidName(c.By.User) }

// Actor returns the admin who ends the wait.
func (c *EndRetentionWait) Actor() UserKey { return UserKey{NS: c.NS, User: c.By.User} }
