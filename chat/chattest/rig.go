package chattest

import (
	"encoding/json"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Rig makes calls on a real store in memory. Its callers are the tokens of callstest.Tokens.
type Rig struct {
	*rpc.Table
	T     testing.TB
	Log   *callstest.Log
	Calls *calls.Calls
}

var limits = limit.Limits{Message: 256 << 10}

// NewRig returns a rig with the calls of package calls. It sets Log, Store and Auth of cfg.
func NewRig(t testing.TB, cfg calls.Config) *Rig {
	t.Helper()
	log := callstest.NewLog(t, storage.Options{Dir: "data", FS: vfs.NewMem()})
	cfg.Log, cfg.Store, cfg.Auth, cfg.Limits = log, log.Store, &callstest.Tokens{}, limits.Fixed
	r := &Rig{T: t, Log: log, Calls: calls.New(cfg)}
	r.Join()
	return r
}

// Join gives the rig a table that also has the rows of other packages.
func (r *Rig) Join(rows ...*rpc.Call) {
	r.T.Helper()
	table, err := calls.NewTable(r.Calls, append(r.Calls.Rows(), rows...)...)
	if err != nil {
		r.T.Fatal(err)
	}
	r.Table = table
}

// Call returns the result of an rpc, or its refusal.
func (r *Rig) Call(token, method, params string) (string, *problem.Problem) {
	out, err := r.Dispatch(r.T.Context(), As(token), method, json.RawMessage(params))
	if err != nil {
		return "", rpc.ProblemFrom(err)
	}
	if !json.Valid(out) {
		r.T.Fatalf("%s: no JSON: %s", method, out)
	}
	return string(out), nil
}

// Must is Call, but a refusal ends the test.
func (r *Rig) Must(token, method, params string) string {
	r.T.Helper()
	out, p := r.Call(token, method, params)
	if p != nil {
		r.T.Fatalf("%s %s %s: %v", token, method, params, p)
	}
	return out
}
