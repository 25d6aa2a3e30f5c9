package calls

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/topic"
)

// The ids that the chapters use, in byte order.
var (
	plainUsers = []string{"ann", "bob", "cat", "dan", "eve", "fay", "joe"}
	plainRooms = []string{"cafe", "club", "drafts", "fresh", "notes", "old", "order-1", "team"}
)

// idKinds has each kind of valid id. In a format, %[1]s is the plain id and %[2]d is its index.
var idKinds = []struct{ name, user, room string }{
	{"issuer", "auth0|64f1c2%[1]s", "order:%[1]s"},
	{"mail", "%[1]s.lee@example.com", "%[1]s.example.com"},
	{"base64", "cmVhbA%[1]s==", "_%[1]s-"},
	{"urn", "urn:User:%[1]s_1-A", "urn:Room:%[1]s"},
	{"number", "734189025571000%[2]d", "900719925474099%[2]d"},
	{"punctuation", "-.:=@_|%[1]s..", "..-:_%[1]s."},
	{"longest", "%[1]s" + strings.Repeat("|", topic.MaxUser-3), "r%[2]d" + strings.Repeat(":", topic.MaxRoom-2)},
}

// TestEveryCallAcceptsEveryKindOfID plays the story with each kind of id, over HTTP and over MQTT. The story makes
// every call, and varyIDs adds the params that it leaves out. Apart from the ids, all results must equal those with
// plain ids.
func TestEveryCallAcceptsEveryKindOfID(t *testing.T) {
	t.Parallel()
	protocols, want := []string{"HTTP", "MQTT"}, map[string][]string{}
	for _, protocol := range protocols {
		t.Run("plain/"+protocol, func(t *testing.T) { want[protocol] = factsWithIDs(t, protocol, idTable{}) })
	}
	for n, kind := range scale.Of(idKinds[len(idKinds)-2:], idKinds) { // The last two have all characters and lengths.
		ids := idTable{}
		for format, plain := range map[string][]string{kind.user: plainUsers, kind.room: plainRooms} {
			for i, id := range plain {
				ids[id] = fmt.Sprintf(format, id, i)
			}
		}
		for _, protocol := range scale.InTurn(protocols, n) {
			t.Run(kind.name+"/"+protocol, func(t *testing.T) {
				t.Parallel()
				if diff := cmp.Diff(want[protocol], factsWithIDs(t, protocol, ids)); diff != "" {
					t.Errorf("the results differ from those with plain ids (-plain +%s):\n%s", kind.name, diff)
				}
			})
		}
	}
}

// factsWithIDs plays the story. Lists are sorted by id, so it sorts the values of each fact.
func factsWithIDs(t *testing.T, protocol string, ids idTable) (facts []string) {
	sim.Always(t, func(t *testing.T) {
		s := play(t, protocol == "MQTT", ids)
		s.Calls = slices.DeleteFunc(s.Calls, call{Name: "user.search"}.hasName) // It matches the letters of ids.
		facts = s.factsOf(as[recording](longSecret.ReplaceAll(encode(s.recording), []byte("$1…"))))
	})
	for i, fact := range facts {
		values := strings.FieldsFunc(fact, func(r rune) bool { return strings.ContainsRune(",[]{}", r) })
		slices.Sort(values[1:])
		facts[i] = strings.Join(values, ",")
	}
	return facts
}

// idTable maps the plain ids of the chapters to those that the node gets.
type idTable map[string]string

// idPattern matches a whole id, also that of a direct room.
var idPattern = regexp.MustCompile(`[\w.:@|=~-]+`)

// replace returns a topic, a JSON text or a user with the mapped ids.
func (ids idTable) replace(text string) string {
	return idPattern.ReplaceAllStringFunc(text, func(word string) string {
		if a, b, isDirect := topic.SplitDirect(word); isDirect {
			return topic.DirectRoom(ids.replace(a), ids.replace(b))
		}
		if id, found := ids[word]; found {
			return id
		}
		return word
	})
}

// restore undoes replace in what the node has sent, also inside of cursors and URLs.
func (ids idTable) restore(text string) string {
	for plain, id := range ids {
		text = strings.ReplaceAll(strings.ReplaceAll(text, id, plain), url.PathEscape(id), plain)
	}
	return text
}

// idParams has a value for each param that takes ids. A call with a room also gets a direct room.
var idParams = map[string]string{
	"user": `"dan"`, "users": `["dan"]`, "from": `"ann"`, "mention": `"bob"`, "mentions": `["bob"]`,
	"members": `["dan"]`, "stream_writers": `["ann"]`, "room": `"club"`, "rooms": `["club"]`, "focus": `["club"]`,
}

// varyIDs repeats the first call of each name with the ids that no chapter has passed to it. The node may refuse these
// calls, as it refuses an invitation to a direct room.
func (s *story) varyIDs() {
	if s.ids == nil {
		return
	}
	for _, user := range []string{"ann", "bob", "cat"} {
		s.logIn(user)
	}
	s.call("admin", "password.link", `{"user":"zoe","new":true,"rooms":["club"]}`)
	made := slices.Clone(s.Calls)
	for i, c := range made {
		if slices.IndexFunc(made, c.hasName) != i || c.Name == "room.delete" {
			continue
		}
		for _, param := range s.paramsOf(c.Name) {
			passesID := func(other call) bool { return c.hasName(other) && hasPlainID(field(other.Params, param)) }
			if idParams[param] != "" && !slices.ContainsFunc(made, passesID) {
				s.repeat(c, param, idParams[param])
			}
			if param == "room" {
				s.repeat(c, param, `"dm~ann~bob"`)
			}
		}
	}
	s.repeat(call{Name: "room.delete", User: "admin", Params: raw(`{}`)}, "room", `"dm~ann~bob"`)
}

func (c call) hasName(other call) bool { return c.Name == other.Name }

func hasPlainID(value raw) bool {
	return slices.ContainsFunc(idPattern.FindAllString(string(value), -1), func(word string) bool {
		return slices.Contains(plainUsers, word) || slices.Contains(plainRooms, word)
	})
}

// repeat makes a call again with another value of one param. If its user is not allowed to, the admin makes it.
func (s *story) repeat(c call, param, value string) {
	params := as[map[string]raw](c.Params)
	params[param] = raw(value)
	c.Params = encode(params)
	for _, c.User = range []string{c.User, "admin"} {
		done := s.send(c)
		s.Calls = append(s.Calls, done)
		s.wait(stepTime)
		if done.Status != http.StatusForbidden {
			return
		}
	}
}

// paramsOf returns the names of a call's params for the protocol of this run, from the OpenAPI document.
func (s *story) paramsOf(name string) []string {
	r, hasRoute := s.routes[name]
	schema := field(r.RequestBody.Content[jsonType], "schema")
	names := map[string]raw{}
	if !hasRoute || (s.prefersMQTT && s.rpcs[name] != nil) {
		schema = field(s.rpcs[name], "params")
	} else {
		for _, p := range r.Parameters {
			names[p.Name] = nil
		}
	}
	if ref := storyTextOf(schema, "$ref"); ref != "" {
		schema = field(s.texts[openAPI], strings.Split(ref, "/")[1:]...)
	}
	maps.Copy(names, as[map[string]raw](field(schema, "properties")))
	return keysOf(names)
}
