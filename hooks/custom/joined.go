package custom

import (
	"bytes"
	"context"

	"github.com/madang-chat/madang/hooks"
)

// Each of these types joins the hooks of one kind.
type (
	loginHooks     struct{ *runner[hooks.LoginHook] }
	messageHooks   struct{ *runner[hooks.MessageHook] }
	eventHooks     struct{ *runner[hooks.EventHook] }
	guestHooks     struct{ *runner[hooks.GuestHook] }
	deletionHooks  struct{ *runner[hooks.DeletionHook] }
	reactionHooks  struct{ *runner[hooks.ReactionHook] }
	userEventHooks struct{ *runner[hooks.UserEventHook] }
)

// CheckLogin returns the first answer that accepts, refuses or fails.
func (h loginHooks) CheckLogin(ctx context.Context, l hooks.Login) (*hooks.Account, error) {
	var account *hooks.Account
	// All logins have one share, since a client can name any namespace.
	err := h.run(ctx, "", func(ctx context.Context, hook hooks.LoginHook) (done bool, err error) {
		account, err = hook.CheckLogin(ctx, l)
		return account != nil, err
	})
	if err != nil {
		return nil, err
	}
	return account, nil
}

// CheckMessage passes the message through all hooks. They get a copy, since a late hook may still change it. m is
// changed only if they all accept it.
func (h messageHooks) CheckMessage(ctx context.Context, m *hooks.Message) error {
	sent, data, meta := *m, bytes.Clone(m.Data), bytes.Clone(m.Meta)
	err := h.run(ctx, m.Namespace, func(ctx context.Context, hook hooks.MessageHook) (done bool, err error) {
		own := sent
		own.Fields, own.Data, own.Meta = bytes.Clone(sent.Fields), data, meta
		err = hook.CheckMessage(ctx, &own)
		data, meta = own.Data, own.Meta
		return false, err
	})
	if err == nil {
		m.Data, m.Meta = data, meta
	}
	return err
}

// HandleEvent passes the event to all hooks, until one fails. Each gets a copy of the data, which the store's cache
// shares with subscribers.
func (h eventHooks) HandleEvent(ctx context.Context, e hooks.Event) error {
	return h.run(ctx, e.Namespace, func(ctx context.Context, hook hooks.EventHook) (done bool, err error) {
		own := e
		own.Data = bytes.Clone(e.Data)
		return false, hook.HandleEvent(ctx, own)
	})
}

// CheckGuest returns the first answer that admits, refuses or fails.
func (h guestHooks) CheckGuest(ctx context.Context, g hooks.Guest) (bool, error) {
	admit := false
	err := h.run(ctx, "", func(ctx context.Context, hook hooks.GuestHook) (done bool, err error) {
		admit, err = hook.CheckGuest(ctx, g)
		return admit, err
	})
	return err == nil && admit, err
}

// CheckDeletion asks all hooks, until one refuses or fails.
func (h deletionHooks) CheckDeletion(ctx context.Context, d hooks.Deletion) error {
	return h.run(ctx, d.Namespace, func(ctx context.Context, hook hooks.DeletionHook) (done bool, err error) {
		return false, hook.CheckDeletion(ctx, d)
	})
}

// CheckReaction asks all hooks, until one refuses or fails.
func (h reactionHooks) CheckReaction(ctx context.Context, r hooks.Reaction) error {
	return h.run(ctx, r.Namespace, func(ctx context.Context, hook hooks.ReactionHook) (done bool, err error) {
		return false, hook.CheckReaction(ctx, r)
	})
}

// HandleUserEvent passes the event to all hooks, until one fails. Each gets a copy of the data, which webhooks share.
func (h userEventHooks) HandleUserEvent(ctx context.Context, e hooks.Event) error {
	return h.run(ctx, e.Namespace, func(ctx context.Context, hook hooks.UserEventHook) (done bool, err error) {
		own := e
		own.Data = bytes.Clone(e.Data)
		return false, hook.HandleUserEvent(ctx, own)
	})
}

// noEventHook ignores all events.
type noEventHook struct{}

func (noEventHook) HandleEvent(context.Context, hooks.Event) error { return nil }
