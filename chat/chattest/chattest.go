// Package chattest has a store with rooms of every kind, and identities, for the tests of the rules.
package chattest

import (
	"context"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Rooms is a store whose reads can fail, and in which tests can freeze rooms and make users operators without a
// command.
type Rooms struct {
	*storage.Store
	Log       *callstest.Log
	frozen    map[string]bool
	operators map[string]string // room -> user
	Err       error             // returned by every read
}

// Room returns the room, frozen if the test says so.
func (r *Rooms) Room(k storage.RoomKey) (*storage.Room, error) {
	if r.Err != nil {
		return nil, r.Err
	}
	room, err := r.Store.Room(k)
	if room != nil && r.frozen[k.Room] {
		cold := *room
		cold.Frozen = true
		room = &cold
	}
	return room, err
}

// Member returns the member, as an operator if the test says so.
func (r *Rooms) Member(k storage.RoomKey, user string) (command.Member, error) {
	if r.Err != nil {
		return command.Member{}, r.Err
	}
	if user != "" && r.operators[k.Room] == user {
		return command.Member{Role: command.RoleOperator}, nil
	}
	return r.Store.Member(k, user)
}

// MemberFails is a store that can read rooms but not their members.
type MemberFails struct{ *Rooms }

// Member always fails.
func (MemberFails) Member(storage.RoomKey, string) (command.Member, error) {
	return command.Member{}, errors.New("disk on fire")
}

// NewRules returns rules for rooms that alice owns. These are pub, open (guests may write), shut (guests may not read),
// priv and dm~alice~bob. In priv, bob is a member and oscar an operator. fpub, fopen and fpriv are frozen.
func NewRules(t testing.TB) (*publish.Rules, *Rooms) {
	t.Helper()
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	alice := command.Actor{User: "alice"}
	for _, c := range []command.Command{
		&command.RoomCreate{Room: Key("pub"), By: alice, Kind: command.Public, Guest: command.GuestRead},
		&command.RoomCreate{Room: Key("open"), By: alice, Kind: command.Public, Guest: command.GuestWrite},
		&command.RoomCreate{Room: Key("shut"), By: alice, Kind: command.Public, Guest: command.GuestNone},
		&command.RoomCreate{Room: Key("priv"), By: alice, Kind: command.Private},
		&command.Append{
			Room: Key("dm~alice~bob"), From: alice, Type: "text", Tail: []byte(`,"data":{"text":"hi"}`), AutoCreate: command.Direct,
		},
		&command.RoomCreate{Room: Key("fpub"), By: alice, Kind: command.Public, Guest: command.GuestRead},
		&command.RoomCreate{Room: Key("fopen"), By: alice, Kind: command.Public, Guest: command.GuestWrite},
		&command.RoomCreate{Room: Key("fpriv"), By: alice, Kind: command.Private},
		&command.Join{Room: Key("priv"), By: command.Actor{User: "bob", Admin: true}},
		&command.Join{Room: Key("fpriv"), By: command.Actor{User: "bob", Admin: true}},
	} {
		if r := log.Apply(c); r.Outcome != command.Done {
			t.Fatalf("%T: %+v", c, r)
		}
	}
	store := &Rooms{
		Store:     log.Store,
		Log:       log,
		frozen:    map[string]bool{"fpub": true, "fopen": true, "fpriv": true},
		operators: map[string]string{"priv": "oscar", "fpub": "oscar", "fpriv": "oscar"},
	}
	c := calls.New(calls.Config{Log: log, Store: log.Store, Auth: &callstest.Tokens{}, Limits: limits.Fixed})
	return &publish.Rules{Access: access.Access{Rooms: store}, Posting: c}, store
}

// Key returns the key of a room in the default namespace.
func Key(room string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: room} }

// As returns the identity for a token of callstest.Tokens; "" is a guest without a token.
func As(token string) auth.Identity {
	tokens := &callstest.Tokens{}
	if token == "" {
		id, err := tokens.Guest(context.Background())
		if err != nil {
			panic(err)
		}
		return id
	}
	id, err := tokens.VerifyToken(context.Background(), token)
	if err != nil {
		panic(err)
	}
	return id
}
