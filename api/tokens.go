package api

import (
	"context"
	"net/http"
	"net/netip"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/hooks/auth"
)

// maxSmallBody limits the size of all bodies that are not messages.
const maxSmallBody = 64 << 10

// smallReadTimeout is the time for the client to send such a body.
const smallReadTimeout = 5 * time.Second

type loginRequest struct {
	Body accounts.LoginInput
	addr netip.Addr
}

// Resolve stores the address of the client.
func (l *loginRequest) Resolve(ctx huma.Context) []error {
	l.addr = auth.AddrOf(ctx.Context())
	return nil
}

// address stores the client address in the context, for Resolve and the guest hook.
func (a *API) address(ctx huma.Context, next func(huma.Context)) {
	r, _ := humago.Unwrap(ctx)
	next(huma.WithContext(ctx, auth.WithAddr(ctx.Context(), a.cfg.Address(r))))
}

type renewRequest struct {
	Body accounts.RenewInput
	addr netip.Addr
}

// Resolve stores the address of the client.
func (r *renewRequest) Resolve(ctx huma.Context) []error {
	r.addr = auth.AddrOf(ctx.Context())
	return nil
}

type guestRequest struct {
	Body *accounts.GuestInput
}

type answer[T any] struct {
	Body T
}

// answered converts the result of a call into an answer.
func answered[T any](v T, err error) (*answer[T], error) {
	if err != nil {
		return nil, fail(err)
	}
	return &answer[T]{v}, nil
}

// errorsOf returns the error statuses of an operation: the common ones and those in more.
func errorsOf(more ...int) []int {
	return append([]int{
		http.StatusBadRequest, http.StatusUnauthorized, http.StatusTooManyRequests, http.StatusInternalServerError,
		http.StatusServiceUnavailable,
	}, more...)
}

// bodyErrors is errorsOf for operations with a JSON body.
func bodyErrors(more ...int) []int {
	return errorsOf(append([]int{
		http.StatusRequestTimeout, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType,
	}, more...)...)
}

func (a *API) registerTokens(h huma.API) {
	c := a.cfg.Logins
	huma.Register(h, huma.Operation{
		OperationID: "login", Method: http.MethodPost, Path: "/auth/login", Tags: []string{"auth"},
		Summary:      "Get a token for a user and password",
		MaxBodyBytes: maxSmallBody, Errors: bodyErrors(), Middlewares: huma.Middlewares{a.address},
	}, func(ctx context.Context, in *loginRequest) (*answer[accounts.Token], error) {
		login := &visitOf(ctx).login
		login.NS, login.User = auth.LoggedLogin(in.Body.User, a.cfg.DefaultNamespace)
		login.Device = in.Body.Device
		return answered(c.Login(ctx, in.addr, in.Body))
	})
	huma.Register(h, huma.Operation{
		OperationID: "renew", Method: http.MethodPost, Path: "/auth/renew", Tags: []string{"auth"},
		Summary:      "Get a new token for a refresh token, without the password",
		MaxBodyBytes: maxSmallBody, Errors: bodyErrors(), Middlewares: huma.Middlewares{a.address},
	}, func(ctx context.Context, in *renewRequest) (*answer[accounts.Token], error) {
		return answered(c.Renew(ctx, in.addr, in.Body))
	})
	huma.Register(h, huma.Operation{
		OperationID: "guest", Method: http.MethodPost, Path: "/auth/guest", Tags: []string{"auth"},
		Summary:       "Get a token that gives a guest a stable identity",
		DefaultStatus: http.StatusCreated, MaxBodyBytes: maxSmallBody, Errors: bodyErrors(http.StatusForbidden),
		Middlewares: huma.Middlewares{a.address},
	}, func(ctx context.Context, in *guestRequest) (*answer[accounts.GuestToken], error) {
		if in.Body == nil {
			in.Body = &accounts.GuestInput{}
		}
		return answered(c.GuestToken(ctx, *in.Body))
	})
}

var (
	_ huma.Resolver = (*loginRequest)(nil)
	_ huma.Resolver = (*renewRequest)(nil)
)
