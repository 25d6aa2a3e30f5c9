package api

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/rpc"
	growing "github.com/madang-chat/madang/chat/stream"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
)

const messageStreamRoute = "POST " + Base + "/rooms/{room}/messages/stream"

type messageStreamRequest struct {
	Room           string `path:"room" doc:"id of the room"`
	CID            string `query:"cid" doc:"the same as Idempotency-Key"`
	ReplyTo        uint64 `query:"reply_to" doc:"seq of the question, whose writer may stop the stream"`
	Thread         uint64 `query:"thread" doc:"seq of the message that began the thread"`
	TTL            uint64 `query:"ttl" doc:"seconds after which the message expires"`
	IdempotencyKey string `header:"Idempotency-Key" doc:"cid of the message; a repeat continues an open stream, and returns an ended one"`
	ContentType    string `header:"Content-Type" hidden:"true"`
}

func (a *API) registerMessageStream(h huma.API) {
	if a.cfg.Streams == nil {
		return
	}
	op := a.operation("message.stream")
	op.Errors, op.Middlewares = append(op.Errors, http.StatusRequestEntityTooLarge), huma.Middlewares{a.spendOne}
	huma.Register(h, op, func(_ context.Context, in *messageStreamRequest) (*huma.StreamResponse, error) {
		if strings.HasPrefix(in.ContentType, "application/json") {
			return nil, fail(problem.New(problem.BadPayload, "The body is the text itself; send it as text/plain."))
		}
		if in.CID != "" && in.IdempotencyKey != "" && in.CID != in.IdempotencyKey {
			return nil, fail(problem.New(problem.BadPayload, "Idempotency-Key and the cid in the query differ; give only one, or make them equal."))
		}
		return &huma.StreamResponse{Body: func(hc huma.Context) { a.streamMessage(hc, in) }}, nil
	})
	described := h.OpenAPI().Paths[op.Path].Post
	described.RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{"text/plain": {Schema: &huma.Schema{Type: huma.TypeString}}}}
	described.Responses["201"] = &huma.Response{Description: "Created", Content: map[string]*huma.MediaType{
		"application/json": {Schema: h.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[growing.StreamState](), true, "")},
	}}
}

func (a *API) streamMessage(hc huma.Context, in *messageStreamRequest) {
	r, w := humago.Unwrap(hc)
	ctx, control := hc.Context(), http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Time{}) // the end of a silent stream aborts the read
	_ = control.SetWriteDeadline(time.Time{})
	abort := func() { _ = control.SetReadDeadline(long) }
	defer context.AfterFunc(a.streams.ctx, abort)()
	ofUser, ofAddress := a.cfg.Quotas.Acquire(holderOf(ctx)), a.ofAddress(remoteAddr(r))
	defer ofUser.Done()
	defer ofAddress.Done()
	body := &whileLoggedIn{r: &throttled{&throttled{r.Body, ofUser}, ofAddress}, calls: a.cfg.Calls, id: identityOf(ctx)}
	start := growing.StreamStartInput{Room: in.Room, CID: cmp.Or(in.IdempotencyKey, in.CID), ReplyTo: in.ReplyTo, Thread: in.Thread, TTL: in.TTL}
	state, err := a.cfg.Streams.Copy(ctx, identityOf(ctx), start, body, abort)
	_ = control.SetReadDeadline(clock.Deadline(time.Second)) // net/http reads the rest of the body
	_ = control.SetWriteDeadline(clock.Deadline(partTime))
	if err != nil {
		a.writeProblem(w, rpc.ProblemFrom(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusCreated)
	answerJSON(w, state)
}

// throttled reads no faster than a quota of bytes allows.
type throttled struct {
	body  io.Reader
	quota *quota.Quota
}

func (t *throttled) Read(p []byte) (int, error) {
	n, err := t.body.Read(p)
	for bad := t.quota.SpendBytes(n); bad != nil; bad = t.quota.SpendBytes(n) {
		<-time.After(bad.RetryAfter)
	}
	return n, err
}
