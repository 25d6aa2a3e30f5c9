package api

import (
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
)

// overrideMethod replaces POST by the method in X-HTTP-Method-Override, which clients send if their network allows only
// GET and POST.
func overrideMethod(r **http.Request) *problem.Problem {
	method := strings.ToUpper((*r).Header.Get("X-HTTP-Method-Override"))
	if (*r).Method != http.MethodPost || method == "" || method == http.MethodPost {
		return nil
	}
	if !slices.Contains([]string{http.MethodPut, http.MethodPatch, http.MethodDelete}, method) {
		return problem.New(problem.BadPayload, "X-HTTP-Method-Override can be PUT, PATCH or DELETE, not %.20q.", method)
	}
	*r = (*r).WithContext((*r).Context())
	(*r).Method = method
	return nil
}

// trimSlash removes a slash at the end of a path, which some frameworks add. It keeps the slash if an id can follow: the
// client may have left the id empty, and must not get a list or delete all.
func (a *API) trimSlash(r **http.Request) {
	path, found := strings.CutSuffix((*r).URL.Path, "/")
	if !found || !a.hasRoute(path, (*r).Method) || a.hasRoute(path+"/x", anyMethod...) {
		return
	}
	u := *(*r).URL
	u.Path, u.RawPath = path, strings.TrimSuffix(u.RawPath, "/")
	*r = (*r).WithContext((*r).Context())
	(*r).URL = &u
}

var anyMethod = []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}

// hasRoute reports whether a path has a route for one of the methods.
func (a *API) hasRoute(path string, methods ...string) bool {
	return cleanPath(path) && slices.ContainsFunc(methods, func(method string) bool {
		_, pattern := a.mux.Handler(&http.Request{Method: method, URL: &url.URL{Path: path}})
		return pattern != ""
	})
}

// readDeleteBody sets params from the body of a DELETE. They belong into the query, but several libraries send them as a
// body. Unknown members are ignored.
func readDeleteBody(ctx huma.Context, params any) error {
	r, _ := humago.Unwrap(ctx)
	if r.Method != http.MethodDelete || r.Body == nil || r.Body == http.NoBody {
		return nil
	}
	_ = ctx.SetReadDeadline(clock.Deadline(smallReadTimeout)) // on an error the server's deadline applies
	body, err := io.ReadAll(io.LimitReader(r.Body, maxSmallBody+1))
	if err != nil {
		return huma.NewError(http.StatusInternalServerError, "cannot read request body", err)
	}
	if len(body) > maxSmallBody {
		return huma.NewError(http.StatusRequestEntityTooLarge, "")
	}
	body = textfile.UTF8(body)
	if len(body) > 0 {
		if json.Unmarshal(body, params) != nil {
			err = rpc.Decode(body, params) // for its text
		}
	}
	if err != nil {
		return fail(problem.New(problem.BadPayload, "The parameters of a DELETE must be in the query or in a JSON body; %s.", err))
	}
	return nil
}
