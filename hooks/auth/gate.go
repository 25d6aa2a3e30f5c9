package auth

import (
	"context"
	"time"
)

// gateWait limits how long a login waits for its turn to hash.
const gateWait = 10 * time.Second

// gate limits how many callers hash at once. Every hash uses one core and, with argon2id, at least 19 MiB, so a few
// hundred concurrent logins could stop a node. Further callers wait, for at most gateWait.
type gate chan struct{}

// enter waits for a turn, which leave ends. It returns a *Refusal if the wait was too long.
func (g gate) enter(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, gateWait)
	defer cancel()
	select {
	case g <- struct{}{}:
		return nil
	case <-ctx.Done():
		return &Refusal{Code: CodeRateLimited, Title: "too many logins at once, try again", RetryAfter: time.Second}
	}
}

func (g gate) leave() { <-g }
