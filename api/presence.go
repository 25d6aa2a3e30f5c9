package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/calls"
)

type userPresenceRequest struct {
	User string `path:"user" doc:"name of the user"`
}

// registerPresence adds two routes for the rpc presence.get, whose result has another type for a user than for a room.
func (a *API) registerPresence(h huma.API) {
	c := a.cfg.Calls
	huma.Register(h, a.operation("presence.get"), func(ctx context.Context, in *userPresenceRequest) (*answer[calls.PresenceOf], error) {
		return answered(c.UserPresence(ctx, identityOf(ctx), in.User))
	})
	huma.Register(h, a.operation("presence.room"), func(ctx context.Context, in *roomRequest) (*answer[calls.RoomPresence], error) {
		return answered(c.RoomPresence(ctx, identityOf(ctx), in.Room))
	})
}
