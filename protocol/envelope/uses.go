package envelope

import (
	"slices"

	"github.com/madang-chat/madang/protocol/problem"
)

// Use is what an envelope is sent for, if that is not an entry of a room.
type Use string

// Values of Options.Use.
const (
	State     Use = "state value"
	Broadcast Use = "broadcast"
)

// takenKeys lists the keys that have an effect, beside type, cid and data. An envelope with another key is refused, so
// that no sender relies on it. Readers get target and meta, which apps can use in their own types.
var takenKeys = map[Use][]key{
	"":           {keyTarget, keyReplyTo, keyThread, keyMentions, keyTTL, keyCollapseKey, keyMeta, keyFiles, keySilent},
	TypeEdit:     {keyTarget, keyMentions, keyCollapseKey, keyMeta},
	TypeDelete:   {keyTarget, keyCollapseKey, keyMeta},
	TypeReaction: {keyTarget, keyCollapseKey, keyMeta},
	Broadcast:    {keyTarget, keyReplyTo, keyTTL, keyCollapseKey, keyMeta},
	State:        {keyIfVer},
}

// refuseUnused refuses the first key that would have no effect. An empty list and false ask for none.
func (m *Message) refuseUnused(use Use) *problem.Problem {
	what := "A " + string(use)
	if use == "" {
		what = "A message of type " + m.Type
		if m.IsChange() {
			use = Use(m.Type)
		}
	}
	for k, isSet := range [keyCount]bool{
		keyTarget: m.Target != 0, keyReplyTo: m.ReplyTo != 0, keyThread: m.Thread != 0, keyMentions: len(m.Mentions) > 0,
		keyTTL: m.TTL != 0, keyCollapseKey: m.CollapseKey != "", keyIfVer: m.IfVer != nil, keyMeta: m.Meta != nil,
		keyFiles: len(m.Files) > 0, keySilent: m.IsSilent,
	} {
		if !isSet || slices.Contains(takenKeys[use], key(k)) {
			continue
		}
		name := keyNames[k]
		if key(k) == keyTTL {
			name = "a ttl or Message Expiry Interval"
		}
		return problem.New(problem.BadPayload, "%s cannot have %s, which would have no effect; leave it out.", what, name)
	}
	return nil
}

// IsChange reports whether the message is an edit, a deletion or a reaction.
func (m *Message) IsChange() bool {
	return m.Type == TypeEdit || m.Type == TypeDelete || m.Type == TypeReaction
}
