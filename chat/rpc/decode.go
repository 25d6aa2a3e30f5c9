package rpc

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/tidwall/gjson"

	"github.com/madang-chat/madang/internal/text"
)

// Decode is json.Unmarshal for the body of a call, with error texts for people. It refuses duplicate keys, except
// within data that callers define themselves.
func Decode(b []byte, into any) error {
	err := json.Unmarshal(b, into)
	if err == nil {
		err = RefuseDuplicates(b, reflect.TypeOf(into))
	}
	if err != nil {
		return errors.New(JSONFault(cmp.Or(text.CheckJSON(b), err)))
	}
	return nil
}

// onePass decodes as encoding/json does, but checks the syntax and all keys while it decodes.
var onePass = jsonv2.JoinOptions(json.DefaultOptionsV1(), json.ReportErrorsWithLegacySemantics(false),
	jsonv2.RejectUnknownMembers(true), jsontext.AllowDuplicateNames(false))

// StrictJSON decodes an object and refuses unknown or duplicate keys.
func StrictJSON(b []byte, into any) error {
	if !bytes.HasPrefix(bytes.TrimSpace(b), []byte("{")) {
		return ErrNoObject
	}
	if jsonv2.Unmarshal(b, into, onePass) == nil {
		return nil
	}
	return decodeInSteps(b, into)
}

// decodeInSteps is StrictJSON for input that one pass has refused. It names the fault, and accepts duplicate keys
// within data that callers define themselves. It takes three times as long.
func decodeInSteps(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(bytes.TrimSpace(b)))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return cmp.Or(text.CheckJSON(b), err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return errTrailing
	}
	return RefuseDuplicates(b, reflect.TypeOf(into))
}

// Faults of a value that must be a JSON object.
var (
	ErrNoObject = errors.New("a JSON object is required")
	errTrailing = errors.New("something follows the JSON object")
)

// JSONFault returns the text of an encoding/json error for people.
func JSONFault(err error) string {
	if t := (*json.UnmarshalTypeError)(nil); errors.As(err, &t) {
		value := "a " + t.Value
		if strings.HasPrefix(t.Value, "array") || strings.HasPrefix(t.Value, "object") {
			value = "an " + t.Value
		}
		if t.Field == "" {
			return value + " is not allowed here"
		}
		return fmt.Sprintf("%.200s cannot be %s", t.Field, value) // The path contains the caller's keys.
	}
	return strings.TrimPrefix(err.Error(), "json: ")
}

// RefuseDuplicates refuses duplicate keys in an object and in objects within it, as far as t defines the keys.
// encoding/json uses the last of two values, but a proxy that checked the request may have used the first. b must be
// valid for t.
func RefuseDuplicates(b []byte, t reflect.Type) error {
	return findDuplicate(gjson.ParseBytes(b), t) // It skips a long value many times faster than encoding/json.
}

func findDuplicate(value gjson.Result, t reflect.Type) (err error) {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case !hasKeys(t):
	case value.IsObject():
		seen := map[string]bool{}
		value.ForEach(func(key, member gjson.Result) bool {
			var sent string
			err = json.Unmarshal([]byte(key.Raw), &sent) // Invalid characters must be replaced as in the decoded value.
			name, of := keyOf(t, sent)
			if seen[name] {
				err = fmt.Errorf("it has %.40q twice", sent)
			}
			seen[name] = true
			if err == nil && of != nil {
				err = findDuplicate(member, of)
			}
			return err == nil
		})
	case value.IsArray() && t.Kind() == reflect.Slice:
		value.ForEach(func(_, item gjson.Result) bool {
			err = findDuplicate(item, t.Elem())
			return err == nil
		})
	}
	return err
}

var (
	rawJSON     = reflect.TypeFor[json.RawMessage]()
	ownDecoding = reflect.TypeFor[json.Unmarshaler]()
)

// hasKeys reports whether a value of type t, or a value within it, has keys that this package defines.
func hasKeys(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Struct, reflect.Map:
		return true
	case reflect.Pointer, reflect.Slice:
		return t != rawJSON && hasKeys(t.Elem())
	}
	return false
}

// keyOf returns the name of the field that a key of an object of type t is decoded into, and its type. The type is nil
// if the value must not be checked for duplicates.
func keyOf(t reflect.Type, key string) (name string, of reflect.Type) {
	switch {
	case reflect.PointerTo(t).Implements(ownDecoding): // UnmarshalJSON checks the value itself
	case t.Kind() == reflect.Map:
		return key, t.Elem()
	case t.Kind() == reflect.Struct:
		for f := range t.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			switch {
			case f.Anonymous && name == "":
				if name, of := keyOf(f.Type, key); of != nil {
					return name, of
				}
			case f.IsExported() && name != "-" && strings.EqualFold(cmp.Or(name, f.Name), key): // as encoding/json does
				return cmp.Or(name, f.Name), f.Type
			}
		}
	}
	return key, nil
}

// ReadObject reads a JSON object as strictly as the params of a call. The error is a part of a sentence for the caller.
func ReadObject(b []byte, into any) error {
	if err := StrictJSON(b, into); err != nil {
		return errors.New(JSONFault(err))
	}
	return nil
}
