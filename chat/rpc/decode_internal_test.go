package rpc

import (
	"encoding/json"
	jsonv2 "encoding/json/v2"
	"reflect"
	"testing"
)

type everyKind struct {
	embeddedKind

	Room   string            `json:"room"`
	Limit  *int              `json:"limit"`
	Bytes  []byte            `json:"bytes"`
	Data   json.RawMessage   `json:"data"`
	Names  map[string]string `json:"names"`
	Nested []embeddedKind    `json:"nested"`
}

type embeddedKind struct {
	User string `json:"user_id"`
}

// FuzzOnePass checks that the quick way of StrictJSON accepts nothing that the thorough way refuses or reads otherwise.
func FuzzOnePass(f *testing.F) {
	for _, seed := range []string{
		`{"room":"a","limit":3,"bytes":"aGk=","data":{"a":1},"names":{"a":"b","A":"c"},"nested":[{"user_id":"x"}]}`,
		`{"room":"a","room":"b"}`, `{"room":"a","ROOM":"b"}`, `{"room":"a","r\u006fom":"b"}`, `{"userid":"a"}`,
		`{"user_id":"a","User_ID":"b"}`, `{"nested":[{"user_id":"a","USER_ID":"b"}]}`, `{"names":{"a":"1","a":"2"}}`,
		`{"names":{"\ud800":"1","\ud801":"2"}}`, "{\"names\":{\"\xff\":\"1\",\"\xfe\":\"2\"}}", `{"limit":1.5}`,
		`{"room":null,"limit":null,"data":null}`, `{"bytes":"a\nGk="}`, `{"room":"a"} {}`, `{"other":1}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		var quick, thorough everyKind
		if jsonv2.Unmarshal(b, &quick, onePass) != nil {
			return
		}
		if err := decodeInSteps(b, &thorough); err != nil || !reflect.DeepEqual(quick, thorough) {
			t.Errorf("%q is read as %+v, but step by step as %+v, %v", b, quick, thorough, err)
		}
	})
}
