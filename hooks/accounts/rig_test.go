package accounts

import (
	"testing"

	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/calls/callstest"
	"github.com/madang-chat/madang/hooks/hookstest"
)

type rig struct {
	*hookstest.Rig
	*Service
}

var as = hookstest.As

// newRig sets Calls, Store and Auth of cfg. Users may set their attributes bio and avatar.
func newRig(t testing.TB, cfg Config) *rig {
	r := hookstest.NewRig(t, calls.Config{OwnAttributes: []string{"bio", "avatar"}})
	cfg.Calls, cfg.Store, cfg.Auth = r.Calls, r.Log.Store, &callstest.Tokens{}
	s := New(cfg)
	r.Join(s.Rows()...)
	return &rig{r, s}
}
