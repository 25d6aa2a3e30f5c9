package auth

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/text"
)

const noGuests = "guests are not admitted here"

// GuestsAdmitted reports whether auth.guest allows clients without a user name.
func (c *Chain) GuestsAdmitted() bool { return c.cfg.Guest != GuestOff }

// Guest returns a new guest with a random name, which lasts as long as one connection. The error is a *Refusal.
func (c *Chain) Guest(ctx context.Context) (Identity, error) {
	if refusal := c.admitGuest(ctx, hooks.Guest{}, CodeUnauthenticated, "a username is needed here"); refusal != nil {
		return Identity{}, refusal
	}
	return c.begin(Identity{Namespace: c.cfg.DefaultNamespace, User: newGuestName(), Guest: true, Method: MethodGuest})
}

// GuestToken returns a token for a new guest, who keeps the same user name while it is valid. name is the display name,
// "" for none. A ttl of 0 or less means the configured one. The error is a *Refusal.
func (c *Chain) GuestToken(
	ctx context.Context, name string, ttl time.Duration,
) (token, user string, expires time.Time, err error) {
	if name != "" && !ValidDisplayName(name) {
		return "", "", time.Time{}, refuse(CodeBadPayload, displayNameRule)
	}
	if text.NamesBroker(name) {
		return "", "", time.Time{}, refuse(CodeBadPayload, "the display name looks like a reserved name; choose another")
	}
	if refusal := c.admitGuest(ctx, hooks.Guest{Name: name}, CodeForbidden, noGuests); refusal != nil {
		return "", "", time.Time{}, refusal
	}
	if ttl <= 0 {
		ttl = c.cfg.GuestTTL
	}
	id := Identity{Namespace: c.cfg.DefaultNamespace, User: newGuestName(), Name: name}
	token, expires, err = c.broker.issue(id, useGuest, "", max(ttl, time.Second))
	if err != nil {
		return "", "", time.Time{}, err
	}
	return token, id.User, expires, nil
}

// mayHaveGuests reports whether auth.guest or a hook can admit a guest.
func (c *Chain) mayHaveGuests() bool { return c.GuestsAdmitted() || c.cfg.GuestHook != nil }

type clientIDKey struct{}

// admitGuest asks the hook about a guest, and then auth.guest. A refusal has the code, and without a reason of the hook
// the title. ctx has the address, and for a CONNECT the client id.
func (c *Chain) admitGuest(ctx context.Context, g hooks.Guest, code, title string) *Refusal {
	admit, err := false, error(nil)
	if hook := c.cfg.GuestHook; hook != nil {
		g.Addr = AddrOf(ctx)
		g.ClientID, _ = ctx.Value(clientIDKey{}).(string)
		callAround(ctx, func() { admit, err = hook.CheckGuest(ctx, g) })
	}
	if refusal, ok := errors.AsType[*hooks.Refusal](err); ok {
		r := refuse(code, cmp.Or(refusal.Reason, title))
		r.IsOfGuestHook = true
		return r
	}
	switch {
	case err != nil:
		c.hookFailures.Do(func() { c.log.Warn("the guest hook failed; guests are asked to try again", "err", err) })
		return &Refusal{Code: CodeNoQuorum, Title: "this node cannot check guests now, try again", RetryAfter: time.Second}
	case !admit && !c.GuestsAdmitted():
		return refuse(code, title+" (auth.guest is off)")
	}
	return nil
}

// identifyAdmitted is identify, and also asks whether the guest of a token is admitted.
func (c *Chain) identifyAdmitted(ctx context.Context, t token, byBroker bool) (Identity, error) {
	id, err := c.identify(t, byBroker)
	if err == nil && !byBroker {
		if refusal := c.refuseUncreated(ctx, id.Namespace); refusal != nil {
			return Identity{}, refusal
		}
	}
	if err != nil || !id.Guest {
		return id, err
	}
	g := hooks.Guest{User: id.User, Name: id.Name}
	if refusal := c.admitGuest(ctx, g, CodeUnauthenticated, noGuests); refusal != nil {
		return Identity{}, refusal
	}
	return id, nil
}
