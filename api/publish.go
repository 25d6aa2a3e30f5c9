package api

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Publishing over HTTP, with the field names of EMQX's API. It is for clients whose network blocks MQTT, and for
// servers that already use that API. The rules are those of an MQTT publish, and the answer is sent after the commit.

// Limits of a bulk publish.
const (
	maxBulk      = 1000
	maxBulkBytes = 4 << 20
)

// published is a PUBLISH with EMQX's field names. retain and qos have an effect only on plain topics. In chat the
// topic determines what is stored. The answer always corresponds to QoS 1.
type published struct {
	Topic           string             `json:"topic" doc:"an MQTT topic: chat/rooms/{room}/send, .../state/{key}, .../read, or a plain topic"`
	Payload         string             `json:"payload,omitempty"`
	PayloadEncoding string             `json:"payload_encoding,omitempty" enum:"plain,base64" doc:"plain when not given"`
	QoS             int                `json:"qos,omitempty" minimum:"0" maximum:"2"`
	Retain          bool               `json:"retain,omitempty"`
	ClientID        string             `json:"clientid,omitempty" doc:"shown as the device" maxLength:"128"`
	Properties      *publishProperties `json:"properties,omitempty"`
}

// publishProperties are the properties that EMQX accepts. Some have no effect in chat, as over MQTT, because stored messages
// have only data and a type.
type publishProperties struct {
	MessageExpiry   uint32            `json:"message_expiry_interval,omitempty" doc:"seconds"`
	UserProperties  map[string]string `json:"user_properties,omitempty" doc:"cid: a message that is sent again with the same id is stored once"`
	PayloadFormat   int               `json:"payload_format_indicator,omitempty" minimum:"0" maximum:"1" doc:"ignored in chat: the broker detects text itself"`
	ContentType     string            `json:"content_type,omitempty" doc:"ignored in chat: put it into data or meta"`
	ResponseTopic   string            `json:"response_topic,omitempty" doc:"ignored in chat: use reply_to for replies"`
	CorrelationData string            `json:"correlation_data,omitempty" doc:"ignored in chat: put it into meta"`
}

func (p *published) cid() string {
	if p.Properties == nil {
		return ""
	}
	return p.Properties.UserProperties["cid"]
}

func (p *published) setCID(cid string) {
	if p.Properties == nil {
		p.Properties = &publishProperties{}
	}
	p.Properties.UserProperties = map[string]string{"cid": cid}
}

func (p *published) expiry() uint32 {
	if p.Properties == nil {
		return 0
	}
	return p.Properties.MessageExpiry
}

// publishAnswer is the result of one publish.
type publishAnswer struct {
	ID    string          `json:"id" doc:"room and seq of the stored entry; empty if no room stores it, as for live values and plain topics"`
	Seq   uint64          `json:"seq,omitempty"`
	TS    int64           `json:"ts,omitempty" doc:"ms since the epoch"`
	Reply json.RawMessage `json:"reply,omitempty" doc:"result of a call (me/rpc/{method}), as an MQTT client gets it on me/reply"`
}

// bulkAnswer is a publishAnswer, or the reason for a refusal.
type bulkAnswer struct {
	ID         string       `json:"id,omitempty" doc:"room and seq of the stored entry"`
	Seq        uint64       `json:"seq,omitempty"`
	TS         int64        `json:"ts,omitempty" doc:"ms since the epoch"`
	ReasonCode int          `json:"reason_code,omitempty" doc:"MQTT 5 reason code; absent if the message was stored"`
	Message    string       `json:"message,omitempty" doc:"reason for the refusal"`
	Code       problem.Code `json:"code,omitempty"`
	RetryAfter int64        `json:"retry_after,omitempty" doc:"seconds"`
}

// bulkReply is the answer to a bulk publish, with the same status as EMQX's.
type bulkReply struct {
	Status int
	Body   []bulkAnswer
}

