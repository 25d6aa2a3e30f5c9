package transfer

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/chattest"
)

type rig struct {
	*chattest.Rig
	*Service
}

var (
	as  = chattest.As
	key = chattest.Key
)

func newRig(t testing.TB) *rig {
	r := chattest.NewRig(t, calls.Config{})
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
