package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"reflect"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/textfile"
)

// appender is a result that writes its own JSON, because messages must be returned byte for byte.
type appender interface{ AppendJSON(dst []byte) []byte }

// jsonFormat encodes and decodes bodies. It ignores write errors, since the client is then gone.
var jsonFormat = huma.Format{
	Marshal: func(w io.Writer, v any) error {
		if a, ok := v.(appender); ok {
			_, _ = w.Write(append(a.AppendJSON(nil), '\n'))
			return nil
		}
		if raw, ok := v.(json.RawMessage); ok {
			_, _ = w.Write(append(bytes.Clone(raw), '\n'))
			return nil
		}
		var b bytes.Buffer
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		if err := e.Encode(v); err != nil {
			return err
		}
		_, _ = w.Write(b.Bytes())
		return nil
	},
	Unmarshal: func(b []byte, v any) error {
		b = textfile.UTF8(b)
		if !utf8.Valid(b) { // encoding/json would replace invalid bytes
			return errors.New("JSON must be UTF-8; if it comes from a file, save that as UTF-8")
		}
		if err := rpc.Decode(b, v); err != nil {
			return err
		}
		if parsed, ok := v.(*any); ok { // for validation
			*parsed = withoutUnset(*parsed)
		}
		return nil
	},
}

// maskLogins replaces the logins of a desk's staff in each result for a visitor.
func (a *API) maskLogins(ctx huma.Context, _ string, v any) (any, error) {
	id := identityOf(ctx.Context())
	if _, isRefusal := v.(error); isRefusal || !id.Visitor {
		return v, nil
	}
	result, err := rpc.Encode(v)
	return json.RawMessage(a.cfg.Calls.Aliases(id.Namespace).Mask(result)), err
}

// withoutUnset removes the members that libraries send for values that are not set: any null, and [] for attributes.
func withoutUnset(body any) any {
	if body == nil {
		return map[string]any{}
	}
	if object, ok := body.(map[string]any); ok {
		maps.DeleteFunc(object, func(name string, v any) bool {
			list, isList := v.([]any)
			return v == nil || (name == "attributes" && isList && len(list) == 0)
		})
	}
	return body
}

// optional is a query parameter that distinguishes absent from 0.
type optional[T any] struct {
	Value T
	Set   bool
}

// Schema returns the schema of the value.
func (o optional[T]) Schema(r huma.Registry) *huma.Schema {
	return huma.SchemaFromType(r, reflect.TypeOf(o.Value))
}

// Receiver returns the field that huma sets.
func (o *optional[T]) Receiver() reflect.Value { return reflect.ValueOf(o).Elem().Field(0) }

// OnParamSet records whether the parameter is present.
func (o *optional[T]) OnParamSet(set bool, _ any) { o.Set = set }

// pointer returns the value, or nil if the parameter is absent.
func (o *optional[T]) pointer() *T {
	if !o.Set {
		return nil
	}
	return &o.Value
}
