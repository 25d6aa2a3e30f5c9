// Package command defines the commands of the replicated log and their encoding. A command is one change that a client,
// a node or the leader makes to the data of package storage.
package command

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/internal/wire"
)

// Command is one change of the replicated state. Each command changes one room, one user or one session, so that rooms
// can later be spread over several Raft groups. A FollowUp carries the effects of a room's change to users.
//
// The encoding is one byte version (1), one byte kind, then the struct as CBOR with integer keys. Keys are never
// reused. Append and Claimed have their own encodings.
type Command interface {
	// valid reports whether the names in the command can be part of keys and of JSON without escapes. Client ids and
	// cids may contain any character.
	valid() bool
}

const version = 1

// ErrDamaged is returned for bytes that are not a command. A node that finds them in the log must stop, until an
// operator skips them.
var ErrDamaged = errors.New("command is damaged")

// Valid reports whether the names in a command can be part of keys and JSON. The broker refuses invalid names earlier;
// this check protects the stored data of all nodes if a broker fails to do so.
func Valid(c Command) bool { return c.valid() }

// Encode returns the bytes of c for the log.
func Encode(c Command) []byte {
	if w, ok := c.(*Claimed); ok {
		return w.encode()
	}
	return encodeAfter(nil, c)
}

// encodeAfter returns a copy of head, followed by the bytes of c.
func encodeAfter(head []byte, c Command) []byte {
	if a, ok := c.(*Append); ok {
		size := len(head) + 64 + len(a.Room.NS) + len(a.Room.Room) + len(a.From.User) + len(a.From.Name) + len(a.Device) +
			len(a.Type) + len(a.CID) + len(a.Tail)
		return a.appendTo(append(append(make([]byte, 0, size), head...), version, kindAppend))
	}
	body := wire.Marshal(c)
	out := append(make([]byte, 0, len(head)+2+len(body)), head...)
	return append(append(out, version, KindOf(c)), body...)
}

// Decode reads a command. The result does not alias data.
func Decode(data []byte) (Command, error) {
	c, err := DecodeShared(data, new(Append))
	if a, ok := unwrap(c).(*Append); ok && err == nil {
		a.Tail = bytes.Clone(a.Tail)
	}
	return c, err
}

// DecodeShared is like Decode, but an Append is decoded into a, and its Tail aliases data.
func DecodeShared(data []byte, a *Append) (Command, error) {
	if r := wire.Record(data, version); r.Bad || len(data) < 2 {
		return nil, fmt.Errorf("command: %w", r.Fault(ErrDamaged))
	}
	if data[1] == kindAppend {
		return a, a.decode(data[2:])
	}
	if data[1] == kindClaimed {
		return decodeClaimed(data, a)
	}
	r := rows[data[1]]
	if r == nil {
		return nil, fmt.Errorf("command: %w (kind %d)", wire.ErrNewer, data[1])
	}
	c := r.empty()
	if err := wire.Unmarshal(data[2:], c); errors.Is(err, wire.ErrNewer) {
		return nil, fmt.Errorf("command of kind %d: %w", data[1], err)
	} else if err != nil {
		return nil, fmt.Errorf("%w: kind %d: %w", ErrDamaged, data[1], err)
	}
	return c, nil
}

// Actor is the user who requests a change, as the broker knows them. Apply adds their role in the room.
type Actor struct {
	User  string `cbor:"1,keyasint"`
	Name  string `cbor:"2,keyasint,omitempty"`
	Level *int64 `cbor:"3,keyasint,omitempty"`
	Admin bool   `cbor:"4,keyasint,omitempty"` // admin of the namespace: has all rights of an owner
	Guest bool   `cbor:"5,keyasint,omitempty"`
}

// SessionID identifies a session: one device of one user.
type SessionID struct {
	NS     string `cbor:"1,keyasint"`
	User   string `cbor:"2,keyasint"`
	Client string `cbor:"3,keyasint"`
}

// RoomKey identifies a room.
type RoomKey struct {
	NS   string `cbor:"1,keyasint"`
	Room string `cbor:"2,keyasint"`
}

// in returns the key of the actor in the namespace of the room.
func (a *Actor) in(k RoomKey) UserKey { return UserKey{NS: k.NS, User: a.User} }
