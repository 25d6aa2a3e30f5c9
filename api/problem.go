package api

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// problemDetails adapts a problem to huma's errors, with headers and a schema.
type problemDetails struct{ *problem.Problem }

// GetHeaders returns Retry-After, and for status 401 WWW-Authenticate.
func (p *problemDetails) GetHeaders() http.Header {
	h := http.Header{}
	if s := p.RetryAfterSeconds(); s > 0 {
		h.Set("Retry-After", strconv.FormatInt(s, 10))
	}
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", `Bearer realm="madang"`)
	}
	return h
}

// Schema returns a reference to the common schema of the RFC 9457 format.
func (*problemDetails) Schema(r huma.Registry) *huma.Schema {
	const name = "Problem"
	if all := r.Map(); all[name] == nil {
		all[name] = problemSchema()
	}
	return &huma.Schema{Ref: "#/components/schemas/" + name}
}

func problemSchema() *huma.Schema {
	codes := []any{string(calls.Internal)}
	for _, c := range problem.Codes() {
		codes = append(codes, string(c))
	}
	text := func(what string) *huma.Schema { return &huma.Schema{Type: huma.TypeString, Description: what} }
	return &huma.Schema{
		Type: huma.TypeObject,
		Properties: map[string]*huma.Schema{
			"type":        text("urn:madang:problem: and the code"),
			"title":       text("what the code means"),
			"status":      {Type: huma.TypeInteger, Description: "the HTTP status"},
			"code":        {Type: huma.TypeString, Enum: codes},
			"detail":      text("explanation of this occurrence"),
			"retry_after": {Type: huma.TypeInteger, Description: "seconds after which the same request may succeed"},
			"location":    text("with moved: the URL of the cluster that serves the namespace"),
			"reason":      text("with banned: the reason that the moderator has given"),
			"revoked":     {Type: huma.TypeBoolean, Description: "with unauthenticated: somebody has ended the login or the user"},
		},
		Required:             []string{"type", "title", "status", "code"},
		AdditionalProperties: true,
	}
}

// fail converts the error of a call for huma.
func fail(err error) error { return &problemDetails{rpc.ProblemFrom(err)} }

// configureHuma sets huma's error constructors and its case sensitivity for names. These are global variables, so they
// change only when a program starts a node.
var configureHuma = sync.OnceFunc(func() {
	huma.ValidateStrictCasing = true
	huma.NewError = func(status int, msg string, errs ...error) huma.StatusError {
		return &problemDetails{ofHuma(status, msg, errs)}
	}
	huma.NewErrorWithContext = func(ctx huma.Context, status int, msg string, errs ...error) huma.StatusError {
		p := &problemDetails{ofHuma(status, msg, errs)}
		if ctx != nil { // huma does not set the headers of its own errors
			for name, values := range p.GetHeaders() {
				ctx.SetHeader(name, values[0])
			}
		}
		return p
	}
})

// maxFaults is how many faults of a request an error lists.
const maxFaults = 3

// ofHuma returns the problem for an error that huma found in a request. It never quotes values, because a body may
// contain a password.
func ofHuma(status int, msg string, errs []error) *problem.Problem {
	var faults []string
	for _, err := range errs {
		d := (*huma.ErrorDetail)(nil)
		if !errors.As(err, &d) {
			continue
		}
		if len(faults) == maxFaults {
			faults = append(faults, "and more")
			break
		}
		fault := d.Message
		if d.Location != "" {
			fault = d.Location + ": " + d.Message
		}
		faults = append(faults, fault)
	}
	detail := strings.Join(faults, "; ")
	switch status {
	case http.StatusBadRequest, http.StatusUnprocessableEntity:
		if detail == "" {
			detail = msg
		}
		return problem.New(problem.BadPayload, "%s.", detail)
	case http.StatusRequestEntityTooLarge:
		return problem.New(problem.TooLarge, "The body is too large.")
	case http.StatusUnsupportedMediaType:
		return withStatus(problem.New(problem.Unsupported, "The body must be application/json."), status)
	case http.StatusRequestTimeout:
		return withStatus(problem.New(problem.BadPayload, "The body did not arrive in time."), status)
	case http.StatusInternalServerError:
		if slices.ContainsFunc(errs, func(err error) bool { return errors.Is(err, errBodies) }) {
			return overloaded()
		}
		if slices.ContainsFunc(errs, func(err error) bool { return errors.Is(err, errLong) }) {
			return problem.Over(problem.TooLarge, limit.Message, "The body is too large.")
		}
		for _, err := range errs {
			if p, ok := errors.AsType[*problem.Problem](err); ok {
				return p
			}
		}
		if strings.HasPrefix(msg, "cannot read request body") { // the client disconnected; not a fault of the broker
			return problem.New(problem.BadPayload, "The body is incomplete; send the request again.")
		}
	}
	return problem.New(calls.Internal, "")
}

// withStatus returns p with an HTTP status that fits better than that of its code.
func withStatus(p *problem.Problem, status int) *problem.Problem {
	q := *p
	q.Status = status
	return &q
}

// countRefusals counts the refusals that huma returns, by limit. It returns v unchanged.
func (a *API) countRefusals(ctx huma.Context, _ string, v any) (any, error) {
	if p, ok := v.(*problemDetails); ok {
		a.cfg.Refusals.Add(p.Limit)
		visitOf(ctx.Context()).Refusal = p.Problem
	}
	return v, nil
}

// writeProblem answers a request with p, and counts p if it is for a limit.
func (a *API) writeProblem(w http.ResponseWriter, p *problem.Problem) {
	a.cfg.Refusals.Add(p.Limit)
	writeProblem(w, p)
}

// writeProblem answers a request with p.
func writeProblem(w http.ResponseWriter, p *problem.Problem) {
	noteRefusal(w, p)
	h := w.Header()
	maps.Copy(h, (&problemDetails{p}).GetHeaders())
	h.Set("Content-Type", problem.ContentType)
	body := append(p.AppendJSON(nil), '\n')
	h.Set("Content-Length", strconv.Itoa(len(body))) // a client that still sends sees where the answer ends
	w.WriteHeader(p.Status)
	_, _ = w.Write(body) // ignore an error: the client is gone
}

var (
	_ huma.StatusError       = (*problemDetails)(nil)
	_ huma.HeadersError      = (*problemDetails)(nil)
	_ huma.ContentTypeFilter = (*problemDetails)(nil)
	_ huma.SchemaProvider    = (*problemDetails)(nil)
)
