package api

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// exampleParams has values for the path and the query, by call. Other parameters of a path get their example
// from fieldDocs. For a call without a route it has all params.
var exampleParams = map[string]string{
	"auth.renew":            `{"token":"eyJhbGciOi…"}`,
	"avatar.get":            `{"id":"k3vq5xw2m7hc4t6yb2nd5rfjza"}`,
	"cluster.namespace.set": `{"namespace":"shop"}`,
	"events":                `{"after":41,"wait":1}`,
	"files.download":        `{"id":"k3vq5xw2m7hc4t6yb2nd5rfjza"}`,
	"files.get":             `{"room":"club","id":"k3vq5xw2m7hc4t6yb2nd5rfjza"}`,
	"files.thumb":           `{"id":"k3vq5xw2m7hc4t6yb2nd5rfjza"}`,
	"files.upload":          `{"name":"cat.jpg"}`,
	"history":               `{"limit":20}`,
	"imports.check":         `{"source":"slack:U024BE7LH","user":"bob"}`,
	"replay":                `{"room":"club","since":41}`,
	"room.access":           `{"user":"bob"}`,
	"room.search":           `{"q":"club"}`,
	"rooms.list":            `{"sort":"newest"}`,
	"search":                `{"q":"hello"}`,
	"session.set":           `{"focus":["club"],"backlog":100}`,
	"support.get":           `{"desk":"shop"}`,
	"support.unsubscribe":   `{"desk":"shop"}`,
	"support.visitor":       `{"desk":"shop"}`,
	"trace":                 `{"user":"bob","seconds":10}`,
	"user.avatar.set":       `{"user":"ann"}`,
	"user.get":              `{"user":"ann"}`,
	"user.search":           `{"q":"an"}`,
	"user.set":              `{"user":"ann"}`,
	"webhooks.dead":         `{"name":"push"}`,
	"webhooks.retry":        `{"name":"push"}`,
}

// exampleBodies has the JSON bodies of example requests, by call. Other examples have the required fields.
var exampleBodies = map[string]string{
	"broadcast.post":        `{"type":"notice","data":{"text":"we move at noon"}}`,
	"cluster.add":           `{"node":"n2","address":"10.0.0.2:7946"}`,
	"cluster.backup_files":  `{"files":[{"namespace":"chat","room":"club","id":"k3vq5xw2m7hc4t6yb2nd5rfjza"}]}`,
	"cluster.namespace.set": `{"state":"served"}`,
	"cluster.owners.take":   `{"confirm":"20d18607388e87df"}`,
	"cluster.transfer":      `{"node":"n2"}`,
	"files.put":             `{"name":"note.txt","size":5,"data":"aGVsbG8="}`,
	"guest":                 `{"name":"Mia"}`,
	"keys.claim":            `{"device":"phone"}`,
	"keys.set":              `{"keys":{"x25519":"3p7b"}}`,
	"keys.upload":           `{"packages":["AAEAAQ"]}`,
	"list.set":              `{"pinned":true}`,
	"login":                 `{"user":"ann","password":"correct horse","device":"phone"}`,
	"logout":                `{"device":"phone"}`,
	"message.post":          `{"data":{"text":"hello"},"cid":"c-7f3"}`,
	"mod.announce":          `{"text":"we move at noon"}`,
	"mod.ban":               `{"user":"bob","seconds":3600,"reason":"spam"}`,
	"mod.freeze":            `{"reason":"a break"}`,
	"mod.mute":              `{"user":"bob","seconds":60,"reason":"loud"}`,
	"mod.slow":              `{"seconds":30}`,
	"namespace.set":         `{"invite":"operators"}`,
	"password.check":        `{"token":"k3vq5xw2m7hc4t6y"}`,
	"password.set":          `{"token":"k3vq5xw2m7hc4t6y","password":"correct horse"}`,
	"publish":               `{"topic":"chat/rooms/club/send","payload":"hello"}`,
	"publish.bulk":          `[{"topic":"chat/rooms/club/send","payload":"hello"}]`,
	"push.room":             `{"notify":"none","seconds":3600}`,
	"push.send":             `{"title":"Your order","body":"The parcel is on its way."}`,
	"read":                  `{"seq":42}`,
	"register_token":        `{"user":"bob","ttl":3600}`,
	"room.create":           `{"room":"club","kind":"public","name":"The Club"}`,
	"room.put":              `{"name":"The Club","members":[{"user":"ann","name":"Ann"},{"user":"bob"}]}`,
	"room.set":              `{"name":"The Club","attributes":{"topic":"chess"}}`,
	"settings.set":          `{"settings":{"theme":"dark"}}`,
	"signal":                `{"device":"phone","data":{"offer":"video"}}`,
	"state.set":             `{"data":{"home":1},"if_ver":0}`,
	"stream.end":            `{"text":"Hello"}`,
	"threads.read":          `{"seq":42}`,
	"user.register":         `{"user":"bob","password":"correct horse","name":"Bob"}`,
	"user.set":              `{"attributes":{"bio":"by the sea"}}`,
	"webhooks.retry":        `{"ids":[7]}`,
}

