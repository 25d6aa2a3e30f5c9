package docs_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

const callsNote = "<!-- Generated. After a change run: go test ./docs/test -run TestReference -update -->\n\n"

const callsHead = "# Calls\n\n" + callsNote +
	`A call is a request to a node, such as "create a room". This page lists all calls by topic. Each link leads to the
parameters, the result, the errors and an example. A running node also shows its routes at ` + "`/api/docs`" + `.

* **Over HTTP**, paths begin with ` + "`/api/v1`" + `. Send the token of a [login](../build/auth.md) in the header
  ` + "`Authorization`" + `. The parameters are in the path, the query and the body.
* **Over MQTT**, subscribe to ` + "`chat/me/reply`" + ` and publish to ` + "`chat/me/rpc/NAME`" + `.
  The same parameters are in ` + "`params`" + `, and the same result in ` + "`result`" + `.
  Headers and ` + "`consistency`" + ` exist only over HTTP. [MQTT](mqtt.md#calls) has the details.
* The **scope** is what an [API key](../build/auth.md#api-keys-service-keys) needs. Users need no scope.
* With ` + "`consistency=strong`" + `, a read includes everything that any node acknowledged before. Only a
  [read mark](../features/messages.md#read-receipts-and-read-marks) that was published over MQTT can follow its PUBACK
  by about a second.
* The header ` + "`Idempotency-Key`" + ` is the ` + "`cid`" + ` of a message.

`

const statusesHead = `## Errors

Each call lists the HTTP statuses with which it can fail. The field ` + "`code`" + ` of the error has the exact cause,
and is the same over MQTT. [Errors](errors.md#error-codes) explains each code.

| status | codes |
|---|---|
`

const typesHead = "# Types\n\n" + callsNote +
	"These objects are the results of several [calls](../calls.md), or occur inside parameters and results.\n\n"

// topicPage is a page of docs/reference/calls.
type topicPage struct {
	file, title string
	topics      []string // as the calls name them
	guide       string   // the page that explains the subject
}

var topicPages = []topicPage{
	{"auth", "Logins and connections", []string{"auth", "connect", "health", "session"}, "build/auth"},
	{"users", "Users", []string{"users"}, "build/auth"},
	{"rooms", "Rooms", []string{"rooms", "broadcast"}, "features/rooms"},
	{"messages", "Messages", []string{"messages", "publish"}, "features/messages"},
	{"files", "Files", []string{"files"}, "features/files"},
	{"presence", "Presence and state", []string{"presence", "state"}, "features/presence"},
	{"people", "Contacts, inbox and settings", []string{"people"}, "features/contacts"},
	{"devices", "Devices and push", []string{"devices", "push"}, "features/devices"},
	{"moderation", "Moderation and namespaces", []string{"moderation", "namespace"}, "features/moderation"},
	{"support", "Support desks", []string{"support"}, "features/support"},
	{"export", "Export and import", []string{"export"}, "start/import"},
	{"operations", "Cluster, clients and webhooks", []string{"cluster", "clients", "webhooks"}, "operate/operations"},
}

// callWriter writes the sections of calls, and collects the types that they link to.
type callWriter struct {
	bytes.Buffer
	t     *testing.T
	doc   *openAPI
	types map[string]bool
	uses  map[string]int // number of calls whose result is a named type, by its reference
}

// checkCallPages checks the index of calls, the page of each topic, and the page of types.
func checkCallPages(t *testing.T, doc *openAPI, calls []apiCall) {
	t.Helper()
	w := &callWriter{t: t, doc: doc, types: map[string]bool{}, uses: map[string]int{}}
	for _, c := range calls {
		if result := c.result(); result != nil && result.Ref != "" {
			w.uses[result.Ref]++
		}
	}
	index := bytes.NewBufferString(callsHead)
	for _, page := range topicPages {
		isOnPage := func(c apiCall) bool { return slices.Contains(page.topics, c.topic) }
		own := slices.DeleteFunc(slices.Clone(calls), func(c apiCall) bool { return !isOnPage(c) })
		calls = slices.DeleteFunc(calls, isOnPage)
		fmt.Fprintf(index, "## %s\n\n%s", page.title, listCalls(own, "calls/"+page.file+".md"))
		w.writeTopic(page, own)
		w.check(page.file)
	}
	for _, c := range calls {
		t.Errorf("topicPages must have the topic %q of %s", c.topic, c.name)
	}
	checkGenerated(t, "reference/calls.md", append(index.Bytes(), statusTable(t)...))
	w.writeTypes()
	w.check("types")
	files, err := os.ReadDir("reference/calls")
	if err != nil || len(files) != len(topicPages)+1 {
		t.Errorf("docs/reference/calls must have only the generated pages: %v, %v", files, err)
	}
}