type publishRequest struct {
	IdempotencyKey string `header:"Idempotency-Key" doc:"the same as the user property cid"`
	ContentType    string `header:"Content-Type" hidden:"true"`
	RawBody        []byte
}

type bulkRequest struct {
	Body []published `maxItems:"1000"`
}

func (a *API) registerPublish(h huma.API) {
	if a.cfg.Rules == nil {
		return
	}
	op := a.messageOperation("publish")
	huma.Register(h, op, func(ctx context.Context, in *publishRequest) (*answer[publishAnswer], error) {
		p, bad := parsePublish(in)
		if bad != nil {
			return nil, fail(bad)
		}
		wait, err := a.publish(ctx, &beforesend.Queue{}, &p, true)
		if err != nil {
			return nil, fail(err)
		}
		return answered(wait())
	})
	body := h.OpenAPI().Paths[op.Path].Post.RequestBody
	schema := h.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[published](), true, "Publish")
	body.Required = true
	body.Content = map[string]*huma.MediaType{
		"application/json":                  {Schema: schema},
		"application/x-www-form-urlencoded": {Schema: formSchema()},
	}
	bulk := a.messageOperation("publish.bulk")
	bulk.MaxBodyBytes = maxBulkBytes
	huma.Register(h, bulk, func(ctx context.Context, in *bulkRequest) (*bulkReply, error) {
		if len(in.Body) > maxBulk {
			return nil, fail(problem.New(problem.TooLarge, "A request may have at most %d messages; this one has %d.", maxBulk, len(in.Body)))
		}
		return a.publishAll(ctx, in.Body), nil
	})
	answers := h.OpenAPI().Paths[bulk.Path].Post.Responses
	inJSON := answers[strconv.Itoa(http.StatusOK)].Content["application/json"]
	answers[strconv.Itoa(http.StatusAccepted)] = &huma.Response{
		Description: http.StatusText(http.StatusAccepted), Content: map[string]*huma.MediaType{"application/json": inJSON},
	}
	for _, status := range []int{http.StatusBadRequest, http.StatusServiceUnavailable} {
		answers[strconv.Itoa(status)].Content["application/json"] = inJSON
	}
}

// publishAll proposes all publishes in order, and then waits for their results.
func (a *API) publishAll(ctx context.Context, all []published) *bulkReply {
	waits := make([]func() (publishAnswer, error), len(all))
	line := &beforesend.Queue{}
	for i := range all {
		wait, err := a.publish(ctx, line, &all[i], false)
		if err != nil {
			wait = func() (publishAnswer, error) { return publishAnswer{}, err }
		}
		waits[i] = wait
	}
	out := make([]bulkAnswer, len(all))
	refused, later := 0, 0
	for i, wait := range waits {
		got, err := wait()
		out[i].ID, out[i].Seq, out[i].TS = got.ID, got.Seq, got.TS
		if err != nil {
			p := rpc.ProblemFrom(err)
			visitOf(ctx).recordPublish(all[i].Topic, p)
			out[i].ReasonCode, out[i].Message, out[i].Code, out[i].RetryAfter = int(p.Reason()), p.Sentence(), p.Code, p.RetryAfterSeconds()
			if refused++; p.Status == http.StatusTooManyRequests || p.Status >= http.StatusInternalServerError {
				later++
			}
		}
	}
	return &bulkReply{Status: bulkStatus(len(all), refused, later), Body: out}
}

// bulkStatus returns the status of a bulk publish. later is the number of refused publishes that may succeed if they
// are repeated.
func bulkStatus(all, refused, later int) int {
	switch {
	case refused == 0:
		return http.StatusOK
	case later > 0:
		return http.StatusServiceUnavailable
	case refused == all:
		return http.StatusBadRequest
	}
	return http.StatusAccepted
}

