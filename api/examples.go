package api

import (
	"cmp"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// callExamples are queries and JSON bodies of example requests, by operation. Other examples have the required fields.
var callExamples = map[string]struct{ query, body string }{
	"list.set":         {body: `{"pinned":true}`},
	"push.room":        {body: `{"notify":"none","seconds":3600}`},
	"broadcast.post":   {body: `{"type":"notice","data":{"text":"we move at noon"}}`},
	"cluster.add":      {body: `{"node":"n2","address":"10.0.0.2:7946"}`},
	"events":           {query: "after=41&wait=1"},
	"files.put":        {body: `{"name":"note.txt","size":5,"data":"aGVsbG8="}`},
	"files.upload":     {query: "name=cat.jpg"},
	"guest":            {body: `{"name":"Mia"}`},
	"history":          {query: "limit=20"},
	"login":            {body: `{"user":"ann","password":"correct horse","device":"phone"}`},
	"logout":           {body: `{"device":"phone"}`},
	"message.post":     {body: `{"data":{"text":"hello"},"cid":"c-7f3"}`},
	"mod.announce":     {body: `{"text":"we move at noon"}`},
	"mod.ban":          {body: `{"user":"bob","seconds":3600,"reason":"spam"}`},
	"mod.freeze":       {body: `{"reason":"a break"}`},
	"mod.mute":         {body: `{"user":"bob","seconds":60,"reason":"loud"}`},
	"mod.slow":         {body: `{"seconds":30}`},
	"publish":          {body: `{"topic":"chat/rooms/club/send","payload":"hello"}`},
	"publish.bulk":     {body: `[{"topic":"chat/rooms/club/send","payload":"hello"}]`},
	"read":             {body: `{"seq":42}`},
	"register_token":   {body: `{"user":"bob","ttl":3600}`},
	"room.create":      {body: `{"room":"club","kind":"public","name":"The Club"}`},
	"room.put":         {body: `{"name":"Red bike","members":[{"user":"ann","name":"Ann"},{"user":"bob"}]}`},
	"room.set":         {body: `{"name":"The Club","attributes":{"topic":"chess"}}`},
	"rooms.list":       {query: "sort=newest"},
	"search":           {query: "q=hello"},
	"threads.read":     {body: `{"seq":42}`},
	"settings.set":     {body: `{"settings":{"theme":"dark"}}`},
	"keys.upload":      {body: `{"packages":["AAEAAQ"]}`},
	"keys.claim":       {body: `{"device":"phone"}`},
	"keys.set":         {body: `{"keys":{"x25519":"3p7b"}}`},
	"signal":           {body: `{"device":"phone","data":{"offer":"video"}}`},
	"state.set":        {body: `{"data":{"home":1},"if_ver":0}`},
	"user.register":    {body: `{"user":"bob","password":"correct horse","name":"Bob"}`},
	"user.search":      {query: "q=an"},
	"user.set":         {body: `{"attributes":{"bio":"by the sea"}}`},
	"webhooks.retry":   {body: `{"ids":[7]}`},
	"cluster.transfer": {body: `{"node":"n2"}`},
}

// schemaExamples are examples of whole objects. Others are put together from the examples of their required fields.
var schemaExamples = map[string]string{
	"BulkAnswer": `{"id":"club/42","seq":42,"ts":1798134553571}`,
	"Message":    `{"room":"club","seq":42,"n":40,"ts":1798134553571,"type":"text","from":{"user":"ann","name":"Ann","role":"owner"},"data":{"text":"hello"},"reactions":{"👍":1}}`,
	"Broadcast":  `{"seq":1,"n":1,"ts":1798134553571,"type":"notice","from":{"user":"admin"},"data":{"text":"we move at noon"}}`,
	"Notice":     `{"user":"bob","seq":1,"n":1,"ts":1798134553571,"type":"invited","data":{"room":"club","by":{"user":"ann"},"at":3}}`,
	"StateValue": `{"room":"club","key":"score","ver":1,"seq":42,"ts":1798134553571,"from":{"user":"ann","role":"owner"},"data":{"home":1}}`,
	"ListedRoom": `{"room":"club","kind":"public","name":"The Club","role":"member","members":2,"head":43,"n":40,"read":42,"unread":1,"last":{"seq":43,"ts":1798134553571,"type":"text","from":{"user":"ann"},"text":"hello"}}`,
	"Problem":    `{"type":"urn:madang:problem:not_found","title":"There is nothing under this name; check the spelling.","status":404,"code":"not_found"}`,
	"Profile":    `{"user":"ann","name":"Ann","attributes":{"bio":"by the sea","level":7}}`,
	"Server":     `{"node":"n1","ws":"wss://chat.example.com/mqtt","load":0.1}`,
	"Token":      `{"token":"eyJhbGciOi…","expires_at":1798177753000}`,
}

// addExamples adds an example to each parameter, JSON body and successful answer of an operation.
func (d *documented) addExamples(op *huma.Operation) {
	for _, p := range op.Parameters {
		if p.In == "path" {
			p.Example = json.RawMessage(cmp.Or(fieldDocs[p.Name].example, `"x"`))
		}
	}
	if op.RequestBody != nil {
		if m := op.RequestBody.Content["application/json"]; m != nil {
			m.Example = d.example(m.Schema)
			if body := callExamples[op.OperationID].body; body != "" {
				m.Example = json.RawMessage(body)
			}
		}
	}
	for status, answer := range op.Responses {
		m := answer.Content["application/json"]
		if m == nil || status[0] != '2' {
			continue
		}
		if name := answerSchemas[op.OperationID]; name != "" {
			m.Schema = &huma.Schema{Ref: schemaPrefix + name}
		}
		if m.Schema.Type == huma.TypeArray {
			list := *m.Schema
			list.Nullable = false
			m.Schema = &list
		}
		m.Example = d.example(m.Schema)
	}
}

// example returns a value of a schema as JSON.
func (d *documented) example(s *huma.Schema) json.RawMessage {
	if name := strings.TrimPrefix(s.Ref, schemaPrefix); name != "" {
		if known := schemaExamples[name]; known != "" {
			return json.RawMessage(known)
		}
		return d.example(d.schemas[name])
	}
	if len(s.Examples) > 0 {
		if raw, ok := s.Examples[0].(json.RawMessage); ok {
			return raw
		}
		raw, _ := json.Marshal(s.Examples[0]) // it came from a tag
		return raw
	}
	if len(s.Enum) > 0 {
		raw, _ := json.Marshal(s.Enum[0])
		return raw
	}
	switch {
	case len(s.OneOf) > 0:
		return d.example(s.OneOf[0])
	case s.Type == huma.TypeArray:
		return append(append(json.RawMessage{'['}, d.example(s.Items)...), ']')
	case s.Type == huma.TypeObject:
		out := json.RawMessage{'{'}
		for _, name := range s.Required {
			out = append(appendComma(out), `"`+name+`":`...)
			out = append(out, d.example(s.Properties[name])...)
		}
		return append(out, '}')
	case s.Type == huma.TypeBoolean:
		return json.RawMessage("false")
	case s.Type == huma.TypeInteger, s.Type == huma.TypeNumber:
		return json.RawMessage("0")
	}
	return json.RawMessage(`""`)
}

// exampleRequest returns the first line of an example request below Base.
func exampleRequest(op *huma.Operation) string {
	path := op.Path
	for _, p := range op.Parameters {
		if raw, ok := p.Example.(json.RawMessage); ok && p.In == "path" {
			path = strings.ReplaceAll(path, "{"+p.Name+"}", strings.Trim(string(raw), `"`))
		}
	}
	if query := callExamples[op.OperationID].query; query != "" {
		path += "?" + query
	}
	return cmp.Or(op.Method, http.MethodGet) + " " + Base + path
}
