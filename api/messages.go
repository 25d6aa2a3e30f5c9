package api

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/calls"
)

// bodySlack is how much a body may exceed the limit and still get the detailed error of calls.Post.
const bodySlack = 4 << 10

// mostBody is above every allowed size of a message. The actual limit is limits.message, which may change at run time;
// see body.
const mostBody = 64 << 20

// maxLargeBody limits the body of a call with the option LargeBody.
const maxLargeBody = 256 << 10

// mostOfBody returns how many bytes of a body are read: a few messages of maximal size.
func (a *API) mostOfBody(path string) int64 {
	message := a.cfg.Calls.MaxMessage()
	if a.cfg.Plain != nil && strings.HasPrefix(path, Base+"/publish") {
		message = max(message, cmp.Or(a.cfg.Plain.MaxPlain(), mostBody/2))
	}
	least := int64(maxSmallBody)
	if strings.HasSuffix(path, "/uploads") { // also a state key of that name
		least = maxLargeBody
	}
	return max(2*int64(message), least) + bodySlack
}

// messageReadTimeout allows clients with a slow connection to send a body of maximal size.
const messageReadTimeout = 30 * time.Second

// MessageRequest is a request whose body is a message. It is exported because package huma ignores other embedded
// structs.
type MessageRequest struct {
	Type           string `query:"type" doc:"message type, for bodies that are not an envelope; text by default"`
	CID            string `query:"cid" doc:"the same as Idempotency-Key"`
	IdempotencyKey string `header:"Idempotency-Key" doc:"cid of the message, 1-64 characters; a message that is sent again with it is stored once"`
	ContentType    string `header:"Content-Type" hidden:"true"`
	RawBody        []byte
}

func (r *MessageRequest) input(room string) calls.PostInput {
	return calls.PostInput{
		Room: room, ContentType: r.ContentType, Type: r.Type, CID: r.CID, IdempotencyKey: r.IdempotencyKey, Body: r.RawBody,
	}
}

type postRequest struct {
	Room string `path:"room" doc:"id of the room"`
	MessageRequest
}

type stateSetRequest struct {
	Room        string `path:"room" doc:"id of the room"`
	Key         string `path:"key" doc:"name of the state key"`
	ContentType string `header:"Content-Type" hidden:"true"`
	RawBody     []byte
}

// registerMessages adds the calls whose body is a message or a value, as an MQTT client publishes it.
func (a *API) registerMessages(h huma.API) {
	c := a.cfg.Calls
	post := a.messageOperation("message.post")
	huma.Register(h, post, func(ctx context.Context, in *postRequest) (*answer[calls.Posted], error) {
		if err := a.spend(ctx, len(in.RawBody)); err != nil {
			return nil, fail(err)
		}
		return answered(c.Post(ctx, identityOf(ctx), in.input(in.Room)))
	})
	messageBody(h, h.OpenAPI().Paths[post.Path].Post.RequestBody)
	broadcast := a.messageOperation("broadcast.post")
	huma.Register(h, broadcast, func(ctx context.Context, in *MessageRequest) (*answer[calls.Posted], error) {
		if err := a.spend(ctx, len(in.RawBody)); err != nil {
			return nil, fail(err)
		}
		return answered(c.Broadcast(ctx, identityOf(ctx), in.input("")))
	})
	messageBody(h, h.OpenAPI().Paths[broadcast.Path].Post.RequestBody)
	state := a.messageOperation("state.set")
	huma.Register(h, state, func(ctx context.Context, in *stateSetRequest) (*answer[calls.StateSet], error) {
		if err := a.spend(ctx, len(in.RawBody)); err != nil {
			return nil, fail(err)
		}
		return answered(c.SetState(ctx, identityOf(ctx), calls.StateInput{Room: in.Room, Key: in.Key}, in.ContentType, in.RawBody))
	})
	stateBody(h, h.OpenAPI().Paths[state.Path].Put.RequestBody)
}

// messageOperation returns the description of a route whose body is a message.
func (a *API) messageOperation(name string) huma.Operation {
	op := a.operation(name)
	op.MaxBodyBytes, op.BodyReadTimeout = mostBody, messageReadTimeout
	op.Errors = append(op.Errors, http.StatusRequestTimeout, http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType)
	return op
}

// messageBody describes a body that is a message. huma does not parse these bodies; package envelope does, and keeps
// the bytes of data.
func messageBody(h huma.API, body *huma.RequestBody) {
	body.Required = false // an empty body is a valid message
	body.Content = map[string]*huma.MediaType{
		"application/json": {Schema: named(h.OpenAPI().Components.Schemas, "Envelope", envelopeSchema())},
		"text/plain":       {Schema: &huma.Schema{Type: huma.TypeString}},
		"*/*":              {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
	}
}

// envelopeSchema returns the schema of a message of type application/json.
func envelopeSchema() *huma.Schema {
	seq := func(what string) *huma.Schema {
		return &huma.Schema{Type: huma.TypeInteger, Format: "int64", Description: what}
	}
	return &huma.Schema{
		Type: huma.TypeObject,
		Properties: map[string]*huma.Schema{
			"data":     {Description: "the content: any JSON; messages of type text have an object with text. Required, unless a message to a room has files"},
			"type":     {Type: huma.TypeString, Description: "message type; text when not given"},
			"cid":      {Type: huma.TypeString, Description: "your id of the message, 1-64 characters; a message that is sent again with it is stored once"},
			"target":   seq("seq of the message that an edit, a deletion or a reaction changes"),
			"reply_to": seq("seq of the message to which this one replies"),
			"thread":   seq("seq of the message that began the thread"),
			"mentions": {
				Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString},
				Description: "up to 50 users, or all~ for everybody; an edit replaces them if it has this key",
			},
			"ttl":          seq("seconds after which the message expires"),
			"collapse_key": {Type: huma.TypeString, Description: "of your messages with the same key, only the newest counts"},
			"silent":       {Type: huma.TypeBoolean, Description: "the message is not unread, and has no preview and no push"},
			"if_ver":       seq("refused when sent; only messages of releases up to 0.8.0 have it"),
			"meta":         {Type: huma.TypeObject, AdditionalProperties: true, Description: "up to 4 KiB for your app; an edit replaces it if it has this key"},
			"files":        {Type: huma.TypeArray, Items: &huma.Schema{Type: huma.TypeString}, Description: "ids of up to 10 of your uploads to the room; only for a new message"},
		},
		AdditionalProperties: false,
	}
}

// stateBody describes a body that is the value of a state key.
func stateBody(h huma.API, body *huma.RequestBody) {
	body.Required = false // without a body the key is deleted
	body.Content = map[string]*huma.MediaType{
		"application/json": {Schema: named(h.OpenAPI().Components.Schemas, "StateRequestBody", &huma.Schema{
			Type: huma.TypeObject,
			Properties: map[string]*huma.Schema{
				"data":   {Description: "the value; null deletes the key"},
				"if_ver": {Type: huma.TypeInteger, Format: "int64", Description: "required current version; 0 = the key must not exist"},
			},
			Required: []string{"data"},
		})},
		"*/*": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}},
	}
}
