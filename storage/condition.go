package storage

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The version of a record is a digest of its content, and is not stored. A counter would repeat its numbers after the
// restore of a backup. Apply compares versions, so a change of what they cover needs a level.

// checkCondition refuses a command whose condition does not hold. version returns that of the record, "" if there is no
// record. Callers check the rights of the actor first, so that the outcome shows nothing to others.
func (t *tx) checkCondition(c *command.Condition, version func() string) command.Result {
	return t.checkConditionBy(c, version, func(v string) string { return v })
}

// checkConditionBy is checkCondition for a command that depends only on a part of the version.
func (t *tx) checkConditionBy(c *command.Condition, version func() string, part func(string) string) command.Result {
	if c == nil || !t.has(since.Conditions) {
		return command.Result{}
	}
	var has func(string) bool
	if now := version(); now != "" {
		has = func(v string) bool { return part(v) == part(now) }
	}
	if c.Holds(has) {
		return command.Result{}
	}
	return command.Result{Outcome: command.Outdated, Detail: "the condition in If-Match or If-None-Match does not hold; read the current value and its ETag, then repeat your change"}
}

// digest returns a short hash. The format must print texts with %x, since %q depends on the tables of Unicode.
func digest(format string, values ...any) string {
	h := sha256.New()
	fmt.Fprintf(h, format, values...)
	return hex.EncodeToString(h.Sum(nil)[:8])
}

func digestAttributes(all []command.Attribute) (sum string) {
	for _, a := range all {
		sum = digest("%s %x %x", sum, a.Name, a.Value)
	}
	return sum
}

// Version returns the version of the settings, for a command.Condition.
func (s *UserSettings) Version() string {
	sum := digest("%d", s.Ver)
	for _, v := range s.Values {
		sum = digest("%s %x %x", sum, v.Name, v.Value)
	}
	return sum
}

// Version returns the version of the user's profile, for a command.Condition. It is "" without a profile.
func (u *User) Version() string {
	if u.Created == 0 {
		return ""
	}
	name := u.Name
	if u.IsNameClaimed { // a login must not make a conditional write fail
		name = ""
	}
	return digest("%d %d %x %t %s", u.Created, u.Updated, name, u.Disabled, digestAttributes(u.Attributes))
}

// version is User.Version. rec may be nil.
func (rec *userRecord) version() string {
	if rec == nil {
		return ""
	}
	return (&User{Created: rec.Created, Updated: rec.Updated, Name: rec.Name, Disabled: rec.Disabled, Attributes: rec.Attributes}).Version()
}

// Version returns the version of the value, for a command.Condition. It is "" if the key is not set.
func (v *StateValue) Version() string {
	if !v.set() {
		return ""
	}
	return digest("%x", text.WholeJSON(v.JSON))
}

// Version returns the version of the room, for a command.Condition: that of its settings, a dot, and its head.
func (r *Room) Version() string {
	sum := digest("%d %d %d %x %d %t %d %d %d %d %d %d %s", r.Made, r.MadePos, r.Kind, r.Name, r.Guest, r.Frozen, r.Slow, r.Pinned,
		r.StateBy, r.StateMS, r.LiveMS, r.BeforeSend, digestAttributes(r.Attributes))
	if r.Notify != command.NotifyDefault {
		sum = digest("%s notify %d", sum, r.Notify)
	}
	if r.HistoryFrom > 0 {
		sum = digest("%s history %d", sum, r.HistoryFrom)
	}
	if r.MinLevel > 0 || r.NoRepeats {
		sum = digest("%s raids %d %t", sum, r.MinLevel, r.NoRepeats)
	}
	if r.MentionAll != command.MentionAllDefault {
		sum = digest("%s mention_all %d", sum, r.MentionAll)
	}
	return sum + "." + strconv.FormatUint(r.Head.Seq, 10)
}

// version is Room.Version for a room that exists.
func (d *draft) version() string { return d.room().Version() }

// withoutHead returns the part of a room's version that covers its settings. A change of the settings ignores the head:
// otherwise it could never succeed in a busy room.
func withoutHead(version string) string {
	settings, _, _ := strings.Cut(version, ".")
	return settings
}
