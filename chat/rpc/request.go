package rpc

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
)

// maxRequestID is the maximal length of a request's id, as JSON.
const maxRequestID = 128

// Request is the payload of me/rpc/{method}.
type Request struct {
	ID     json.RawMessage // a JSON string or number as sent; nil = none
	Params json.RawMessage // nil = none
}

// ParseRequest parses the payload of me/rpc/{method}: {"id","params"}, or an empty payload. With an error the request
// still has its ID if that was valid, so that the error can be sent under it.
func ParseRequest(payload []byte) (Request, *problem.Problem) {
	payload = textfile.UTF8(payload)
	if len(bytes.TrimSpace(payload)) == 0 {
		return Request{}, nil
	}
	if !utf8.Valid(payload) { // the answer is UTF-8 and repeats the id
		return Request{}, problem.New(problem.BadPayload, "A call must be JSON in UTF-8.")
	}
	var in struct {
		ID     json.RawMessage `json:"id"`
		Params json.RawMessage `json:"params"`
	}
	err := StrictJSON(payload, &in)
	r := Request{ID: text.WholeJSON(in.ID), Params: in.Params}
	if bytes.Equal(r.ID, []byte("null")) {
		r.ID = nil
	}
	if len(r.ID) > maxRequestID || len(r.ID) > 0 && strings.IndexByte(`{[tf`, r.ID[0]) >= 0 {
		return Request{}, problem.New(problem.BadPayload, "id must be a string or a number of at most %d bytes.", maxRequestID)
	}
	if err != nil {
		return r, problem.New(problem.BadPayload, `A call is {"id":"7","params":{}}; %s.`, JSONFault(err))
	}
	return r, nil
}

// AppendReply appends the payload of me/reply: {"id","ok":true,"result"}, or {"id","ok":false,"error"} if p is not nil.
// The id is omitted if the request had none.
func AppendReply(dst []byte, id, result json.RawMessage, p *problem.Problem) []byte {
	dst = append(dst, '{')
	if len(id) > 0 {
		dst = append(append(append(dst, `"id":`...), id...), ',')
	}
	if p != nil {
		dst = append(dst, `"ok":false,"error":`...)
		return append(p.AppendJSON(dst), '}')
	}
	dst = append(dst, `"ok":true,"result":`...)
	if len(result) == 0 {
		result = json.RawMessage("null")
	}
	return append(append(dst, result...), '}')
}

// Serve runs one rpc of a connection and returns the payload of the answer, which must not be changed. replies holds
// the answers of this connection: a repeated id gets the earlier answer, but a read runs again. nil = no repeats are
// detected. own are methods of this connection, which take precedence over all others.
func (t *Table) Serve(
	ctx context.Context, id auth.Identity, replies *Replies, own map[string]Method, method string, payload []byte,
) []byte {
	req, p := ParseRequest(payload)
	if p != nil {
		t.recordRPC(ctx, id, method, nil, p)
		return AppendReply(nil, req.ID, nil, p)
	}
	run := func() []byte {
		result, err := t.dispatch(ctx, id, method, req.Params, own)
		if err != nil {
			return AppendReply(nil, req.ID, nil, ProblemFrom(err))
		}
		return AppendReply(nil, req.ID, result, nil)
	}
	if replies == nil || len(req.ID) == 0 || t.isRead(method) {
		return run()
	}
	answer, err := replies.Do(ctx, string(req.ID), run)
	if err != nil {
		return AppendReply(nil, req.ID, nil, OutcomeUnknown())
	}
	return answer
}
