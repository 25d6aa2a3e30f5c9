package text

import (
	"encoding/json"
	"strings"
	"testing"
)

var brokenJSON = map[string]string{
	`{"a":1,}`:           "line 1, column 8: there is a comma too many",
	"{\n \"한\": [1,\n]}": "line 3, column 1: there is a comma too many",
	`{"한":1 "b":2}`:      "column 8: a comma or",
	`{"a":"say "hi""}`:   `is not written \"`,
	`{'a':1}`:            "straight double quotes",
	`{“a”:1}`:            "straight double quotes",
	`{a:1}`:              "a key must be in double quotes",
	`{\"a\":1}`:          "escaped once too often",
	`{"a"=1}`:            "a colon must follow",
	`{"a":}`:             "a value is missing",
	`{"a":True}`:         "a value must be",
	`{"a":text}`:         "a value must be",
	`{"a":1.}`:           "a number is not complete",
	`{"a":1 /* one */}`:  "no comments",
	"{\"a\":\"1\n2\"}":   "a line break",
	`{"a":"C:\Users"}`:   "no valid escape",
	"{\u00a0\"a\":1}":    "U+00A0",
	`{"a":1}}`:           "something follows",
	`{"a":{"b":1}`:       "ends too early",
	`{"a":tr`:            "ends too early",
	``:                   "ends too early",
}

func TestCheckJSONNamesTheMistake(t *testing.T) {
	for in, want := range brokenJSON {
		if err := CheckJSON([]byte(in)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", in, err, want)
		}
	}
}

func FuzzCheckJSON(f *testing.F) {
	f.Add([]byte(`{"a":[1,"b"]}`))
	for in := range brokenJSON {
		f.Add([]byte(in))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if err := CheckJSON(b); (err == nil) != json.Valid(b) {
			t.Fatalf("%q: %v", b, err)
		}
	})
}
