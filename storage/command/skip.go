package command

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"

	"github.com/madang-chat/madang/internal/text"
)

// Skip stands in place of a command that an operator has skipped. Nobody proposes it: package cluster replaces the
// command when it reads the log. Its result is a refusal, which retries of the command get too.
type Skip struct {
	Index    uint64 `cbor:"1,keyasint"` // of the log entry
	Position int    `cbor:"2,keyasint"` // among the commands of that entry
	Command  []byte `cbor:"3,keyasint"`
}

func (c *Skip) valid() bool { return true }

// AllowSkipped lets Apply accept retries of the skipped commands again, after an upgrade to a repaired release.
type AllowSkipped struct{}

func (c *AllowSkipped) valid() bool { return true }

// Inner returns the command that data encodes, without its claim. It returns nil if the decoder fails in any way, since
// that may be the reason for a skip.
func Inner(data []byte) (inner Command) {
	defer func() { _ = recover() }()
	if c, err := Decode(data); err == nil {
		inner = unwrap(c)
	}
	return inner
}

// RetryKey returns a hash that is equal for a command and its retries. A client retries over a new connection, often to
// another node, so the hash leaves out what changes then. Keys are stored, so changing them needs a new cluster level.
func RetryKey(data []byte) [sha256.Size]byte {
	switch c := Inner(data).(type) {
	case nil:
	case *Append:
		content := text.Member(slices.Concat([]byte(`{"":0`), c.Tail, []byte("}")), "data")
		data = Encode(&Append{
			Room: c.Room, From: Actor{User: c.From.User}, Type: c.Type, Target: c.Target, Files: c.Files, Tail: content,
		})
	case *SetState:
		data = Encode(&SetState{Room: c.Room, From: Actor{User: c.From.User}, Key: c.Key, Data: c.Data})
	case *PlainPublish:
		data = Encode(&PlainPublish{Topic: c.Topic, Payload: c.Payload, Retain: c.Retain})
	case *Take:
		data = Encode(&Take{Session: c.Session, Clean: c.Clean})
	case *Subscribe:
		data = Encode(&Subscribe{Session: c.Session, Add: filtersOnly(c.Add), Remove: c.Remove})
	case *PlainSubscribe:
		data = Encode(&PlainSubscribe{By: Owner{Session: c.By.Session}, Add: filtersOnly(c.Add), Remove: c.Remove})
	default:
		data = Encode(c)
	}
	return sha256.Sum256(data)
}

func filtersOnly(all []Subscription) (filters []Subscription) {
	for _, s := range all {
		filters = append(filters, Subscription{Filter: s.Filter})
	}
	return filters
}

// Describe returns the kind and the subject of an encoded command for operators. It contains no content.
func Describe(data []byte) string {
	c := Inner(data)
	if c == nil {
		return "an unreadable command"
	}
	kind := reflect.TypeOf(c).Elem().Name()
	if a, isAppend := c.(*Append); isAppend {
		return fmt.Sprintf("%s by user %q in room %q", kind, a.From.User, a.Room.NS+"/"+a.Room.Room)
	}
	if ns := WrittenNamespace(c); ns != "" {
		return fmt.Sprintf("%s in namespace %q", kind, ns)
	}
	return kind
}