// publish starts a publish, after the earlier ones in line. wait returns its result. With alone it may be a call, whose
// result can be large.
func (a *API) publish(ctx context.Context, line *beforesend.Queue, p *published, alone bool) (wait func() (publishAnswer, error), err error) {
	visitOf(ctx).Topic = p.Topic
	if !topic.ValidClientID(p.ClientID) {
		return nil, problem.New(problem.BadPayload, "clientid must be UTF-8 of at most %d bytes.", topic.MaxClientID)
	}
	payload := []byte(p.Payload)
	if p.PayloadEncoding == "base64" {
		if payload, err = base64.StdEncoding.DecodeString(p.Payload); err != nil {
			return nil, problem.New(problem.BadPayload, "payload must be base64, as payload_encoding says.")
		}
	}
	plain, bad := a.draftPlain(ctx, p, payload)
	if bad != nil {
		return nil, bad
	}
	if plain != nil {
		done := a.cfg.Calls.Start(ctx, line, plain)
		return func() (publishAnswer, error) {
			_, err := done()
			return publishAnswer{}, err
		}, nil
	}
	if err := a.spendOn(ctx, len(payload), a.cfg.Table.IsReadTopic(p.Topic)); err != nil {
		return nil, err
	}
	action, bad := a.cfg.Rules.Decide(&publish.Packet{
		From: identityOf(ctx), Device: p.ClientID, Topic: p.Topic, Payload: payload, CID: p.cid(),
		Expiry: p.expiry(),
	})
	if action.Confirm != nil {
		bad = action.Confirm()
	}
	var cmd command.Command
	var room storage.RoomKey
	switch {
	case bad != nil && a.cfg.Plain != nil:
		return nil, a.cfg.Plain.ExplainClosed(identityOf(ctx), p.Topic, bad)
	case bad != nil:
		return nil, bad
	case action.Append != nil:
		cmd, room = action.Append, action.Append.Room
	case action.State != nil:
		cmd, room = action.State, action.State.Room
	case action.Mark != nil:
		cmd, room = &command.Marks{Marks: []command.MarkOf{*action.Mark}}, action.Mark.Room
	case action.Piece != nil && a.cfg.Streams != nil:
		return func() (publishAnswer, error) { return publishAnswer{}, nil }, a.cfg.Streams.Publish(identityOf(ctx), action.Piece.Room, payload)
	case action.Call != nil && alone:
		return func() (publishAnswer, error) { return a.call(ctx, action.Call) }, nil
	case action.Call != nil:
		return nil, problem.New(problem.Unsupported, "A bulk publish cannot contain a call; use POST /publish, or the route of the call.")
	default:
		return func() (publishAnswer, error) { return publishAnswer{}, nil }, a.publishLive(action)
	}
	done := a.cfg.Calls.BeginIn(ctx, line, cmd, room)
	return func() (publishAnswer, error) {
		r, err := done()
		if err != nil {
			return publishAnswer{}, err
		}
		return publishAnswer{ID: room.Room + ":" + strconv.FormatUint(r.Seq, 10), Seq: r.Seq, TS: r.TS}, nil
	}, nil
}

// parsePublish parses a body: JSON or a form.
func parsePublish(in *publishRequest) (p published, bad *problem.Problem) {
	media, _, _ := strings.Cut(in.ContentType, ";")
	if strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded") {
		p, bad = parseForm(in.RawBody)
	} else {
		bad = parseJSONBody(in.RawBody, &p)
	}
	if bad != nil {
		return p, bad
	}
	switch {
	case p.PayloadEncoding != "" && p.PayloadEncoding != "plain" && p.PayloadEncoding != "base64":
		return p, problem.New(problem.BadPayload, "payload_encoding must be plain or base64, not %.40q.", p.PayloadEncoding)
	case p.QoS < 0 || p.QoS > 2:
		return p, problem.New(problem.BadPayload, "qos must be 0, 1 or 2.")
	case p.Properties != nil && (p.Properties.PayloadFormat < 0 || p.Properties.PayloadFormat > 1):
		return p, problem.New(problem.BadPayload, "payload_format_indicator must be 0 or 1.")
	}
	if k := in.IdempotencyKey; k != "" {
		if cid := p.cid(); cid != "" && cid != k {
			return p, problem.New(problem.BadPayload, "Idempotency-Key and the user property cid differ; give only one, or make them equal.")
		}
		p.setCID(k)
	}
	return p, nil
}

