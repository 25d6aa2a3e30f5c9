package calls

import (
	"cmp"
	"context"

	"github.com/madang-chat/madang/chat/filter"
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const defaultClearSeconds = 5 * 60

// RaidSettings are the settings with which moderators stop a raid.
type RaidSettings struct {
	MinLevel  int64 `json:"min_level,omitempty" doc:"lowest user level that may write; absent = no limit"`
	NoRepeats bool  `json:"no_repeats,omitempty" doc:"a viewer cannot repeat a text within 30 s"`
}

// RaidSettingsOf returns those of a room.
func RaidSettingsOf(r *storage.Room) RaidSettings {
	return RaidSettings{MinLevel: r.MinLevel, NoRepeats: r.NoRepeats}
}

// ClearedRange describes the messages that a mod.clear deletes.
type ClearedRange struct {
	Seq   uint64 `json:"seq" doc:"seq of the entry of the clear; the viewers' messages before it are deleted"`
	Since int64  `json:"since" doc:"messages before this time stay, in ms since the epoch"`
}

// ClearedRangeOf returns the range of a room's newest clear, or nil.
func ClearedRangeOf(r *storage.Room) *ClearedRange {
	if r.ClearSeq == 0 {
		return nil
	}
	return &ClearedRange{Seq: r.ClearSeq, Since: r.ClearSince}
}

// MinLevelInput are the params of mod.min_level.
type MinLevelInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Level  int64  `json:"level" doc:"lowest user level that may write; 0 lets everybody write"`
	Reason string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// NoRepeatsInput are the params of mod.no_repeats.
type NoRepeatsInput struct {
	Room   string `json:"room" doc:"id of the room"`
	On     *bool  `json:"on,omitempty" doc:"true by default; false allows repeats again"`
	Reason string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// ClearInput are the params of mod.clear.
type ClearInput struct {
	Room    string `json:"room" doc:"id of the room"`
	Seconds int64  `json:"seconds,omitempty" doc:"age of the oldest message to delete; 300 by default, at most 3600"`
	Reason  string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// MinLevel sets the lowest user level that may write.
func (c *Calls) MinLevel(ctx context.Context, id auth.Identity, in MinLevelInput) (Acted, error) {
	if err := CheckMinLevel("level", in.Level); err != nil {
		return Acted{}, err
	}
	cmd := &command.Moderate{Act: command.ActMinLevel, Level: in.Level, Reason: in.Reason}
	return c.commitAction(ctx, id, in.Room, cmd)
}

// CheckMinLevel refuses a value that min_level cannot have. field names it in the error.
func CheckMinLevel(field string, level int64) error {
	if level < 0 || level > envelope.MaxNumber {
		return problem.New(problem.BadPayload, "%s must be between 0 and %d.", field, int64(envelope.MaxNumber))
	}
	return nil
}

// NoRepeats makes a room refuse or allow a text that its writer has just sent.
func (c *Calls) NoRepeats(ctx context.Context, id auth.Identity, in NoRepeatsInput) (Acted, error) {
	cmd := &command.Moderate{Act: command.RepeatsAct(in.On == nil || *in.On), Reason: in.Reason}
	return c.commitAction(ctx, id, in.Room, cmd)
}

// Clear deletes the recent messages of all viewers.
func (c *Calls) Clear(ctx context.Context, id auth.Identity, in ClearInput) (Acted, error) {
	if in.Seconds < 0 || in.Seconds > storage.MaxClearSeconds {
		return Acted{}, problem.New(problem.BadPayload, "seconds must be between 1 and %d.", storage.MaxClearSeconds)
	}
	seconds := cmp.Or(in.Seconds, defaultClearSeconds)
	cmd := &command.Moderate{Act: command.ActClear, DeleteSeconds: seconds, Reason: in.Reason}
	return c.commitAndDelete(ctx, id, in.Room, cmd)
}

// fingerprintOf returns the hash by which no_repeats compares a message or an edit, or 0 if it has no text.
func fingerprintOf(cmd *command.Append) uint64 {
	data, isBinary := envelope.DataOf(cmd.Tail)
	said := (&hooks.Message{Data: data}).Text()
	if said == "" || isBinary || cmd.Type == envelope.TypeDelete || cmd.Type == envelope.TypeReaction {
		return 0
	}
	return filter.Fingerprint(said)
}
