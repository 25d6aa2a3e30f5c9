package api

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
)

// visit collects what the log says about a request. It is recorded when the answer begins, so that a long stream has its
// audit line at once.
type visit struct {
	rpc.Outcome
	api     *API
	request *http.Request
	login   logs.Event // of a request whose login fails
	isKnown bool       // the request has passed its login, or needs none
	isDone  bool       // it is recorded
}

type visitKey struct{}

// safeRequestID matches UUIDs, base64 and the trace ids of common proxies.
var safeRequestID = regexp.MustCompile(`^[\w.:/+=@|-]{1,128}$`)

// requestID returns the X-Request-Id of a request, or "" if it is not safe to log. A shortened id could be mistaken for
// that of another request.
func requestID(r *http.Request) string {
	if id := r.Header.Get("X-Request-Id"); safeRequestID.MatchString(id) {
		return id
	}
	return ""
}

// observe gives each request of an operation its visit.
func (a *API) observe(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	op := ctx.Operation()
	v := &visit{api: a, request: r, isKnown: len(op.Security) == 0 && !strings.HasPrefix(op.Path, "/auth/")}
	if v.Call = a.cfg.Table.Find(op.OperationID); v.Call == nil {
		v.Call = &rpc.Call{Name: op.OperationID, Method: op.Method, Path: op.Path}
	}
	if out := responseOf(w); out != nil {
		out.visit = v
	}
	next(huma.WithValue(ctx, visitKey{}, v))
	v.record()
}

// visitOf returns the visit of a request. Outside of one it returns a visit that is never recorded.
func visitOf(ctx context.Context) *visit {
	if v, ok := ctx.Value(visitKey{}).(*visit); ok {
		return v
	}
	return &visit{isDone: true}
}

// responseOf returns the response below a writer, or nil.
func responseOf(w http.ResponseWriter) *response {
	for {
		switch outer := w.(type) {
		case *response:
			return outer
		case interface{ Unwrap() http.ResponseWriter }:
			w = outer.Unwrap()
		default:
			return nil
		}
	}
}

// noteRefusal gives the visit of an answer its refusal.
func noteRefusal(w http.ResponseWriter, p *problem.Problem) {
	if out := responseOf(w); out != nil && out.visit != nil {
		out.visit.Refusal = p
	}
}

// noteSubject keeps the user of a refused token whose signature is valid.
func (v *visit) noteSubject(err error) {
	if r, ok := errors.AsType[*auth.Refusal](err); ok {
		v.login.SetSubject(r.Subject)
	}
}

// record records the request, once.
func (v *visit) record() {
	if v == nil || v.isDone {
		return
	}
	v.isDone = true
	if v.Refusal == nil && !v.Call.IsAudited(v.Caller, false) {
		return
	}
	v.Addr = logs.Addr(v.api.cfg.Address(v.request))
	if v.Refusal != nil && !v.isKnown {
		e := v.login
		e.Name, e.Addr, e.Listener = logs.LoginRefused, v.Addr, "web"
		e.SetProblem(v.Refusal)
		v.api.cfg.Events.Record(e)
		return
	}
	query := v.request.URL.Query()
	v.Param = func(name string) string {
		if value := v.request.PathValue(name); value != "" {
			return value
		}
		return query.Get(name)
	}
	v.api.cfg.Table.Record(&v.Outcome)
}

// recordPublish records a refused publish of a bulk, whose answer is no refusal.
func (v *visit) recordPublish(topic string, p *problem.Problem) {
	one := *v
	one.Topic, one.Refusal = topic, p
	one.record()
}
