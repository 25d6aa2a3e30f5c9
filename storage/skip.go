package storage

import (
	"bytes"
	"slices"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

const keySkips = keyMetaApplied + "sk"

// skips is the record of the commands that an operator has skipped. A change replaces it as a whole.
type skips struct {
	All []skipped `cbor:"1,keyasint,omitempty"`
}

type skipped struct {
	Index    uint64 `cbor:"1,keyasint"`
	Position int    `cbor:"2,keyasint"`
	RetryKey []byte `cbor:"3,keyasint,omitempty"` // of the commands that get the same refusal; nil after AllowSkipped
}

// skipRefusal is final, so that clients remove the command from their outboxes.
var skipRefusal = command.Result{
	Outcome: command.Forbidden, Detail: "the server cannot process this request, so its operator has blocked it",
}

// Skip returns the command that stands in the log in place of a skipped one.
func (s *Store) Skip(id logentry.CommandID, cmd []byte) []byte {
	return command.Encode(&command.Skip{Index: id.Index, Position: id.Position, Command: cmd})
}

// HasSkipped reports whether the store has applied the Skip of a command. It never reads the disk.
func (s *Store) HasSkipped(id logentry.CommandID) bool {
	return slices.ContainsFunc(s.skips.Load().All, func(c skipped) bool {
		return c.Index == id.Index && c.Position == id.Position
	})
}

// RefusesRetries reports whether the store needs an AllowSkipped to accept all commands again.
func (s *Store) RefusesRetries() bool { return s.skips.Load().refusesRetries() }

func (r *skips) refusesRetries() bool {
	return slices.ContainsFunc(r.All, func(c skipped) bool { return c.RetryKey != nil })
}

func (s *Store) loadSkips() error {
	r := new(skips)
	b, err := s.get([]byte(keySkips))
	if b != nil {
		err = decodeRecord(b, r)
	}
	s.skips.Store(r)
	return err
}

// isRetryOfSkipped reports whether an encoded command would fail as a skipped one did.
func (t *tx) isRetryOfSkipped(data []byte) bool {
	if !t.skips.refusesRetries() {
		return false
	}
	retryKey := command.RetryKey(data)
	return slices.ContainsFunc(t.skips.All, func(c skipped) bool { return bytes.Equal(c.RetryKey, retryKey[:]) })
}

func (t *tx) skip(c *command.Skip) command.Result {
	entry := skipped{Index: c.Index, Position: c.Position}
	if followUp, isFollowUp := command.Inner(c.Command).(*command.FollowUp); isFollowUp {
		t.dropFollowUp(followUp.ID)
	} else {
		retryKey := command.RetryKey(c.Command)
		entry.RetryKey = retryKey[:]
	}
	t.setSkips(append(slices.Clip(t.skips.All), entry))
	return skipRefusal
}

// dropFollowUp removes the oldest item of the outbox, because all later ones wait for it.
func (t *tx) dropFollowUp(id uint64) {
	if id != t.meta.FollowedUp+1 || id > t.meta.Outbox {
		return
	}
	var it outboxItem
	if t.getIfIntact(outboxKey(id), &it) && it.Do == followMember && it.Role == "" {
		t.followMember(&it) // A list must not keep a room that its user has left.
	}
	t.del(outboxKey(id))
	t.meta.FollowedUp, t.changed.FollowedUp = id, true
}

func (t *tx) allowSkipped() command.Result {
	if !t.skips.refusesRetries() {
		return command.Result{Present: true}
	}
	all := slices.Clone(t.skips.All)
	for i := range all {
		all[i].RetryKey = nil
	}
	t.setSkips(all)
	return command.Result{}
}

func (t *tx) setSkips(all []skipped) {
	t.skips = &skips{All: all}
	t.setUncached([]byte(keySkips), encodeRecord(t.skips))
}
