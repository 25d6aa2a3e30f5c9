package transfer

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/accounts"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/calls/callstest"
	"github.com/madang-chat/madang/hooks/hookstest"
)

type rig struct {
	*hookstest.Rig
	*Service
}

var (
	as  = hookstest.As
	key = hookstest.Key
)

func newRig(t testing.TB) *rig {
	r := hookstest.NewRig(t, calls.Config{})
	r.Join(accounts.New(accounts.Config{Calls: r.Calls, Store: r.Log.Store, Auth: &callstest.Tokens{}}).Rows()...)
	return &rig{r, New(Config{Calls: r.Calls, Store: r.Log.Store})}
}

// tryPost sends an envelope.
func (r *rig) tryPost(token, room, body string) (calls.Posted, error) {
	in := calls.PostInput{Room: room, ContentType: "application/json", Body: []byte(body)}
	return r.Calls.Post(r.T.Context(), as(token), in)
}

func (r *rig) post(token, room, body string) calls.Posted {
	r.T.Helper()
	p, err := r.tryPost(token, room, body)
	if err != nil {
		r.T.Fatalf("%s: %v", body, err)
	}
	return p
}

func (r *rig) importRoom(token, room, file string) (ImportedRoom, error) {
	return r.ImportRoom(r.T.Context(), as(token), room, strings.NewReader(file))
}
