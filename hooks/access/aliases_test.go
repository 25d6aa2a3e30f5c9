package access_test

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/hooks/access"
)

func TestMask(t *testing.T) {
	const login = "auth0|64f1c2"
	a := access.Aliases{Key: []byte("key")}
	if other := (access.Aliases{Key: []byte("other")}); a.Of(login) == a.Of("bob") || a.Of(login) == other.Of(login) {
		t.Error("an alias must depend on the user and on the key")
	}
	for _, c := range [][]string{ // the payload, and the result if that differs
		{`{"from":{"user":"L","name":"Ann","device":"pc"}}`, `{"from":{"user":"A","name":"Ann"}}`},
		{`{"mentions":["L","visitor.a"]}`, `{"mentions":["A","visitor.a"]}`},
		{`{"user":"L","name":"ann@home.example","avatar":"/a/auth0%7C64f1c2/1"}`, `{"user":"A"}`},
		{`{"user":"L","avatar":"https://cdn.example/1.png"}`, `{"user":"A","avatar":"https://cdn.example/1.png"}`},
		{`{"key":"status","data":{"operator":{"id":"L","name":"L"}}}`, `{"key":"status","data":{"operator":{"id":"A"}}}`},
		{`[{"type":"system","data":{"user":"L","by":"L"}}]`, `[{"type":"system","data":{"user":"A","by":"A"}}]`},
		{`{"type":"card","meta":{"user":"x"},"data":{ "user": "\u0078" }}`},
		{`{"user":"visitor.a","name":"a@b.example","device":"d"}`},
		{`{"from":{"user":"svc~support"},"to":1.50,"list":[]}`},
		{`{"user":`},
		{``},
	} {
		in, want := c[0], c[len(c)-1]
		names := strings.NewReplacer(`"L"`, `"`+login+`"`, `"A"`, `"`+a.Of(login)+`"`)
		got := a.Mask([]byte(names.Replace(in)))
		if string(got) != names.Replace(want) || string(a.Mask(got)) != string(got) {
			t.Errorf("%s becomes %s, and then %s", in, got, a.Mask(got))
		}
	}
}
