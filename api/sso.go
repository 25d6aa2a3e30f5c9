package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/sso"
	"github.com/madang-chat/madang/hooks/auth"
)

type ssoStartRequest struct {
	Body sso.StartInput
}

type ssoFinishRequest struct {
	Body sso.FinishInput
}

// registerSSO adds the steps of single sign-on. The OpenAPI document hides them, because they work only for the node's
// own pages.
func (a *API) registerSSO(h huma.API) {
	s := a.cfg.SSO
	if s == nil {
		return
	}
	step := func(name string) huma.Operation {
		return huma.Operation{
			OperationID: "oidc." + name, Method: http.MethodPost, Path: "/auth/oidc/" + name, Hidden: true,
			MaxBodyBytes: maxSmallBody, Middlewares: huma.Middlewares{a.address},
		}
	}
	huma.Register(h, step("start"), func(_ context.Context, in *ssoStartRequest) (*answer[sso.Attempt], error) {
		return answered(s.Start(in.Body))
	})
	huma.Register(h, step("finish"), func(ctx context.Context, in *ssoFinishRequest) (*answer[sso.SignedOn], error) {
		return answered(s.Finish(ctx, auth.AddrOf(ctx), in.Body))
	})
	a.mux.HandleFunc("GET "+sso.CallbackPath, func(w http.ResponseWriter, r *http.Request) {
		page, err := s.Callback(r.URL.Query())
		if err != nil {
			a.writeProblem(w, rpc.ProblemFrom(err))
			return
		}
		w.Header().Set("Location", page)
		w.WriteHeader(http.StatusSeeOther)
	})
}
