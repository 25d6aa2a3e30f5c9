package api

import (
	"context"
	"net/http"
	"net/netip"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/problem"
)

// bearer is the name of the security scheme. An operation without it does not identify the caller.
const bearer = "bearer"

// byToken marks an operation that identifies the caller. A caller without a token is a guest.
var byToken = []map[string][]string{{bearer: {}}, {}}

// maxToken limits the size of the header. Tokens with 4096-bit keys and many claims are much smaller.
const maxToken = 16 << 10

// nobody marks an operation that needs no token, even if the node refuses guests.
var nobody = map[string]any{"nobody": true}

type identityKey struct{}

// identify authenticates the caller before any body is read.
func (a *API) identify(ctx huma.Context, next func(huma.Context)) {
	if len(ctx.Operation().Security) == 0 {
		next(ctx)
		return
	}
	r, w := humago.Unwrap(ctx)
	addr := a.cfg.Address(r)
	r = r.WithContext(auth.WithAddr(r.Context(), addr))
	var id auth.Identity
	var err error
	if link := linkOf(ctx.Operation(), r); link != "" {
		id, err = a.cfg.Files.Identify(ctx.Param("room"), ctx.Param("id"), link)
	} else {
		id, err = a.caller(r, ctx.Operation())
	}
	if err != nil && ctx.Operation().OperationID == "logout" && rpc.ProblemFrom(err).Code == problem.TokenExpired {
		id, err = a.expiredCaller(r, err)
	}
	v := visitOf(ctx.Context())
	v.noteSubject(err)
	if v.isKnown = err == nil; v.isKnown {
		id, err = a.cfg.Table.Allow(id, ctx.Operation().OperationID)
		id.RequestID = requestID(r)
		v.Caller = id
	}
	if err == nil {
		err = a.cfg.Table.CheckAudit(id, v.Call)
	}
	if err != nil {
		a.writeProblem(w, rpc.ProblemFrom(err))
		return
	}
	if id.Method == auth.MethodService && id.Home == nil && a.cfg.OnAPIKey != nil && !a.cfg.Shared(addr) {
		a.cfg.OnAPIKey(addr)
	}
	ctx = huma.WithContext(ctx, auth.WithAddr(ctx.Context(), addr))
	next(huma.WithValue(ctx, identityKey{}, &who{id, addr}))
}

// who is a caller with its address.
type who struct {
	auth.Identity
	addr netip.Addr
}

// spend counts a message of that many bytes against the caller's quota, which MQTT connections share.
func (a *API) spend(ctx context.Context, bytes int) error { return a.spendOn(ctx, bytes, false) }

// spendOn is spend for a request that may be a read.
func (a *API) spendOn(ctx context.Context, bytes int, isRead bool) error {
	w, _ := ctx.Value(identityKey{}).(*who)
	if w == nil {
		return nil
	}
	refused := func(q *quota.Quota) *problem.Problem {
		defer q.Done()
		return q.Spend(bytes)
	}
	holder := quota.Holder(w.Identity, w.addr)
	if isRead {
		holder = quota.Reader(w.Identity)
	}
	// The user's quota comes first, so that a flooding user does not use up the quota of others at the address.
	if bad := refused(a.cfg.Quotas.Acquire(holder)); bad != nil {
		return bad
	}
	if bad := refused(a.ofAddress(w.addr)); bad != nil {
		return bad
	}
	return nil
}

// ofAddress returns the quota of an address, or nil if the address stands for many clients.
func (a *API) ofAddress(addr netip.Addr) *quota.Quota {
	if !addr.IsValid() || a.cfg.Shared(addr) {
		return nil
	}
	return a.cfg.Addresses.Acquire(quota.Address(addr))
}

// spendOne counts a write as one message, like the same call over MQTT.
func (a *API) spendOne(ctx huma.Context, next func(huma.Context)) {
	if err := a.spend(ctx.Context(), 0); err != nil {
		_, w := humago.Unwrap(ctx)
		a.writeProblem(w, rpc.ProblemFrom(err))
		return
	}
	next(ctx)
}

// caller returns the identity of the caller. A service key or the operator acts in the namespace of the header
// Madang-Namespace, and a key as the user of Madang-As.
func (a *API) caller(r *http.Request, op *huma.Operation) (auth.Identity, error) {
	headers := r.Header.Values("Authorization")
	ns, as := r.Header.Values("Madang-Namespace"), r.Header.Values("Madang-As")
	if op.Metadata["nobody"] != nil && len(headers)+len(ns)+len(as) == 0 {
		return auth.Identity{}, nil
	}
	id, err := a.bearer(r, headers)
	// The operator manages a namespace from outside, also before it exists and while it is suspended.
	inPath := r.PathValue("namespace")
	isFromOutside := inPath != "" && strings.Join(ns, ",") == inPath && len(as) == 0 && auth.IsOperator(id)
	if err == nil && len(ns) > 0 && !isFromOutside {
		row := a.cfg.Table.Find(op.OperationID)
		id.IsOperatorCall = row != nil && row.Has(rpc.InSuspended)
		id, err = a.cfg.Calls.Config().Auth.In(r.Context(), id, strings.Join(ns, ","))
	}
	if err == nil && len(as) > 0 {
		return a.cfg.Calls.As(id, strings.Join(as, ","))
	}
	return id, err
}

// expiredCaller returns the identity of an expired token, with which an app can still stop its pushes. It returns
// refusal if the token cannot do that.
func (a *API) expiredCaller(r *http.Request, refusal error) (auth.Identity, error) {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	id, err := a.cfg.Calls.Config().Auth.VerifyExpired(r.Context(), strings.TrimSpace(token))
	if err != nil || r.Header.Get("Madang-As") != "" {
		return auth.Identity{}, refusal
	}
	return id, nil
}

func (a *API) bearer(r *http.Request, headers []string) (auth.Identity, error) {
	if len(headers) == 0 {
		return a.cfg.Calls.Identify(r.Context(), "")
	}
	scheme, token, _ := strings.Cut(headers[0], " ")
	token = strings.TrimSpace(token)
	if len(headers) > 1 || !strings.EqualFold(scheme, "Bearer") || token == "" || len(token) > maxToken {
		return auth.Identity{}, problem.New(problem.Unauthenticated, "The header is: Authorization: Bearer TOKEN.")
	}
	return a.cfg.Calls.Identify(r.Context(), token)
}

// holderOf returns the name under which the caller of such an operation has shares.
func holderOf(ctx context.Context) quota.Name {
	if w, ok := ctx.Value(identityKey{}).(*who); ok {
		return quota.Holder(w.Identity, w.addr)
	}
	return quota.Name{}
}

// identityOf returns the identity that identify stored for an operation marked with byToken.
func identityOf(ctx context.Context) auth.Identity {
	if w, ok := ctx.Value(identityKey{}).(*who); ok {
		return w.Identity
	}
	return auth.Identity{}
}
