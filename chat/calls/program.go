package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// Run is Dispatch for a Go program in the node's process. It also runs the rows that have only an HTTP route, if they take
// and return JSON.
func (t *Table) Run(ctx context.Context, id auth.Identity, name string, params json.RawMessage) (json.RawMessage, error) {
	own := map[string]Method{"message.post": postMethod(t.calls.Post), "broadcast.post": postMethod(t.calls.Broadcast)}
	if row := t.Find(name); row != nil && row.run != nil {
		own[name] = row.method
	} else if row != nil && own[name] == nil {
		return nil, problem.New(problem.Unsupported, "The call %s needs a connection of its own; make it over HTTP or MQTT.", name)
	}
	return t.dispatch(ctx, id, name, params, own)
}

// postMethod returns a method whose params are a room and the keys of an envelope.
func postMethod(post func(context.Context, auth.Identity, PostInput) (Posted, error)) Method {
	return func(ctx context.Context, id auth.Identity, params json.RawMessage) (any, error) {
		var keys map[string]json.RawMessage
		var room string
		if json.Unmarshal(params, &keys) != nil || keys["room"] != nil && json.Unmarshal(keys["room"], &room) != nil {
			return nil, problem.New(problem.BadPayload, `params must be like {"room":"lobby","data":{"text":"hello"}}.`)
		}
		delete(keys, "room")
		body, err := Encode(keys)
		if err != nil {
			return nil, err
		}
		return post(ctx, id, PostInput{Room: room, ContentType: "application/json", Body: body})
	}
}
