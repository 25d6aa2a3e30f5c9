package calls

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// sample is a value of a recording, with the URL of its schema.
type sample struct {
	schema string
	value  raw
}

func named(schema string) string { return pointer(openAPI, "components", "schemas", schema) }

func payloadOf(message string) string {
	return pointer(asyncAPI, "components", "messages", message, "payload")
}

// streamSchemas has the schema of each event of an event stream. An entry has no name.
var streamSchemas = map[string]string{"": "Message", "gap": "Gap", "problem": "Problem", "error": "Problem"}

func (s *story) checkSchemas() {
	reported := map[string]bool{}
	for _, sample := range s.samplesOf(&s.recording) {
		schema, err := s.compiler.Compile(sample.schema)
		if err != nil {
			s.t.Errorf("%.300s has no schema: %v", sample.value, err)
			continue
		}
		value, err := jsonschema.UnmarshalJSON(bytes.NewReader(sample.value))
		must(s.t, err)
		if err := schema.Validate(value); err != nil && !reported[sample.schema] {
			reported[sample.schema] = true
			s.t.Errorf("%v\n%.300s", err, sample.value)
		}
	}
}

// closeObjects forbids the fields that a schema does not list. The documents allow some, for later releases.
func closeObjects(part any) {
	switch part := part.(type) {
	case []any:
		for _, inner := range part {
			closeObjects(inner)
		}
	case object:
		if part["type"] == "object" && part["properties"] != nil {
			part["additionalProperties"] = false
		}
		for _, inner := range part {
			closeObjects(inner)
		}
	}
}

func (s *story) samplesOf(r *recording) (all []sample) {
	for _, c := range slices.Concat(r.Calls, r.Refusals) {
		all = append(all, s.samplesOfCall(c)...)
	}
	all = append(all, s.samplesOfPackets("receive", r.Published)...)
	all = append(all, s.samplesOfPackets("send", slices.Concat(r.Events, r.OtherEvents))...)
	for _, name := range keysOf(r.Rooms) {
		for _, entry := range r.Rooms[name].Entries {
			all = append(all, sample{payloadOf("entry"), entry})
		}
		for _, view := range keysOf(r.Rooms[name].History) {
			all = append(all, sample{named("Page"), r.Rooms[name].History[view]})
		}
	}
	for _, e := range r.EventStream {
		all = append(all, sample{named(streamSchemas[e.Event]), e.Data})
	}
	for _, event := range r.Webhooks {
		for _, entry := range []raw{field(event, "data"), field(event, "data", "message")} {
			if field(entry, "type") != nil {
				all = append(all, sample{named("Message"), entry})
			}
		}
	}
	return all
}

func (s *story) samplesOfCall(c call) (all []sample) {
	if c.Status == 0 {
		return []sample{
			{pointer(openAPI, "x-rpc", c.Name, "params"), c.Params},
			{pointer(openAPI, "x-rpc", c.Name, "result"), c.Result},
		}
	}
	r, status := s.routes[c.Name], strconv.Itoa(c.Status)
	if _, body := r.split(c.Params); body != nil {
		all = append(all, sample{r.pointer("requestBody", "content", jsonType, "schema"), body})
	}
	content := r.Responses[status].Content
	if strings.HasSuffix(c.MediaType, "json") && c.MediaType != linesType {
		return append(all, sample{r.pointer("responses", status, "content", c.MediaType, "schema"), c.Result})
	}
	if content[c.MediaType] == nil && content[binaryType] == nil {
		s.t.Errorf("%s responds with %d and %q, which OpenAPI lacks", c.Name, c.Status, c.MediaType)
	}
	return all
}

func (s *story) samplesOfPackets(action string, packets []packet) (all []sample) {
	for _, p := range packets {
		message := s.operationOf(action, p.Topic).message
		if message == "" {
			s.t.Errorf("AsyncAPI lacks the topic %s", p.Topic)
			continue
		}
		all = append(all, sample{payloadOf(message), p.Payload})
	}
	return all
}
