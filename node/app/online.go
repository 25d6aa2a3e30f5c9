package app

import (
	"context"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/storage"
)

// online gives the calls access to the broker's presence. The broker does not exist yet when the calls are built,
// because it depends on them.
type online struct{ a *App }

func (o online) UserPresence(ns, user string) calls.UserPresence {
	return o.a.broker.UserPresence(ns, user)
}

func (o online) RoomPresence(k storage.RoomKey) calls.RoomPresence { return o.a.broker.RoomPresence(k) }

func (o online) RoomUsers(
	ctx context.Context, k storage.RoomKey, after string, limit int,
) ([]calls.OnlineUser, bool, []string) {
	return o.a.broker.RoomUsers(ctx, k, after, limit)
}

func (o online) Occupied(ns, after string) []string { return o.a.broker.Occupied(ns, after) }

func (o online) Connected(ctx context.Context, ns, user string) ([]calls.Connected, []string) {
	return o.a.broker.Connected(ctx, ns, user)
}

func (o online) Disconnect(ctx context.Context, ns, user, device, except string) []string {
	return o.a.broker.Disconnect(ctx, ns, user, device, except)
}

func (o online) Signal(ctx context.Context, ns, user, device, except string, payload []byte) (int, []string) {
	return o.a.broker.Signal(ctx, ns, user, device, except, payload)
}
