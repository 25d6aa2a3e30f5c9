package api

import (
	"context"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Live takes what clients send each other without storing it; *broker.Broker implements it.
type Live interface {
	PublishLive(l *publish.Live)
	Cheer(room storage.RoomKey, name string) *problem.Problem
}

// publishLive publishes a live value or a cheer.
func (a *API) publishLive(action publish.Action) error {
	switch {
	case a.cfg.Live == nil:
		return problem.New(problem.Unsupported, "This node does not accept live values over HTTP.")
	case action.Live != nil:
		a.cfg.Live.PublishLive(action.Live)
	case action.Cheer != nil:
		if bad := a.cfg.Live.Cheer(action.Cheer.Room, action.Cheer.Name); bad != nil {
			return bad
		}
	}
	return nil
}

// call makes a call whose topic and payload are those of an MQTT client.
func (a *API) call(ctx context.Context, c *publish.Call) (publishAnswer, error) {
	request, bad := rpc.ParseRequest(c.Payload)
	if bad != nil {
		return publishAnswer{}, bad
	}
	done, err := a.budgets.read(ctx)
	if err != nil {
		return publishAnswer{}, err
	}
	defer done()
	visitOf(ctx).isDone = true // Dispatch records the call under its own name
	result, err := a.cfg.Table.Dispatch(ctx, identityOf(ctx), c.Method, request.Params)
	if err != nil {
		return publishAnswer{}, err
	}
	return publishAnswer{Reply: rpc.AppendReply(nil, request.ID, result, nil)}, nil
}
