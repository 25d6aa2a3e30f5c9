package command

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"
)

func TestCommandsSurviveEncoding(t *testing.T) {
	for _, r := range table {
		t.Run(r.typ.Elem().Name(), rapid.MakeCheck(func(t *rapid.T) {
			want := r.empty()
			draw(t, reflect.ValueOf(want).Elem())
			got, err := Decode(Encode(want))
			if err != nil {
				t.Fatalf("%+v: %v", want, err)
			}
			if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
				t.Fatalf("changed (-in +out):\n%s", d)
			}
		}))
	}
}

// draw sets v to a random value. Strings need not be UTF-8, because the log must preserve all bytes.
func draw(t *rapid.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			draw(t, field)
		}
	case reflect.Interface:
		v.Set(reflect.New(rapid.SampledFrom([]reflect.Type{reflect.TypeFor[Append](), reflect.TypeFor[SetState]()}).Draw(t, "command")))
		draw(t, v.Elem().Elem())
	case reflect.Pointer:
		if rapid.Bool().Draw(t, "set") {
			v.Set(reflect.New(v.Type().Elem()))
			draw(t, v.Elem())
		}
	case reflect.Slice:
		n := rapid.IntRange(0, 3).Draw(t, "length")
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		fallthrough
	case reflect.Array:
		for i := range v.Len() {
			draw(t, v.Index(i))
		}
	case reflect.String:
		v.SetString(string(rapid.SliceOfN(rapid.Byte(), 0, 12).Draw(t, "bytes")))
	case reflect.Bool:
		v.SetBool(rapid.Bool().Draw(t, "bool"))
	case reflect.Float64:
		v.SetFloat(rapid.Float64().Draw(t, "float"))
	case reflect.Int:
		v.SetInt(int64(rapid.Int32().Draw(t, "int")))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		v.SetInt(rapid.Int64().Draw(t, "int"))
	default:
		v.SetUint(rapid.Uint64().Draw(t, "uint"))
	}
}
