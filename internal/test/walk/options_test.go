package walk

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/sim"
)

const (
	overHTTP = "HTTP"
	overMQTT = "MQTT"
)

// param is a parameter of a read, in the form of OpenAPI.
type param struct {
	Name     string
	In       string // path, query or header; "" = the params of an rpc, or a body
	Required bool
	Schema   schema
}

type schema struct {
	Type        any // a name, or a list of names
	Description string
	Enum        []any
	Properties  map[string]schema
	Required    []string
}

// reads contains the params of each read, by the name of the call and by protocol. All nodes have the same.
var (
	reads     map[string]map[string][]param
	loadReads sync.Once
)

// fetchReads takes the params of all reads from the node's OpenAPI document.
func (s scene) fetchReads() {
	resp, err := s.client.Get(s.url() + "/api/openapi.json")
	s.must(err)
	defer resp.Body.Close()
	content, err := io.ReadAll(resp.Body)
	s.must(err)
	var document struct {
		Paths map[string]map[string]struct{ Parameters []param }
		RPC   map[string]struct{ Params schema } `json:"x-rpc"`
	}
	s.must(json.Unmarshal(content, &document))

	reads = map[string]map[string][]param{}
	for _, row := range s.node().Calls().Rows() {
		if row.Method != http.MethodGet && row.Scope != auth.ScopeRead {
			continue
		}
		var ofRPC []param
		rpc := document.RPC[row.Name].Params
		for _, name := range sortedKeys(rpc.Properties) {
			ofRPC = append(ofRPC, param{Name: name, Required: slices.Contains(rpc.Required, name), Schema: rpc.Properties[name]})
		}
		ofHTTP := document.Paths[row.Path][strings.ToLower(row.Method)].Parameters
		if row.Method == http.MethodPost { // its body contains the params of the rpc
			ofHTTP = slices.Concat(ofHTTP, ofRPC)
		}
		reads[row.Name] = map[string][]param{overHTTP: ofHTTP, overMQTT: ofRPC}
	}
}

func isOptional(p param) bool { return !p.Required }

func (p param) isCursor() bool { return strings.HasPrefix(p.Schema.Description, "next of the") }

// valueOfParam names the entry of values for params that have no entry of their own name.
var valueOfParam = map[string]string{
	"before": "position", "after": "position", "around": "position", "since": "position", "read": "position",
	"lastEventId": "position", "Last-Event-ID": "position", "thread": "seq", "last": "limit",
	"mention": "user", "from": "user",
}

// drawer returns the function that draws a value of the param, or nil if the walk knows none.
func (p param) drawer() func(*call) any {
	switch {
	case p.isCursor():
		return func(c *call) any { return c.nextCursor(p) }
	case len(p.Schema.Enum) > 0:
		return oneOf(p.Schema.Enum...)
	case p.Schema.Type == "boolean":
		return oneOf(true, true, false)
	case strings.HasSuffix(p.Name, "_ts"):
		return values["time"]
	}
	return values[cmp.Or(valueOfParam[p.Name], p.Name)]
}

// drawOptions adds the required params that the generator has left out, and some optional ones. It mostly takes few,
// because many filters together match nothing.
func (c *call) drawOptions() {
	missing := filter(reads[c.name][c.protocol], func(p param) bool { return c.params[p.Name] == nil })
	options := filter(missing, isOptional)
	c.dice.Shuffle(len(options), func(i, j int) { options[i], options[j] = options[j], options[i] })
	options = options[:min(len(options), pick(c, 0, 1, 1, 2, 2, 3, 5))]
	for _, p := range slices.Concat(
		filter(missing, func(p param) bool { return p.Required }),
		filter(options, func(p param) bool { return !p.isCursor() }),
		filter(options, param.isCursor), // a cursor belongs to the other params
	) {
		draw := p.drawer()
		if draw == nil {
			c.t.Fatalf("the walk cannot draw the param %s of %s; add it to values_test.go", p.Name, c.name)
		}
		c.params[p.Name] = draw(c)
		if p.In == "header" || (p.In == "query" && c.row().Method != http.MethodGet) {
			c.params[p.Name] = placed{p.In, c.params[p.Name]}
		}
	}
}

// nextCursor reads a first page of one item, and returns its cursor. A shorter list gives the zero value.
func (c *call) nextCursor(p param) any {
	first := *c
	first.params = maps.Clone(c.params)
	if slices.ContainsFunc(reads[c.name][c.protocol], func(p param) bool { return p.Name == "limit" }) {
		first.params["limit"] = 1
	}
	first.perform()
	c.checkResponse(c.caller, c.name, first.response.body)
	if p.Schema.Type == "integer" {
		return first.result().number("next")
	}
	return first.result().text("next")
}

// tryRead makes a read over HTTP with random options. Unlike followUp, it records nothing in the model.
func (c *call) tryRead(name string) {
	next := call{
		scene: c.scene, name: name, protocol: overHTTP, params: object{},
		caller: c.caller, room: c.room, user: c.user, message: c.message,
	}
	next.drawParams(generators[name].params)
	next.drawOptions()
	next.response = c.read(c.caller, name, next.params)
	next.count()
}

// drawRoomRead picks a read of a room, each as often as it has pairs of options.
func (w *world) drawRoomRead() string {
	var names []string
	for _, name := range sortedKeys(reads) {
		params := reads[name][overHTTP]
		if name != "events" && slices.ContainsFunc(params, func(p param) bool { return p.Name == "room" }) {
			n := len(filter(params, isOptional))
			names = append(names, slices.Repeat([]string{name}, n*(n-1)/2)...)
		}
	}
	return pick(w, names...)
}

// count adds the result of a call to the tally, and that of a read also for each of its options.
func (c *call) count() {
	c.counts.add(c.name, c.response)
	for _, p := range reads[c.name][c.protocol] {
		if isOptional(p) && c.params[p.Name] != nil {
			c.counts.add(c.name+" with "+p.Name, c.response)
		}
	}
}

func TestEveryParamOfEveryReadSucceeds(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := &world{counts: tally{}, dice: rand.New(rand.NewPCG(1, 1))}
		defer func() {
			if stop := recover(); stop != nil {
				t.Fatalf("%s\n%v\n%s", strings.Join(w.journal, "\n"), keepStack(stop), strings.Join(w.violations, "\n"))
			}
		}()
		w.begin(t)
		s := scene{w, w.clusters[0], home}
		unproven := func(name string) (keys []string) {
			for _, p := range filter(slices.Concat(reads[name][overHTTP], reads[name][overMQTT]), isOptional) {
				if key := name + " with " + p.Name; w.counts[key].successes == 0 {
					keys = append(keys, key)
				}
			}
			return keys
		}
		const tries = 400
		for _, name := range sortedKeys(reads) {
			for try := 1; try <= tries && len(unproven(name)) > 0; try++ {
				if try%10 == 0 { // the read may need more data, or a connection
					s.generate(pick(s, "files.upload", "files.upload", "state.set", "user.register"))
					s.connectSomebody()
				}
				s.generate(name)
			}
			for _, key := range unproven(name) {
				t.Errorf("%s never succeeds; the last refusal was %s", key, w.counts[key].lastRefusal)
			}
		}
	})
}
