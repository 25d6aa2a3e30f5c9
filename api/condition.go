package api

import (
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// maxConditionBytes limits If-Match and If-None-Match of a write, since they become part of its command.
const maxConditionBytes = 1024

// passCondition passes If-Match and If-None-Match of a write to its call (RFC 9110, 13.1). It refuses an ETag in If-Match
// if the call cannot check it, so that no client relies on a condition without effect.
func (a *API) passCondition(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	match, noneMatch := strings.Join(r.Header.Values("If-Match"), ","), strings.Join(r.Header.Values("If-None-Match"), ",")
	op := ctx.Operation()
	if op.Method == http.MethodGet || (match == "" && noneMatch == "") {
		next(ctx)
		return
	}
	switch row := a.cfg.Table.Find(op.OperationID); {
	case len(match)+len(noneMatch) > maxConditionBytes:
		writeProblem(w, problem.New(problem.BadPayload, "If-Match and If-None-Match of a write have at most %d bytes.", maxConditionBytes))
	case row != nil && row.Has(rpc.Conditional):
		c := &command.Condition{Match: versionsIn(match), NoneMatch: versionsIn(noneMatch)}
		next(huma.WithContext(ctx, calls.WithCondition(ctx.Context(), c)))
	case match == "" || slices.Contains(versionsIn(match), command.AnyVersion):
		next(ctx)
	default:
		writeProblem(w, withStatus(problem.New(problem.Unsupported,
			"This call cannot check If-Match, so it changed nothing; send it without that header."), http.StatusPreconditionFailed))
	}
}

// versionsIn returns the versions in a list of ETags; see etagWriter. A weak tag counts too: a proxy that compresses
// answers marks tags as weak, and the version is still exact.
func versionsIn(header string) (versions []string) {
	if header == "" {
		return nil
	}
	for tag := range strings.SplitSeq(header, ",") {
		version, _, _ := strings.Cut(strings.Trim(strings.TrimPrefix(strings.TrimSpace(tag), "W/"), `"`), "-")
		versions = append(versions, strings.ToValidUTF8(version, "?")) // the log takes only UTF-8
	}
	return versions
}

// describeCondition adds the headers of a conditional write to its description.
func describeCondition(op *huma.Operation) {
	for _, h := range [...]struct{ name, doc string }{
		{"If-Match", "ETag of a GET of this path; nothing is changed if it is outdated"},
		{"If-None-Match", "* = nothing is changed if it exists already"},
	} {
		op.Parameters = append(op.Parameters, &huma.Param{
			Name: h.name, In: "header", Description: h.doc, Schema: &huma.Schema{Type: huma.TypeString, Description: h.doc},
		})
	}
}
