package accounts

import (
	"testing"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/chattest"
)

type rig struct {
	*chattest.Rig
	*Service
}

var as = chattest.As

// newRig sets Calls, Store and Auth of cfg. Users may set their attributes bio and avatar.
func newRig(t testing.TB, cfg Config) *rig {
	r := chattest.NewRig(t, calls.Config{OwnAttributes: []string{"bio", "avatar"}})
	cfg.Calls, cfg.Store, cfg.Auth = r.Calls, r.Log.Store, &callstest.Tokens{}
	s := New(cfg)
	r.Join(s.Rows()...)
	return &rig{r, s}
}