// exampleResults has results by call: of the calls without a route, and where the examples of the fields do not fit.
var exampleResults = map[string]string{
	"auth.renew":    `{"user":"ann","expires_at":1798177753000}`,
	"blocks.remove": `{"user":"bob","blocked":false,"changed":true}`,
	"clients": `{"clients":[{"node":"n1","user":"bob","device":"phone","addr":"203.0.113.7","listener":"mqtts",
		"protocol":"mqtt 5","connected_at":1798134553571,"received":12,"sent":340,"refused":0,"throttled":0,
		"queued":0,"lag":0}],"silent":[]}`,
	"cluster.alerts": `{"alerts":[{"name":"node_down","node":"n1","since":1798134553571,
		"text":"Node n3 does not answer.","remedy":"systemctl start madang"}],"silent":["n3"]}`,
	"cluster.namespace.set": `{"namespace":"shop","state":"served","data":"stored"}`,
	"cluster.namespaces":    `{"namespaces":[{"namespace":"shop","state":"served","data":"stored"}],"applied":18204}`,
	"cluster.owners": `{"cluster":"20d18607388e87df",
		"places":[{"place":"backup.url","owner":"20d18607388e87df"}],"postponed":0}`,
	"cluster.owners.take": `{"cluster":"20d18607388e87df",
		"places":[{"place":"backup.url","owner":"20d18607388e87df"}],"postponed":0}`,
	"cluster.series": `{"step_seconds":5,"nodes":[{"node":"n1","points":[{"at":1798134553571,"users":2,"connections":12,
		"messages":3,"refusals":0,"cpu":0.1,"memory_bytes":83886080,"publish_p99":0.004}]}],"silent":[]}`,
	"cluster.test_alerts": `{"node":"n1","results":[{"channel":"heartbeat","ok":true,"answer":"200 OK"}]}`,
	"contacts.remove":     `{"user":"bob","status":"none","changed":true}`,
	"files.get":           `{"offset":0,"size":5,"data":"aGVsbG8=","more":false}`,
	"inbox.read":          `{"room":"inbox~ann","seq":42,"delivered":42,"unread":1}`,
	"keys.claim":          `{"user":"bob","devices":[{"device":"phone","package":"AAEAAQ"}]}`,
	"push.get":            `{"providers":["fcm"],"badge":0}`,
	"push.send":           `{"user":"bob","devices":[{"device":"phone","provider":"fcm","status":"sent"}]}`,
	"replay":              `{"room":"club","from":42,"head":43}`,
	"reports.list": `{"reports":[{"room":"club","seq":42,"from":"cat","count":1,"reasons":{"spam":1},
		"reporters":[{"user":"bob","reason":"spam","at":1798134553571}],
		"first_at":1798134553571,"last_at":1798134553571,"status":"open"}],"more":false}`,
	"room.access": `{"read":{"allowed":true},"write":{"allowed":true}}`,
	"room.put": `{"created":false,"changed":true,"room":"club","kind":"private","name":"The Club","guest":"none",
		"frozen":false,"slow_mode":0,"state":"members","state_interval_ms":0,"live_interval_ms":0,"pinned":[],
		"members":2,"head":43,"n":40,"first":1,"created_at":1798134553571}`,
	"room.search": `{"rooms":[{"room":"club","kind":"public","name":"The Club",
		"members":2,"head":43,"n":40}],"more":false}`,
	"session.set":   `{"backlog":100,"focus":["club"]}`,
	"user.events":   `{"events":[{"at":1798134553571,"count":1,"node":"n1","event":"request.refused"}],"silent":[]}`,
	"user.register": `{"user":"bob","name":"Bob","attributes":{}}`,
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
	var params map[string]json.RawMessage
	_ = json.Unmarshal([]byte(exampleParams[op.OperationID]), &params) // most calls have none
	for _, p := range op.Parameters {
		if value := params[p.Name]; value != nil {
			p.Example = value
		} else if p.In == "path" {
			p.Example = json.RawMessage(cmp.Or(fieldDocs[p.Name].example, `"x"`))
		}
	}
	if op.RequestBody != nil {
		if m := op.RequestBody.Content["application/json"]; m != nil {
			m.Example = d.example(m.Schema)
			if body := exampleBodies[op.OperationID]; body != "" {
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
		if result := exampleResults[op.OperationID]; result != "" {
			m.Example = json.RawMessage(result)
		}
	}
}

// withExamples adds the examples to a call that has no route.
func (m rpcMethod) withExamples(name string) rpcMethod {
	with := func(s huma.Schema, example string) *huma.Schema {
		if example != "" {
			s.Examples = []any{json.RawMessage(example)}
		}
		return &s
	}
	m.Params, m.Result = with(*m.Params, exampleParams[name]), with(*m.Result, exampleResults[name])
	return m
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
	path, query := op.Path, url.Values{}
	for _, p := range op.Parameters {
		raw, ok := p.Example.(json.RawMessage)
		if !ok {
			continue
		}
		value := strings.Trim(string(raw), `"`)
		if p.In == "path" {
			path = strings.ReplaceAll(path, "{"+p.Name+"}", value)
		} else {
			query.Set(p.Name, value)
		}
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return cmp.Or(op.Method, http.MethodGet) + " " + Base + path
}
