package auth

import (
	"context"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/internal/turns"
)

// gateWait limits how long a login waits for its turn to hash.
const gateWait = 10 * time.Second

// gate limits how many callers hash at once. Every hash uses one core and, with argon2id, at least 19 MiB, so a few
// hundred concurrent logins could stop a node. Further callers wait, for at most gateWait.
// Addresses take turns, and new passwords count as the zero address.
type gate struct{ *turns.Fair[netip.Addr] }

// enter waits for a turn, which Release ends. It returns a *Refusal if the wait was too long.
func (g gate) enter(ctx context.Context, origin netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, gateWait)
	defer cancel()
	if g.Acquire(ctx, origin) != nil {
		return &Refusal{Code: CodeRateLimited, Title: "too many logins at once, try again", RetryAfter: time.Second}
	}
	return nil
}