// formFields are the fields of a form. set parses a value, and returns false if it is invalid.
var formFields = []struct {
	name   string
	schema huma.Schema
	set    func(p *published, v string) bool
}{
	{
		"topic",
		huma.Schema{Type: huma.TypeString, Description: "an MQTT topic: chat/rooms/{room}/send, .../state/{key}, .../read, or a plain topic"},
		func(p *published, v string) bool { p.Topic = v; return true },
	},
	{"payload", huma.Schema{Type: huma.TypeString}, func(p *published, v string) bool { p.Payload = v; return true }},
	{
		"payload_encoding",
		huma.Schema{Type: huma.TypeString, Enum: []any{"plain", "base64"}},
		func(p *published, v string) bool { p.PayloadEncoding = v; return true },
	},
	{
		"clientid",
		huma.Schema{Type: huma.TypeString, Description: "shown as the device"},
		func(p *published, v string) bool { p.ClientID = v; return true },
	},
	{
		"cid",
		huma.Schema{Type: huma.TypeString, Description: "a message that is sent again with the same id is stored once"},
		func(p *published, v string) bool { p.setCID(v); return true },
	},
	{"qos", huma.Schema{Type: huma.TypeInteger, Enum: []any{0, 1, 2}}, func(p *published, v string) (ok bool) {
		var err error
		p.QoS, err = strconv.Atoi(v)
		return err == nil
	}},
	{"retain", huma.Schema{Type: huma.TypeBoolean}, func(p *published, v string) (ok bool) {
		var err error
		p.Retain, err = strconv.ParseBool(v)
		return err == nil
	}},
}

func formSchema() *huma.Schema {
	s := &huma.Schema{Type: huma.TypeObject, Properties: map[string]*huma.Schema{}, Required: []string{"topic"}, AdditionalProperties: false}
	for i := range formFields {
		s.Properties[formFields[i].name] = &formFields[i].schema
	}
	return s
}

func parseForm(body []byte) (p published, bad *problem.Problem) {
	form, err := url.ParseQuery(string(body))
	if err != nil || !allUTF8(form) {
		return p, problem.New(problem.BadPayload, "The form is not well formed.")
	}
	for name, values := range form {
		if len(values) > 1 {
			return p, problem.New(problem.BadPayload, "%.40q is in the form twice.", name)
		}
		known := false
		for _, f := range formFields {
			if f.name != name {
				continue
			}
			if known = true; !f.set(&p, values[0]) {
				return p, problem.New(problem.BadPayload, "%s: %.40q is not a valid %s.", name, values[0], f.schema.Type)
			}
		}
		if !known {
			return p, problem.New(problem.BadPayload, "A form has no field %.40q; it takes topic, payload, payload_encoding, clientid, cid, qos and retain.", name)
		}
	}
	return p, nil
}

// parseJSONBody decodes a body into p, which must be a pointer. It refuses unknown keys and wrong types, and names
// them.
func parseJSONBody(body []byte, p any) *problem.Problem {
	body = textfile.UTF8(body)
	if text := bytes.TrimSpace(body); len(text) == 0 || string(text) == "null" {
		return nil
	}
	if !utf8.Valid(body) {
		return problem.New(problem.BadPayload, "The body must be JSON in UTF-8.")
	}
	if err := rpc.Params(body, p); err != nil {
		return problem.New(problem.BadPayload, "%s", strings.Replace(rpc.ProblemFrom(err).Sentence(), "params: ", "The body: ", 1))
	}
	return nil
}

func allUTF8(form url.Values) bool {
	for name, values := range form {
		for _, v := range append([]string{name}, values...) {
			if !utf8.ValidString(v) {
				return false
			}
		}
	}
	return true
}
