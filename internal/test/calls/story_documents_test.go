package calls

import (
	"net/url"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	openAPI  = "urn:openapi"
	asyncAPI = "urn:asyncapi"
)

// documents has the OpenAPI and the AsyncAPI document of a node.
type documents struct {
	texts      map[string]raw
	routes     map[string]route
	rpcs       map[string]raw
	operations []operation
	compiler   *jsonschema.Compiler
}

// route is a call over HTTP.
type route struct {
	method, path string
	OperationID  string
	Parameters   []struct{ Name, In string }
	RequestBody  struct{ Content map[string]raw }
	Responses    map[string]struct{ Content map[string]raw }
}

// operation is one direction of a topic. Its action is send if the node publishes, and otherwise receive.
type operation struct {
	action, address, message string
	pattern                  *regexp.Regexp
}

func fetchDocuments(t *testing.T, n *testcluster.Node) *documents {
	d := &documents{texts: map[string]raw{}, routes: map[string]route{}, compiler: jsonschema.NewCompiler()}
	for name, file := range map[string]string{openAPI: "openapi.json", asyncAPI: "asyncapi.json"} {
		_, body := webtest.Get(t, "http://"+n.At().Web+"/api/"+file)
		d.texts[name] = raw(body)
		document := as[any](d.texts[name])
		closeObjects(document)
		must(t, d.compiler.AddResource(name, document))
	}
	d.rpcs = as[map[string]raw](field(d.texts[openAPI], "x-rpc"))
	for path, methods := range as[map[string]map[string]route](field(d.texts[openAPI], "paths")) {
		for method, r := range methods {
			r.method, r.path = method, path
			d.routes[r.OperationID] = r
		}
	}
	channels, slot := field(d.texts[asyncAPI], "channels"), regexp.MustCompile(`\{\w+\}`)
	for _, op := range as[map[string]raw](field(d.texts[asyncAPI], "operations")) {
		channel := field(channels, path.Base(storyTextOf(op, "channel", "$ref")))
		o := operation{action: storyTextOf(op, "action"), address: storyTextOf(channel, "address")}
		o.pattern = regexp.MustCompile("^" + slot.ReplaceAllString(o.address, "[^/]+") + "$")
		for name := range as[object](field(channel, "messages")) {
			o.message = name
		}
		for _, chosen := range as[[]raw](field(op, "messages")) {
			o.message = path.Base(storyTextOf(chosen, "$ref"))
		}
		d.operations = append(d.operations, o)
	}
	return d
}

// operationOf returns the operation of a topic, or the zero value.
func (d *documents) operationOf(action, topic string) operation {
	for _, o := range d.operations {
		if o.action == action && o.pattern.MatchString(topic) {
			return o
		}
	}
	return operation{}
}

// split returns the params that belong in the path and the query, and the JSON body if the route takes one.
func (r route) split(params raw) (inURL map[string]raw, body raw) {
	fields := as[map[string]raw](params)
	if r.RequestBody.Content[jsonType] == nil {
		return fields, nil
	}
	inURL, body = map[string]raw{}, params
	for _, p := range r.Parameters {
		if p.In == "path" {
			inURL[p.Name] = fields[p.Name]
			delete(fields, p.Name)
			body = encode(fields)
		}
	}
	return inURL, body
}

// pointer returns the URL of the part of a document to which the keys lead.
func pointer(document string, keys ...string) string {
	parts := []string{document + "#"}
	for _, key := range keys {
		parts = append(parts, url.PathEscape(strings.ReplaceAll(key, "/", "~1")))
	}
	return strings.Join(parts, "/")
}

func (r route) pointer(keys ...string) string {
	return pointer(openAPI, append([]string{"paths", r.path, r.method}, keys...)...)
}
