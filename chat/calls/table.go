package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// NewTable joins the rows of c and of other packages into a table with the configuration of c.
func NewTable(c *Calls, rows ...*rpc.Call) (*rpc.Table, error) {
	return rpc.NewTable(rpc.Config{
		Timeout: c.cfg.RPCWait, Refusals: c.cfg.Refusals, Events: c.cfg.Events, Logger: c.log,
		ForPrograms: map[string]rpc.Method{"message.post": postMethod(c.Post), "broadcast.post": postMethod(c.Broadcast)},
	}, rows...)
}

// postMethod returns a method whose params are a room and the keys of an envelope.
func postMethod(post func(context.Context, auth.Identity, PostInput) (Posted, error)) rpc.Method {
	return func(ctx context.Context, id auth.Identity, params json.RawMessage) (any, error) {
		var keys map[string]json.RawMessage
		var room string
		if json.Unmarshal(params, &keys) != nil || keys["room"] != nil && json.Unmarshal(keys["room"], &room) != nil {
			return nil, problem.New(problem.BadPayload, `params must be like {"room":"lobby","data":{"text":"hello"}}.`)
		}
		delete(keys, "room")
		body, err := rpc.Encode(keys)
		if err != nil {
			return nil, err
		}
		return post(ctx, id, PostInput{Room: room, ContentType: "application/json", Body: body})
	}
}
