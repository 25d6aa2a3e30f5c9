package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
)

// route is the HTTP route of a call. Its path, query and body become the params that the call takes by MQTT too.
type route struct {
	*rpc.Call
	params  []param
	body    *huma.Schema // nil = no body
	schemas huma.Registry
}

// param is a param in the path or the query.
type param struct {
	*huma.Param
	field []int // of the call's params; nil for consistency
}

// consistencyQuery is a param of calls with the option Strong, which MQTT does not have.
var consistencyQuery, _ = reflect.TypeFor[struct {
	Consistency string `json:"consistency" enum:"strong" doc:"strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT"`
}]().FieldByName("Consistency")

// schemaNames are the names of bodies that do not follow from the type of the params. Users of the document know them.
var schemaNames = map[string]string{"RoomRequestBody": "RoomActionRequestBody", "RoomSetRequestBody": "RoomSettings"}

// newRoute divides the params of a call: those that the path names, and those of the query or the body.
func newRoute(schemas huma.Registry, c *rpc.Call) *route {
	r := &route{Call: c, schemas: schemas}
	inQuery := c.Method == http.MethodGet || c.Method == http.MethodDelete
	var body []reflect.StructField
	for _, f := range reflect.VisibleFields(c.Params) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous || !f.IsExported():
		case strings.Contains(c.Path, "{"+name+"}"):
			r.params = append(r.params, newParam(schemas, f, "path"))
		case !inQuery:
			body = append(body, f)
		case f.Tag.Get("query") != "-":
			r.params = append(r.params, newParam(schemas, f, "query"))
		}
	}
	if c.Has(rpc.Strong) {
		p := newParam(schemas, consistencyQuery, "query")
		p.field = nil
		r.params = append(r.params, p)
	}
	switch {
	case inQuery, c.Method == http.MethodPut && len(body) == 0:
	case strings.Contains(c.Path, "{"):
		name := strings.TrimSuffix(c.Params.Name(), "Input") + "RequestBody"
		if known := schemaNames[name]; known != "" {
			name = known
		}
		r.body = schemas.Schema(reflect.StructOf(body), true, name)
	default:
		r.body = schemas.Schema(c.Params, true, "")
	}
	return r
}

func newParam(schemas huma.Registry, f reflect.StructField, in string) param {
	_, _ = parse(reflect.New(f.Type).Elem(), "0") // panics now, not at the first request
	if f.Type.Kind() == reflect.Pointer {         // the param can be absent, but not null
		f.Type = f.Type.Elem()
	}
	name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
	schema := huma.SchemaFromField(schemas, f, "")
	p := param{&huma.Param{Name: name, In: in, Description: schema.Description, Schema: schema}, f.Index}
	p.Required = in == "path" || f.Tag.Get("required") == "true" // The call itself checks the latter.
	if in == "query" {
		p.Explode = new(bool)
	}
	return p
}

// callRequest is a request without a body. Package huma calls Resolve before the handler.
type callRequest struct{ ctx huma.Context }

func (r *callRequest) Resolve(ctx huma.Context) []error {
	r.ctx = ctx
	return nil
}

// callWithBody is a request with a body, which huma has checked against its schema.
type callWithBody struct {
	callRequest
	RawBody []byte
}

// registerCalls adds the routes of the calls in the table.
func (a *API) registerCalls(h huma.API) {
	h.OpenAPI().Components.Schemas.RegisterTypeAlias(reflect.TypeFor[calls.Synced](), reflect.TypeFor[synced]())
	for _, c := range a.cfg.Table.Rows() {
		if c.Params != nil && c.Path != "" && !c.Has(rpc.OwnRoute) {
			a.registerCall(h, c)
		}
	}
}

func (a *API) registerCall(h huma.API, c *rpc.Call) {
	schemas := h.OpenAPI().Components.Schemas
	r := newRoute(schemas, c)
	op := a.operation(c.Name)
	op.SkipValidateParams = true // see route.read
	if c.Method != http.MethodGet && !c.Has(rpc.NoQuota) {
		op.Middlewares = huma.Middlewares{a.spendOne}
	}
	for _, p := range r.params {
		op.Parameters = append(op.Parameters, p.Param)
	}
	op.Responses = map[string]*huma.Response{strconv.Itoa(op.DefaultStatus): {
		Content: map[string]*huma.MediaType{"application/json": {Schema: schemas.Schema(c.Result, true, "")}},
	}}
	if r.body == nil {
		huma.Register(h, op, func(ctx context.Context, in *callRequest) (*answer[any], error) { return a.do(ctx, r, in.ctx, nil) })
		return
	}
	parsesItself := reflect.PointerTo(c.Params).Implements(reflect.TypeFor[json.Unmarshaler]())
	op.SkipValidateBody = parsesItself
	op.MaxBodyBytes = maxSmallBody
	op.Errors = append(op.Errors, http.StatusRequestTimeout, http.StatusRequestEntityTooLarge)
	if !parsesItself {
		op.BodyReadTimeout = smallReadTimeout
		op.Errors = append(op.Errors, http.StatusUnsupportedMediaType)
	}
	if c.Has(rpc.LargeBody) {
		op.MaxBodyBytes, op.BodyReadTimeout = maxLargeBody, messageReadTimeout
	}
	content := map[string]*huma.MediaType{"application/json": {Schema: r.body}}
	op.RequestBody = &huma.RequestBody{Content: content}
	huma.Register(h, op, func(ctx context.Context, in *callWithBody) (*answer[any], error) {
		return a.do(ctx, r, in.ctx, in.RawBody)
	})
	delete(content, "application/octet-stream") // huma adds it for RawBody, and requires the body
	op.RequestBody.Required = c.Has(rpc.NeedsBody) || len(schemas.SchemaFromRef(r.body.Ref).Required) > 0
}

