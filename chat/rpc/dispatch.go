package rpc

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// Limits for the answer to an rpc.
const (
	MaxAnswer  = 256 << 10 // bytes of the whole payload of me/reply
	maxRequest = 512       // for the members around the result: id, ok
	MaxResult  = MaxAnswer - maxRequest
	pageAround = 256 // for the members of a page around its messages

	// MaxPageItems limits the bytes of all items of a page, so that an rpc can return it.
	MaxPageItems = MaxResult - pageAround
)

// Method implements one rpc method. params is a JSON object, {} if the caller sent none. The result is encoded as JSON.
// The caller gets Internal for an error that is not a *problem.Problem.
type Method func(ctx context.Context, id auth.Identity, params json.RawMessage) (any, error)

// Dispatch runs the rpc method of that name, within Config.Timeout. The whole payload of me/reply has at most 256 KiB.
// The error is a *problem.Problem; an unknown method is unsupported.
func (t *Table) Dispatch(
	ctx context.Context, id auth.Identity, method string, params json.RawMessage,
) (json.RawMessage, error) {
	return t.dispatch(ctx, id, method, params, nil)
}

// dispatch looks up the method first among those of the connection, then in the table.
func (t *Table) dispatch(
	ctx context.Context, id auth.Identity, method string, params json.RawMessage, own map[string]Method,
) (_ json.RawMessage, err error) {
	defer func() { t.recordRPC(ctx, id, method, params, err) }()
	run := own[method]
	if run == nil {
		run = t.method(method)
	}
	if run == nil {
		p := problem.New(problem.Unsupported, "")
		p.Detail = fmt.Sprintf("There is no method %.40q; there are %s.", method, t.names(own)) // New would cut it
		return nil, p
	}
	id, err = t.Allow(id, method)
	if row := t.Find(method); err == nil && row != nil {
		err = t.CheckAudit(id, row)
	}
	if err != nil {
		return nil, t.asProblem(method, err)
	}
	if len(bytes.TrimSpace(params)) == 0 || bytes.Equal(params, []byte("null")) {
		params = json.RawMessage("{}")
	}
	ctx, cancel := context.WithTimeout(ctx, t.cfg.Timeout)
	defer cancel()
	result, err := run(ctx, id, params)
	if err != nil {
		return nil, t.asProblem(method, err)
	}
	out, err := Encode(result)
	if long, ok := result.(interface{ Shortened() any }); ok && len(out) > MaxResult {
		out, err = Encode(long.Shortened()) // a refusal would hide that the call has succeeded
	}
	if err != nil {
		return nil, t.asProblem(method, err)
	}
	if len(out) > MaxResult {
		return nil, problem.New(problem.TooLarge, "The answer would be larger than %d bytes; ask for less.", MaxAnswer)
	}
	return out, nil
}

func (t *Table) asProblem(method string, err error) *problem.Problem {
	p := ProblemFrom(err)
	t.cfg.Refusals.Add(p.Limit)
	if p.Code == problem.Internal && !errors.Is(err, p) {
		t.cfg.Logger.Error("an rpc method failed", "method", method, "err", err)
	}
	return p
}

// method returns the rpc method of a row, or nil.
func (t *Table) method(name string) Method {
	call := t.Find(name)
	if call == nil || !call.isRPC() {
		return nil
	}
	return call.method
}

func (c *Call) method(ctx context.Context, id auth.Identity, params json.RawMessage) (any, error) {
	in := c.NewParams()
	if err := Params(params, in); err != nil {
		return nil, err
	}
	if p, ok := in.(interface{ limitPage(bytes int) }); ok {
		p.limitPage(MaxResult - pageAround)
	}
	return c.Do(ctx, id, in)
}

// names lists all methods, for the error about an unknown one.
func (t *Table) names(own map[string]Method) string {
	all := slices.AppendSeq(t.Methods(), maps.Keys(own))
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

// Methods returns the names of the methods that the rows implement.
func (t *Table) Methods() (names []string) {
	for _, call := range t.rows {
		if call.isRPC() {
			names = append(names, call.Name)
		}
	}
	return names
}

// Params decodes the params of a method into a struct. Unknown keys and wrong types are bad_payload. The error names
// the key, and for an unknown key lists the valid ones.
func Params(params json.RawMessage, into any) error {
	err := StrictJSON(params, into)
	if err == nil {
		return nil
	}
	fault := JSONFault(err)
	if strings.HasPrefix(fault, "unknown field ") {
		fault += "; there are " + cmp.Or(strings.Join(paramNames(reflect.TypeOf(into).Elem()), " "), "none")
	}
	return problem.New(problem.BadPayload, "params: %s.", fault)
}

// paramNames returns the JSON keys of a struct.
func paramNames(t reflect.Type) (names []string) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			names = append(names, paramNames(f.Type)...)
		case f.IsExported() && name != "-":
			names = append(names, cmp.Or(name, f.Name))
		}
	}
	return names
}

// appender is a result that writes its own JSON, because messages must be returned byte for byte.
type appender interface{ AppendJSON(dst []byte) []byte }

// Encode returns the JSON of a result, without escapes for HTML.
func Encode(result any) (json.RawMessage, error) {
	switch r := result.(type) {
	case json.RawMessage:
		return r, nil
	case appender:
		return r.AppendJSON(nil), nil
	}
	return EncodeFields(result)
}

// EncodeFields is Encode without regard to a method AppendJSON.
func EncodeFields(result any) (json.RawMessage, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(result); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Run is Dispatch for a Go program in the node's process. It also runs the rows that have only an HTTP route, if they take
// and return JSON.
func (t *Table) Run(ctx context.Context, id auth.Identity, name string, params json.RawMessage) (json.RawMessage, error) {
	own := map[string]Method{}
	maps.Copy(own, t.cfg.ForPrograms)
	if row := t.Find(name); row != nil && row.run != nil {
		own[name] = row.method
	} else if row != nil && own[name] == nil {
		return nil, problem.New(problem.Unsupported, "The call %s needs a connection of its own; make it over HTTP or MQTT.", name)
	}
	return t.dispatch(ctx, id, name, params, own)
}
