package storage

import (
	"go/ast"
	"reflect"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/wire/wiretest"
	"github.com/madang-chat/madang/storage/command"
)

// cborRecords are the types that are stored as CBOR. TestFormsAreFixed covers the other forms.
var cborRecords = []any{
	&AuditRecord{}, &blockPair{}, &relation{}, &pushRecord{}, &FeedItem{}, &Webhook{}, &DeadLetter{}, &Fold{}, &Imported{}, &userSummary{},
	&Mark{}, &command.Member{}, &outboxItem{}, &userCounts{}, &sessionRecord{}, &settings{}, &userRecord{}, &renewalRecord{},
	&UserSettings{}, &deviceKeysRecord{}, &PlainHead{}, &groupMember{}, &groupQueue{}, &backlogItem{}, &assignments{}, &command.PlainProgress{},
}

func TestFormsOfRecordsAreFixed(t *testing.T) {
	var forms []wiretest.Form
	types, found := map[string]reflect.Type{}, map[string]bool{}
	for _, rec := range cborRecords {
		typ := reflect.TypeOf(rec).Elem()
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
			t.Errorf("%s has fields for CBOR and is in no record of the list", name)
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