// operation returns the description of a route in the table.
func (a *API) operation(name string) huma.Operation {
	c := a.cfg.Table.Find(name)
	summary, more, _ := strings.Cut(c.Summary, "\n")
	op := huma.Operation{
		OperationID: name, Method: c.Method, Path: c.Path, Tags: []string{c.Topic}, Summary: summary, Description: more,
		Security: byToken, DefaultStatus: http.StatusOK, Errors: errorsOf(http.StatusForbidden),
	}
	if c.Has(rpc.Creates) {
		op.DefaultStatus = http.StatusCreated
	}
	if c.Has(rpc.NotFound) || strings.Contains(c.Path, "{") {
		op.Errors = append(op.Errors, http.StatusNotFound)
	}
	if c.Has(rpc.Conflict) {
		op.Errors = append(op.Errors, http.StatusConflict)
	}
	if c.Has(rpc.Conditional) {
		describeCondition(&op)
	}
	if c.Has(rpc.NoLogin) {
		op.Metadata = nobody
	}
	return op
}

// do makes a call with the params in a request.
func (a *API) do(ctx context.Context, r *route, hc huma.Context, body []byte) (*answer[any], error) {
	visitOf(ctx).Body = body
	params := r.NewParams()
	consistency, err := r.read(hc, body, params)
	if err != nil {
		return nil, err
	}
	if err := a.await(ctx, consistency); err != nil {
		return nil, fail(err)
	}
	if r.Has(rpc.Heavy) {
		done, err := a.budgets.read(ctx)
		if err != nil {
			return nil, fail(err)
		}
		defer done()
	}
	return answered(r.Do(ctx, identityOf(ctx), params))
}

// await waits, for reads with consistency=strong, until this node has everything that any node has acknowledged.
func (a *API) await(ctx context.Context, consistency string) error {
	if consistency == "" || a.cfg.Barrier == nil {
		return nil
	}
	return a.cfg.Barrier(ctx)
}

// read sets params, which is a pointer to a struct, from the body, the path and the query.
func (r *route) read(ctx huma.Context, body []byte, params any) (consistency string, err error) {
	if len(body) > 0 {
		if bad := parseJSONBody(body, params); bad != nil {
			return "", fail(bad)
		}
	}
	if err := readDeleteBody(ctx, params); err != nil {
		return "", err
	}
	u := ctx.URL()
	query := u.Query()
	var faults huma.ValidateResult
	at := huma.NewPathBuffer(nil, 0)
	for name := range query {
		if !slices.ContainsFunc(r.params, func(p param) bool { return p.In == "query" && p.Name == name }) {
			at.Reset()
			at.Push("query")
			at.Push(name)
			faults.Add(at, nil, "unknown query parameter")
		}
	}
	for _, p := range r.params {
		text := query.Get(p.Name)
		if p.In == "path" {
			text = ctx.Param(p.Name)
		}
		if text == "" {
			continue
		}
		field := reflect.ValueOf(&consistency).Elem()
		if p.field != nil {
			field = reflect.ValueOf(params).Elem().FieldByIndex(p.field)
		}
		at.Reset()
		at.Push(p.In)
		at.Push(p.Name)
		if value, err := parse(field, text); err != nil {
			faults.Add(at, nil, err.Error())
		} else {
			huma.Validate(r.schemas, p.Schema, at, huma.ModeWriteToServer, value, &faults)
		}
	}
	if len(faults.Errors) > 0 {
		return "", huma.NewError(http.StatusUnprocessableEntity, "validation failed", faults.Errors...)
	}
	return consistency, nil
}

// parse sets a field to a text of the path or the query, and returns its value. It panics if the type of the field can
// only be in a body.
func parse(field reflect.Value, text string) (value any, err error) {
	switch field.Kind() {
	case reflect.Pointer:
		field.Set(reflect.New(field.Type().Elem()))
		return parse(field.Elem(), text)
	case reflect.String:
		field.SetString(text)
		return text, nil
	case reflect.Bool:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return nil, errors.New("invalid boolean")
		}
		field.SetBool(b)
		return b, nil
	case reflect.Int, reflect.Int64:
		n, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, errors.New("invalid integer")
		}
		field.SetInt(n)
		return n, nil
	case reflect.Float64:
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return nil, errors.New("invalid number")
		}
		field.SetFloat(n)
		return n, nil
	case reflect.Uint64:
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return nil, errors.New("invalid integer")
		}
		field.SetUint(n)
		return n, nil
	}
	panic(fmt.Sprintf("a param in a path or query cannot be a %s", field.Type()))
}
