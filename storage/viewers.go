package storage

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Moderators stop a raid with two settings: min_level and no_repeats. Only commands of level 7 set them.

// IsStaff reports whether a writer with a role in the room is exempt from the rules for viewers.
func IsStaff(from command.Actor, role Role) bool {
	return from.Admin || from.IsService() || rankOf(role) >= rankOperator
}

// IsOfStaff reports whether the entry shows an owner, a moderator or an API key as its sender. An admin without a role
// in the room looks like a viewer.
func (e *Entry) IsOfStaff() bool {
	role, _ := strconv.Unquote(string(text.Member(text.Member(e.JSON, "from"), "role"))) // "" without a role
	return IsStaff(command.Actor{User: e.User}, Role(role))
}

// isViewer reports whether a writer is in the audience of a public managed room. From level 7 on, slow mode and the
// size limits also apply to a viewer's reactions and meta.
func (t *tx) isViewer(d *draft, from command.Actor, role Role) bool {
	return t.has(since.RaidRules) && d.settings.IsPublicManaged() && !IsStaff(from, role)
}

// CheckLevel refuses a user level below the room's min_level. A missing level counts as 0.
func (st *settings) CheckLevel(level *int64) command.Result {
	if st.MinLevel == 0 || (level != nil && *level >= st.MinLevel) {
		return command.Result{}
	}
	detail := fmt.Sprintf("only users of level %d or higher can write in this room at the moment (min_level)", st.MinLevel)
	return command.Result{Outcome: command.LevelTooLow, Detail: detail}
}

func (t *tx) setMinLevel(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	if c.Level < 0 {
		return nil, refused("level must not be negative")
	}
	if d.settings.MinLevel == c.Level {
		return nil, command.Result{}
	}
	d.changeSettings().MinLevel = c.Level
	return &actResult{extra: strconv.AppendInt([]byte(`,"level":`), c.Level, 10)}, command.Result{}
}

func (t *tx) setNoRepeats(d *draft, c *command.Moderate, _ command.Member) (*actResult, command.Result) {
	isOn := c.Act == command.ActNoRepeats
	if d.settings.NoRepeats == isOn {
		return nil, command.Result{}
	}
	d.changeSettings().NoRepeats = isOn
	if prefix := recentTextsKey(d.key, ""); !isOn {
		t.delRange(prefix, kv.End(prefix))
	}
	return &actResult{extra: strconv.AppendBool([]byte(`,"on":`), isOn)}, command.Result{}
}

const (
	repeatWindow = 30_000 // ms

	// With only the last text, a hidden message between two equal ones would defeat the rule.
	maxRecentTexts = 16
)

// recentTexts has a writer's texts of the last repeatWindow, oldest first.
type recentTexts struct {
	Texts []recentText `cbor:"1,keyasint"`
}

type recentText struct {
	Fingerprint uint64 `cbor:"1,keyasint"`
	At          int64  `cbor:"2,keyasint"` // log time, ms
	Message     uint64 `cbor:"3,keyasint"` // seq of the message that has the text
}

func recentTextsKey(k RoomKey, user string) []byte {
	return appendName(key(prefixRecentTexts, k.NS, k.Room), user)
}

func writerKey(c *command.Append) []byte {
	if c.From.Guest {
		return recentTextsKey(c.Room, allGuests)
	}
	return recentTextsKey(c.Room, c.From.User)
}

// checkRepeat refuses a text that the writer has sent recently. An edit may repeat the text of its own message.
// It returns the writer's recent texts for rememberText, or nil if the rule does not apply.
func (t *tx) checkRepeat(d *draft, c *command.Append, role Role) (*recentTexts, command.Result) {
	if !d.settings.NoRepeats || c.Fingerprint == 0 || IsStaff(c.From, role) {
		return nil, command.Result{}
	}
	var recent recentTexts
	t.getRecord(writerKey(c), &recent)
	recent.Texts = slices.DeleteFunc(recent.Texts, func(r recentText) bool {
		return r.At+repeatWindow <= t.now || r.At > t.now // Log time can be corrected backwards.
	})
	for _, r := range slices.Backward(recent.Texts) {
		if r.Fingerprint == c.Fingerprint && (c.Type != TypeEdit || r.Message != c.Target) {
			const detail = "you have just sent this text, and the room refuses repeats (no_repeats); write something else"
			return nil, command.Result{Outcome: command.Repeated, TS: r.At + repeatWindow - t.now, Detail: detail}
		}
	}
	return &recent, command.Result{}
}

// rememberText adds the text of a new entry to the result of checkRepeat.
func (t *tx) rememberText(c *command.Append, e *Entry, recent *recentTexts) {
	if recent == nil {
		return
	}
	message := e.Seq
	if c.Type == TypeEdit {
		message = c.Target
	}
	recent.Texts = append(recent.Texts, recentText{Fingerprint: c.Fingerprint, At: t.now, Message: message})
	recent.Texts = recent.Texts[max(0, len(recent.Texts)-maxRecentTexts):]
	t.set(writerKey(c), encodeRecord(recent))
}
