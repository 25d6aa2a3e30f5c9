package auth

import (
	"context"
	"encoding/json"
	"strconv"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// VerifyExpired returns the identity of a user's token that has expired within PushIdleLimit and is otherwise valid.
// The identity has no roles, and must be used for nothing but its own logout. The error is a *Refusal.
func (c *Chain) VerifyExpired(ctx context.Context, token string) (Identity, error) {
	t, byBroker, refusal := c.verify(ctx, token)
	if refusal != nil {
		return Identity{}, refusal
	}
	expires, _ := t.claims().seconds("exp")
	if expires.IsZero() || clock.Since(expires) > PushIdleLimit {
		return Identity{}, errExpired()
	}
	t.claims()["exp"] = json.Number(strconv.FormatInt(clock.Now().Add(time.Minute).Unix(), 10))
	id, err := c.identify(t, byBroker)
	if err != nil {
		return Identity{}, err
	}
	if id.Guest || id.Visitor {
		return Identity{}, errExpired()
	}
	id.Expires, id.Admin, id.Auditor, id.Claims = expires, false, false, nil
	return id, nil
}