// check compares what was written with a page, and begins the next page.
func (w *callWriter) check(name string) {
	w.t.Helper()
	checkGenerated(w.t, filepath.Join("reference/calls", name+".md"), append(bytes.TrimSpace(w.Bytes()), '\n'))
	w.Reset()
}

// escape keeps plain text from being read as Markdown.
var escape = strings.NewReplacer("*", `\*`, "|", `\|`, "<", `\<`, "~", `\~`, "\n", " ").Replace

func listCalls(calls []apiCall, file string) string {
	table := "| call | what it does |\n|---|---|\n"
	for _, c := range calls {
		anchor := notInSlug.ReplaceAllString(strings.ToLower(c.name), "")
		table += fmt.Sprintf("| [`%s`](%s#%s) | %s |\n", c.name, file, anchor, escape(c.summary))
	}
	return table + "\n"
}

func statusTable(t *testing.T) string {
	t.Helper()
	codes := map[int][]string{500: {"`internal`"}}
	for _, c := range problem.Codes() {
		codes[c.Status()] = append(codes[c.Status()], fmt.Sprintf("`%s`", c))
	}
	table := statusesHead
	for _, status := range slices.Sorted(maps.Keys(codes)) {
		table += fmt.Sprintf("| %s | %s |\n", statusLine(t, strconv.Itoa(status)), strings.Join(codes[status], ", "))
	}
	return table
}

func (w *callWriter) writeTopic(page topicPage, calls []apiCall) {
	fmt.Fprintf(w, "# %s\n\n%s[Calls](../calls.md) says how to make a call. ", page.title, callsNote)
	fmt.Fprintf(w, "The manual also has an [introduction](../../%s.md).\n\n%s", page.guide, listCalls(calls, ""))
	for _, c := range calls {
		fmt.Fprintf(w, "## `%s`\n\n%s\n\n", c.name, escape(strings.TrimSpace(c.summary+". "+c.description)))
		w.writeFacts(c)
		w.writeParameters(c)
		w.writeResult(c)
		fmt.Fprintf(w, "**Example**\n\n%s", w.doc.exampleOf(w.t, c))
	}
}

func (w *callWriter) writeFacts(c apiCall) {
	route, topic := "none", "none"
	if c.op != nil {
		route = code(strings.ToUpper(c.method) + " /api/v1" + c.path)
	}
	if c.rpc != nil {
		topic = code("chat/me/rpc/" + c.name)
	}
	fmt.Fprintf(w, "* HTTP: %s\n* MQTT: %s\n", route, topic)
	if c.scope != "" {
		fmt.Fprintf(w, "* Scope of an API key: `%s`\n", c.scope)
	}
	if c.op != nil {
		statuses := slices.Sorted(maps.Keys(c.op.Responses))
		statuses = slices.DeleteFunc(statuses, func(status string) bool { return status < "400" })
		fmt.Fprintf(w, "* [Errors](../calls.md#errors): %s\n", strings.Join(statuses, ", "))
	}
	w.WriteString("\n")
}

