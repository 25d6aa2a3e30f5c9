package envelope

import (
	"strings"
	"testing"
)

func TestFilesIsAKeyOnlyWithIDs(t *testing.T) {
	const id = `"abcdefghijklmnopqrstuvwxyz"`
	on := Options{Files: true}
	for _, c := range []struct {
		typ, payload string
		opt          Options
		isHTTP       bool
		files        int
		data         string // "" = refused, "=" = the payload
	}{
		{payload: `{"data":"x","files":[ID]}`, opt: on, files: 1, data: `{"text":"x"}`},
		{payload: `{"files":[ID],"cid":"c"}`, opt: on, files: 1, data: `{"text":""}`},
		{typ: "voice", payload: `{"files": [ ID ]}`, opt: on, files: 1, data: `{}`},
		{payload: `{"data":"x","files":[ID]}`},
		{payload: `{"data":"x","files":[]}`, opt: on},
		{payload: `{"data":"x","files":null}`, opt: on},
		{payload: `{"data":"x","files":[ID,"a.txt"]}`, opt: on},
		{payload: `{"data":"x","files":[{"id":ID}]}`, opt: on},
		{payload: `{"data":"x","Files":[ID]}`, opt: on},
		{payload: `{"files":[ID],"ttl":1,"type":"image"}`, opt: on},
		{payload: `{"text":"x","files":["a.txt"],"ttl":1}`, opt: on, data: "="},
		{payload: `{"files":[ID],"other":1}`, opt: on, data: "="},
		{payload: `{"data":"x","cid":"c","files":[ID]}`},
		{payload: `{"files":[ID,ID]}`, opt: on},
		{payload: `{"files":[ID],"files":[ID]}`, opt: on},
		{payload: `{"files":[ID]}`, opt: Options{Files: true, Will: true}},
		{typ: TypeEdit, payload: `{"target":1,"data":"x","files":[ID]}`, opt: on},
		{isHTTP: true, payload: `{"files":[ID]}`, files: 1, data: `{"text":""}`},
		{isHTTP: true, payload: `{"data":"x","files":[]}`, data: `{"text":"x"}`},
		{isHTTP: true, payload: `{"files":[]}`},
		{isHTTP: true, payload: `{"data":"x","files":[{"id":ID}]}`},
	} {
		payload := strings.ReplaceAll(c.payload, "ID", id)
		m, p := Parse(c.typ, []byte(payload), c.opt)
		if c.isHTTP {
			m, p = ParseHTTP(c.opt, "application/json", c.typ, "", "", []byte(payload))
		}
		if c.data == "=" {
			c.data = payload
		}
		if (p != nil) != (c.data == "") || string(m.Data) != c.data || len(m.Files) != c.files {
			t.Errorf("%+v: data %s, files %q, %v", c, m.Data, m.Files, p)
		}
	}
}

func TestHashCoversFiles(t *testing.T) {
	seen := map[[16]byte]bool{}
	for _, files := range [][]string{nil, {"a"}, {"b"}, {"a", "b"}, {"b", "a"}} {
		m := Message{Type: TypeText, Data: []byte(`{}`), Files: files}
		if seen[m.Hash()] {
			t.Errorf("%q has the hash of other files", files)
		}
		seen[m.Hash()] = true
	}
}
