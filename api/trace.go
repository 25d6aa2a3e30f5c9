package api

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/hooks/auth"
)

const tracePath = "/trace"

// Tracer follows the packets of a user.
type Tracer interface {
	// Trace checks the request. run passes the lines of the trace to write until the trace ends.
	Trace(id auth.Identity, user string, seconds int) (run func(ctx context.Context, write func(lines []any) error), err error)
}

type traceRequest struct {
	User    string `query:"user" doc:"id of the user, who need not be registered or connected; required"`
	Seconds int    `query:"seconds" minimum:"0" doc:"how long the trace lasts, 60 by default, at most 600"`
}

func (a *API) registerTrace(h huma.API) {
	if a.cfg.Tracer == nil {
		return
	}
	op := a.operation("trace")
	huma.Register(h, op, func(ctx context.Context, in *traceRequest) (*huma.StreamResponse, error) {
		run, err := a.cfg.Tracer.Trace(identityOf(ctx), in.User, in.Seconds)
		if err != nil {
			return nil, fail(err)
		}
		who, _ := ctx.Value(identityKey{}).(*who)
		leave, bad := a.streams.enter(who)
		if bad != nil {
			return nil, fail(bad)
		}
		return &huma.StreamResponse{Body: func(hc huma.Context) {
			defer leave()
			r, w := humago.Unwrap(hc)
			w.Header().Set("Content-Type", "application/x-ndjson")
			w.Header().Set("X-Accel-Buffering", "no") // nginx would buffer the lines
			if r.Method == http.MethodHead {
				return
			}
			ctx, cancel := context.WithCancel(r.Context())
			defer cancel()
			defer context.AfterFunc(a.streams.ctx, cancel)()
			s := &stream{w: w, control: http.NewResponseController(w)}
			_ = s.control.SetReadDeadline(time.Time{}) // further reads only detect a disconnect
			run(ctx, s.writeLines)
		}}, nil
	})
	h.OpenAPI().Paths[op.Path].Get.Responses["200"] = &huma.Response{Description: "OK", Content: map[string]*huma.MediaType{
		"application/x-ndjson": {Schema: &huma.Schema{Type: huma.TypeString}},
	}}
}

// writeLines sends each value as a line of JSON.
func (s *stream) writeLines(lines []any) error {
	for _, line := range lines {
		b, err := json.Marshal(line)
		if err != nil {
			return err
		}
		s.buf = append(append(s.buf, b...), '\n')
	}
	return s.flush()
}