func (w *callWriter) writeParameters(c apiCall) {
	if parameters := w.doc.parametersOf(c); len(parameters) > 0 {
		w.WriteString("| parameter | type | in | required | description |\n|---|---|---|---|---|\n")
		for _, p := range parameters {
			fmt.Fprintf(w, "| `%s` | %s | %s | %s | %s |\n",
				p.Name, w.typeOf(p.Schema), p.In, yesIf(p.Required), escape(p.Description))
		}
		w.WriteString("\n")
	}
	if c.op == nil {
		return
	}
	content := c.op.RequestBody.Content
	if body := w.doc.resolve(content[jsonType].Schema); body.Items != nil {
		fmt.Fprintf(w, "The body is a %s.\n\n", w.typeOf(body))
	}
	if _, isJSON := content[jsonType]; len(content) > 1 || (len(content) == 1 && !isJSON) {
		fmt.Fprintf(w, "The body has the type `%s`.\n\n", strings.Join(slices.Sorted(maps.Keys(content)), "` or `"))
	}
}

// result returns the schema of the result of a call, or nil if the result is not JSON.
func (c apiCall) result() *schema {
	if c.op == nil {
		return c.rpc.Result
	}
	_, response := c.op.success()
	return response.Content[jsonType].Schema
}

// writeResult writes the fields of the result, or links to the page of types if several calls return that type.
func (w *callWriter) writeResult(c apiCall) {
	result := c.result()
	if result == nil {
		_, response := c.op.success()
		media := strings.Join(slices.Sorted(maps.Keys(response.Content)), "` or `")
		fmt.Fprintf(w, "**Result:** a body of the type `%s`%s.\n\n",
			media, strings.TrimSuffix(": "+response.Description, ": OK"))
		return
	}
	const mostFields = 20 // a longer table would separate the parameters from the example
	if fields := len(w.doc.resolve(result).Properties); fields == 0 || fields > mostFields || w.uses[result.Ref] > 1 {
		fmt.Fprintf(w, "**Result:** %s\n\n", w.typeOf(result))
	} else {
		w.WriteString("**Result**\n\n")
		w.writeFields(result)
	}
	if c.rpc != nil && c.rpc.Result.OneOf != nil {
		fmt.Fprintf(w, "Over MQTT the result is %s.\n\n", w.typeOf(c.rpc.Result))
	}
}

func (w *callWriter) writeFields(object *schema) {
	w.WriteString("| field | type | always | description |\n|---|---|---|---|\n")
	w.writeRows("", object)
	w.WriteString("\n")
}

// writeRows writes a row for each field of an object, and for each field of an object in it that has no name.
func (w *callWriter) writeRows(prefix string, object *schema) {
	for _, f := range w.doc.fieldsOf(object) {
		fmt.Fprintf(w, "| `%s` | %s | %s | %s |\n",
			prefix+f.Name, w.typeOf(f.Schema), yesIf(f.Required), escape(f.Description))
		if f.Schema.Ref == "" {
			w.writeRows(prefix+f.Name+".", f.Schema)
		}
	}
}

// typeOf describes a type in words. The name of an object links to its fields.
func (w *callWriter) typeOf(s *schema) string {
	var values *schema // of a map
	isMap := json.Unmarshal(s.AdditionalProperties, &values) == nil && (values.Type != nil || values.Ref != "")
	switch {
	case s.Ref != "":
		name := path.Base(s.Ref)
		w.types[name] = true
		return fmt.Sprintf("[%s](types.md#%s)", name, strings.ToLower(name))
	case s.OneOf != nil:
		var choices []string
		for _, choice := range s.OneOf {
			choices = append(choices, w.typeOf(choice))
		}
		return strings.Join(choices, " or ")
	case s.Enum != nil:
		var choices []string
		for _, choice := range s.Enum {
			choices = append(choices, code(fmt.Sprint(choice)))
		}
		return strings.Join(choices, ", ")
	case s.Items != nil:
		return "list of " + w.typeOf(s.Items)
	case isMap:
		return "map of " + w.typeOf(values)
	case s.Type == nil:
		return "any JSON"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(s.Type), "[]"), " ", " or ")
}

// writeTypes writes the types that the calls link to, and those that these types link to.
func (w *callWriter) writeTypes() {
	for known := 0; known < len(w.types); {
		known = len(w.types)
		w.Reset()
		w.WriteString(typesHead)
		for _, name := range slices.Sorted(maps.Keys(w.types)) {
			fmt.Fprintf(w, "## %s\n\n", name)
			w.writeFields(w.doc.Components.Schemas[name])
		}
	}
}
