package hooks_test

import (
	"context"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/calls/callstest"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// rooms is a store whose reads can fail, and in which tests can freeze rooms and make users operators without a
// command.
type rooms struct {
	*storage.Store
	log       *callstest.Log
	frozen    map[string]bool
	operators map[string]string // room -> user
	err       error
}

func (r *rooms) Room(k storage.RoomKey) (*storage.Room, error) {
	if r.err != nil {
		return nil, r.err
	}
	room, err := r.Store.Room(k)
	if room != nil && r.frozen[k.Room] {
		cold := *room
		cold.Frozen = true
		room = &cold
	}
	return room, err
}

func (r *rooms) Member(k storage.RoomKey, user string) (command.Member, error) {
	if r.err != nil {
		return command.Member{}, r.err
	}
	if user != "" && r.operators[k.Room] == user {
		return command.Member{Role: command.RoleOperator}, nil
	}
	return r.Store.Member(k, user)
}

// memberFails is a store that can read rooms but not their members.
type memberFails struct{ *rooms }

func (memberFails) Member(storage.RoomKey, string) (command.Member, error) {
	return command.Member{}, errors.New("disk on fire")
}

// newRules returns rules for rooms that alice owns. These are pub, open (guests may write), shut (guests may not read),
// priv and dm~alice~bob. In priv, bob is a member and oscar an operator. fpub, fopen and fpriv are frozen.
func newRules(t testing.TB) (*hooks.Publishing, *rooms) {
	t.Helper()
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	alice := command.Actor{User: "alice"}
	for _, c := range []command.Command{
		&command.RoomCreate{Room: key("pub"), By: alice, Kind: command.Public},
		&command.RoomCreate{Room: key("open"), By: alice, Kind: command.Public, Guest: command.GuestWrite},
		&command.RoomCreate{Room: key("shut"), By: alice, Kind: command.Public, Guest: command.GuestNone},
		&command.RoomCreate{Room: key("priv"), By: alice, Kind: command.Private},
		&command.Append{
			Room: key("dm~alice~bob"), From: alice, Type: "text", Tail: []byte(`,"data":{"text":"hi"}`), AutoCreate: command.Direct,
		},
		&command.RoomCreate{Room: key("fpub"), By: alice, Kind: command.Public},
		&command.RoomCreate{Room: key("fopen"), By: alice, Kind: command.Public, Guest: command.GuestWrite},
		&command.RoomCreate{Room: key("fpriv"), By: alice, Kind: command.Private},
		&command.Join{Room: key("priv"), By: command.Actor{User: "bob", Admin: true}},
		&command.Join{Room: key("fpriv"), By: command.Actor{User: "bob", Admin: true}},
	} {
		if r := log.Apply(c); r.Outcome != command.Done {
			t.Fatalf("%T: %+v", c, r)
		}
	}
	store := &rooms{
		Store:     log.Store,
		log:       log,
		frozen:    map[string]bool{"fpub": true, "fopen": true, "fpriv": true},
		operators: map[string]string{"priv": "oscar", "fpub": "oscar", "fpriv": "oscar"},
	}
	c := calls.New(calls.Config{Log: log, Store: store, Auth: &callstest.Tokens{}})
	return &hooks.Publishing{Access: hooks.Access{Rooms: store}, Posting: c}, store
}

func key(room string) storage.RoomKey { return storage.RoomKey{NS: "chat", Room: room} }

// as returns the identity for a token of callstest.Tokens; "" is a guest without a token.
func as(token string) auth.Identity {
	tokens := &callstest.Tokens{}
	if token == "" {
		id, err := tokens.Guest()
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
