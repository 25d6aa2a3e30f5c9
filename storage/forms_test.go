package storage

import (
	"go/ast"
	gotypes "go/types"
	"reflect"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/wire/wiretest"
)

// TestFormsOfRecordsAreFixed covers the records that are stored as CBOR, and TestFormsAreFixed the others.
func TestFormsOfRecordsAreFixed(t *testing.T) {
	var forms []wiretest.Form
	types, found := map[string]reflect.Type{}, map[string]bool{}
	var values []any
	for _, r := range recordKinds {
		values = append(values, r.cbor...)
	}
	for _, v := range values {
		typ := reflect.TypeOf(v)
		rec := reflect.New(typ).Interface()
		types[typ.Name()] = typ
		collect(typ, found)
		wiretest.Fill(rec)
		forms = append(forms, wiretest.Form{Name: typ.Name(), Since: 1, Bytes: encodeRecord(rec)})
	}
	wiretest.CheckForms(t, forms, func(name string, b []byte) error {
		return decodeRecord(b, reflect.New(types[name]).Interface())
	})
	for name := range taggedTypes(t) {
		if !found[name] {
			t.Errorf("%s has fields for CBOR and is in no row of records.go", name)
		}
	}
}

// collect adds the name of a type and the names of the types of its fields.
func collect(typ reflect.Type, found map[string]bool) {
	switch typ.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		collect(typ.Elem(), found)
	case reflect.Struct:
		found[typ.Name()] = true
		for f := range typ.Fields() {
			collect(f.Type, found)
		}
	}
}

// taggedTypes returns the structs of this package that have CBOR keys.
func taggedTypes(t *testing.T) map[string]bool {
	t.Helper()
	tagged := map[string]bool{}
	for name, file := range sourceFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if spec, ok := n.(*ast.TypeSpec); ok {
				ast.Inspect(spec, func(n ast.Node) bool {
					if f, ok := n.(*ast.Field); ok && f.Tag != nil && strings.Contains(f.Tag.Value, "cbor:") {
						tagged[spec.Name.Name] = true
					}
					return true
				})
			}
			return true
		})
	}
	if len(tagged) < 10 {
		t.Fatalf("only %v have fields for CBOR", tagged)
	}
	return tagged
}

// The records of the cluster are declared in the files of their subjects, where two could take the same key.
func TestMetaKeysDiffer(t *testing.T) {
	declaredIn := map[string]string{}
	for name, file := range sourceFiles(t) {
		ast.Inspect(file, func(n ast.Node) bool {
			sum, isSum := n.(*ast.BinaryExpr)
			if !isSum || gotypes.ExprString(sum.X) != "keyMetaApplied" {
				return true
			}
			key := gotypes.ExprString(sum)
			if declaredIn[key] != "" {
				t.Errorf("%s and %s both declare %s", declaredIn[key], name, key)
			}
			declaredIn[key] = name
			return true
		})
	}
	if len(declaredIn) < 5 {
		t.Fatalf("found only %v", declaredIn)
	}
}
