package calls

import (
	"os"
	"path"
	"slices"
	"strconv"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

const examplesFile = root + "api/examples.json"

// examples is the content of examplesFile, which api/examples.go reads.
type examples struct {
	Calls    map[string]callExample `json:"calls"`
	Messages map[string]raw         `json:"messages"`
	Schemas  map[string]raw         `json:"schemas"`
}

type callExample struct {
	Params map[string]raw `json:"params,omitempty"`
	Body   raw            `json:"body,omitempty"`
	Result raw            `json:"result,omitempty"`
}

// checkExamples checks that the examples are the first call, message and object of each kind in the recording.
func (s *story) checkExamples(r recording) {
	want := examples{map[string]callExample{}, map[string]raw{}, map[string]raw{}}
	for _, c := range slices.Backward(r.Calls) {
		var e callExample
		e.Params, e.Body = s.routes[c.Name].split(c.Params)
		if c.Status == 0 || c.MediaType == jsonType {
			e.Result = c.Result
		}
		want.Calls[c.Name] = e
	}
	for _, sample := range s.samplesOf(&r) {
		message := path.Base(path.Dir(sample.schema))
		if sample.schema != payloadOf(message) {
			want.addObjects(s.compiler.MustCompile(sample.schema), sample.value)
		} else if want.Messages[message] == nil {
			want.Messages[message] = sample.value
		}
	}
	want.Messages["entry"] = r.Rooms["order-1"].Entries[0] // The first entry of other rooms is no message.
	stored, err := os.ReadFile(examplesFile)
	must(s.t, err)
	if diff := cmp.Diff(as[any](stored), as[any](encode(want))); diff != "" {
		s.replace(examplesFile, encode(want), diff)
		return // The node has the earlier examples until it is compiled again.
	}
	s.checkServedExamples(want)
}

// checkServedExamples checks that the documents of the node show the examples with all their fields.
func (s *story) checkServedExamples(want examples) {
	expect := func(name string, want, served raw) {
		if diff := cmp.Diff(as[any](want), as[any](served)); diff != "" {
			s.t.Errorf("the example of %s differs from the recording:\n%s", name, diff)
		}
	}
	for _, c := range s.Calls {
		if r, hasRoute := s.routes[c.Name]; hasRoute {
			response := r.Responses[strconv.Itoa(c.Status)]
			expect(c.Name, want.Calls[c.Name].Body, field(r.RequestBody.Content[jsonType], "example"))
			expect(c.Name, want.Calls[c.Name].Result, field(response.Content[jsonType], "example"))
		}
	}
	for name, message := range as[map[string]raw](field(s.texts[asyncAPI], "components", "messages")) {
		expect(name, encode([]object{{"payload": want.Messages[name]}}), field(message, "examples"))
	}
}

// addObjects adds the values inside a request or a result whose schemas have a name.
func (e examples) addObjects(schema *jsonschema.Schema, value raw) {
	visit := func(inner *jsonschema.Schema, value raw) {
		if inner == nil {
			return
		}
		if inner.Ref != nil && e.Schemas[path.Base(inner.Ref.Location)] == nil {
			e.Schemas[path.Base(inner.Ref.Location)] = value
		}
		e.addObjects(inner, value)
	}
	visit(schema.Ref, value)
	for _, choice := range schema.OneOf {
		if choice.Validate(as[any](value)) == nil {
			visit(choice, value)
		}
	}
	for _, element := range as[[]raw](value) {
		visit(schema.Items2020, element)
	}
	others, _ := schema.AdditionalProperties.(*jsonschema.Schema)
	for _, m := range membersOf(value) {
		visit(schema.Properties[m.name], m.value)
		visit(others, m.value)
	}
}
