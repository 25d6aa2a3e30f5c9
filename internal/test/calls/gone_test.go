package calls

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

var mark = regexp.MustCompile(`MARK[a-z]+`)

// goneWorld is a cluster of three nodes. Calls and connections use them in turn.
type goneWorld struct {
	t      *testing.T
	c      *testcluster.Cluster
	turn   int
	tokens map[string]string
	files  []sentFile
	avatar string // address of zelda's

	isAboutOneMember bool // the test hides texts only from bob
}

func newGoneWorld(t *testing.T) *goneWorld {
	o := testcluster.Options{Desk: true, Set: []string{"auth.admins=admin," + crier + "," + deskAdmin}}
	return &goneWorld{t: t, c: testcluster.StartCluster(t, 3, 0, o), tokens: map[string]string{}}
}

func (w *goneWorld) node() *testcluster.Node {
	w.turn++
	return w.c.Nodes[w.turn%len(w.c.Nodes)]
}

// request makes an HTTP request, and repeats it while the user is over the quota.
func (w *goneWorld) request(by, line, body string) chat.Reply {
	if w.tokens[by] == "" {
		w.tokens[by] = chat.Login(w.t, w.node(), by)
	}
	for {
		if r := chat.Request(w.t, w.node(), w.tokens[by], line, body); r.Status != http.StatusTooManyRequests {
			return r
		}
		sim.Sleep(w.t, time.Second)
	}
}

// call makes a call by its route, or as an rpc if it has none.
func (w *goneWorld) call(name, by string, p params) chat.Reply {
	row := w.node().Calls().Find(name)
	path, query, rest := row.Path, url.Values{}, params{}
	for k, v := range p {
		if slot := "{" + k + "}"; strings.Contains(path, slot) {
			path = strings.Replace(path, slot, fmt.Sprint(v), 1)
		} else {
			rest[k] = v
			query.Set(k, fmt.Sprint(v))
		}
	}
	body, err := json.Marshal(rest)
	switch {
	case err != nil:
		w.t.Fatal(err)
	case path == "":
		c := chat.Caller(w.t, w.node(), mqtttest.Flavours[1], by)
		defer c.Disconnect()
		return chat.Reply{Status: http.StatusOK, Body: string(chat.Call(w.t, c, name, string(body)))}
	case row.Method == http.MethodGet || row.Method == http.MethodDelete:
		path, body = path+"?"+query.Encode(), nil
	}
	return w.request(by, row.Method+" "+path, string(body))
}

// must checks that a write has succeeded, and returns the seq in its answer. All nodes have applied it then.
func (w *goneWorld) must(r chat.Reply) uint64 {
	w.t.Helper()
	var answer struct{ Seq uint64 }
	if r.Status > http.StatusCreated {
		w.t.Fatal(r)
	}
	_ = json.Unmarshal([]byte(r.Body), &answer) // only some answers have a seq
	sim.Settle()
	return answer.Seq
}

func (w *goneWorld) dial(o mqtttest.Options) *mqtttest.Client {
	o.Flavour = mqtttest.Flavours[1]
	return mqtttest.Dial(w.t, w.node().At(), o)
}

// prepare imports a room of more than 100 members, which zelda has created.
func (w *goneWorld) prepare() {
	file := `{"madang":"room","version":1,"room":{"kind":"public","owner":"zelda"}}
{"entry":{"ts":946000000000,"from":{"user":"bob"},"data":{"text":"who comes?"}}}
{"entry":{"ts":946000000000,"from":{"user":"zelda"},"data":{"text":"MARKimport"}}}
`
	members := []string{user, "bob"}
	for i := range 100 {
		members = append(members, fmt.Sprint("m", i))
	}
	for _, m := range members {
		file += `{"member":{"user":"` + m + `","role":"member"}}` + "\n"
	}
	w.must(w.request("admin", "POST /rooms/large/import", file+`{"end":{}}`+"\n"))
}

// write makes all writes and publishes, and returns their marks. zelda's connections stay open.
func (w *goneWorld) write() []string {
	w.prepare()
	for _, x := range writes {
		if r := w.call(x.call, x.by, x.params); x.call != "signal" || r.Status != http.StatusNotFound {
			w.must(r)
		}
	}
	w.writeFiles()
	w.must(w.request(user, "POST /publish/bulk", `[{"topic":"chat/rooms/r/send","payload":"MARKbulk"}]`))
	w.must(w.request(crier, "POST /broadcast", `{"data":{"text":"MARKbroadcast"}}`))
	w.dial(mqtttest.Options{User: crier}).Publish(mqtttest.Message("chat/broadcast/news", "MARKnews", 1))
	will := mqtttest.Message("plain/will", "MARKwill", 1)
	will.FixedHeader.Retain = true
	w.dial(mqtttest.Options{User: user, ClientID: "clean", Will: &will})
	c := w.dial(mqtttest.Options{User: user, ClientID: "MARKdevice", Keep: true})
	c.Subscribe("chat/rooms/+/msg/#")
	for _, name := range slices.Sorted(maps.Keys(publishes)) {
		if ack := c.Publish(mqtttest.Message(publishes[name][0], publishes[name][1], 1)); ack.ReasonCode >= 0x80 {
			w.t.Fatalf("%s: %+v", name, ack.Properties)
		}
	}
	retained := mqtttest.Message("plain/MARKretainedtopic", "MARKretained", 1)
	retained.FixedHeader.Retain = true
	c.Publish(mqtttest.Message("plain/a", "MARKmemory", 0))
	c.Publish(mqtttest.Message("plain/a", "MARKplain", 1))
	c.Publish(retained)
	sim.Settle()
	return mark.FindAllString(fmt.Sprint(writes, publishes, retained.TopicName, " MARKfilename MARKimport MARKbulk MARKbroadcast MARKnews MARKwill MARKmemory MARKplain MARKretained"), -1)
}

// sleeper returns a function that resumes a stored session of bob, which has been offline since this call.
func (w *goneWorld) sleeper(name string) func() string {
	o := mqtttest.Options{User: "bob", ClientID: name, Keep: true}
	c := w.dial(o)
	c.Subscribe("chat/#", "plain/#", "$share/"+name+"/plain/#")
	w.drain(c)
	return func() string { return w.drain(w.dial(o)) }
}

// drain returns the topics and payloads that a client gets within two seconds, and disconnects it.
func (w *goneWorld) drain(c *mqtttest.Client) string {
	sim.Sleep(w.t, 2*time.Second)
	var all strings.Builder
	for c.Waiting() > 0 {
		pk := c.Next()
		fmt.Fprintf(&all, "%s %s\n", pk.TopicName, pk.Payload)
	}
	c.Disconnect()
	return all.String()
}

// answer is what one way of reading has returned.
type answer struct {
	read
	body string
}

// readAll makes all reads and subscribes to all filters. isWhole says that no read may be refused.
func (w *goneWorld) readAll(isWhole bool, more ...read) (all []answer) {
	for _, r := range slices.Concat(reads, more) {
		if r.isForGuests && w.isAboutOneMember {
			continue
		}
		for _, room := range rooms {
			p := params{}
			isOfEach := r.params["room"] == nil && strings.Contains(w.node().Calls().Find(r.call).Path, "{room}")
			if maps.Copy(p, r.params); isOfEach {
				p["room"] = room
			}
			got := w.call(r.call, r.by, p)
			if got.Status != http.StatusOK && (isWhole || got.Status != http.StatusNotFound) {
				w.t.Errorf("%s %v: %v", r.call, p, got)
			}
			if all = append(all, answer{r, got.Body}); !isOfEach {
				break
			}
		}
	}
	all = append(all, w.readFiles()...)
	c := w.dial(mqtttest.Options{User: "bob", ClientID: "new"})
	c.Subscribe(filters...)
	return append(all, answer{read{call: "topics"}, w.drain(c)})
}

// forbid fails for each match in the answers that is not excused.
func (w *goneWorld) forbid(
	when string, all []answer, what *regexp.Regexp, isExcused func(a answer, match string) bool,
) {
	for _, a := range all {
		for _, at := range what.FindAllStringIndex(a.body, -1) {
			if !isExcused(a, a.body[at[0]:at[1]]) {
				w.t.Errorf("%s, %s for %s returns …%s…", when, a.call, a.by, a.body[max(at[0]-80, 0):min(at[1]+40, len(a.body))])
			}
		}
	}
}

func (w *goneWorld) require(when, body string, marks []string) {
	found := mark.FindAllString(body, -1)
	for _, m := range marks {
		if !slices.Contains(found, m) {
			w.t.Errorf("%s lacks %s", when, m)
		}
	}
}

// endMessages writes a message with an edit, a reaction and a pin in three rooms. It deletes them, or lets them expire.
func (w *goneWorld) endMessages(how string, ttl int) {
	wake := w.sleeper(how)
	word := "MARK" + how
	var more []read
	for _, room := range rooms[1:] { // zelda is muted in the first
		m := params{"room": room, "data": params{"text": word}, "meta": params{"a": word + "meta"}, "mentions": []string{"bob"}, "reply_to": 1}
		if ttl > 0 {
			m["ttl"] = ttl
		}
		m["files"] = []string{w.upload(room, word+"file")}
		seq := w.must(w.call("message.post", user, m))
		w.linkFiles()
		w.must(w.call("message.post", user, params{"room": room, "type": "edit", "target": seq, "data": params{"text": word + "edit"}}))
		w.must(w.call("message.post", "bob", params{"room": room, "type": "reaction", "target": seq, "data": params{"emoji": word + "reaction"}}))
		w.must(w.call("mod.pin", "admin", params{"room": room, "seq": seq}))
		more = append(more, read{call: "reactions", by: "bob", params: params{"room": room, "seq": seq}})
	}
	w.require("before the message is "+how+", reading", fmt.Sprint(w.readAll(true, more...)), []string{word, word + "meta", word + "edit", word + "reaction", word + "filename", word + "file", word + "filethumb"})
	for _, r := range more {
		if ttl == 0 {
			w.must(w.call("mod.delete", user, r.params))
		}
	}
	sim.Sleep(w.t, time.Duration(ttl)*time.Second)
	all := append(w.readAll(true, more...), answer{read{call: "a stored session"}, wake()})
	w.forbid("after the message is "+how, all, regexp.MustCompile(word+`[a-z]*`), func(a answer, match string) bool {
		// The log keeps the entry of a reaction to a deleted message: it is the text of another user.
		return ttl == 0 && match == word+"reaction" && strings.Contains(a.body, `"type":"reaction"`)
	})
	for _, r := range more {
		var room struct{ Pinned []uint64 }
		in := params{"room": r.params["room"]}
		_ = json.Unmarshal([]byte(w.call("room.get", "bob", in).Body), &room) // readAll has checked the answer
		if slices.Contains(room.Pinned, r.params["seq"].(uint64)) {
			w.t.Errorf("a message that is %s is still pinned in %s", how, in["room"])
		}
	}
	sim.Eventually(w.t, "a reply that is "+how+" no longer counts", func() bool { // the leader's next pass lowers the count
		sim.Sleep(w.t, time.Second)
		return !strings.Contains(w.call("history", "bob", params{"room": direct}).Body, `"replies"`)
	})
}

func (w *goneWorld) awaitDeletion(admin, u string) {
	sim.Eventually(w.t, "the deletion is complete", func() bool {
		return strings.Contains(w.call("user.get", admin, params{"user": u}).Body, "done_at")
	})
}

func (w *goneWorld) erase(marks []string, wake func() string) {
	exported := slices.DeleteFunc(slices.Clone(marks), func(m string) bool { return notExported[m] != "" })
	exports := ""
	for _, u := range []string{user, crier} {
		exports += w.call("user.export", u, params{"user": u}).Body
		w.must(w.call("user.delete", u, params{"user": u, "mode": "erase"}))
		w.awaitDeletion("admin", u)
	}
	w.require("the export", exports, exported)
	sim.Settle()
	all := append(w.readAll(false), answer{read{call: "a stored session"}, wake()})
	for i := range all {
		all[i].body = namesByDesign.ReplaceAllString(all[i].body, "")
	}
	w.forbid("after the erasure", all, mark, func(a answer, m string) bool {
		return staying[m] != "" || a.names == isAudit || m == "MARKdeletedreaction" // bob wrote it
	})
	// Another user's block stays, because it must hold if the name is registered again.
	name := regexp.MustCompile(`(\{"block":\{"since":\d+,"user":")?` + user)
	w.forbid("after the erasure", all, name, func(a answer, m string) bool {
		return a.names != "" || (a.call == "namespaces.export" && m != user)
	})
}

// checkComplete checks that the tables have each call and each topic of the node.
func (w *goneWorld) checkComplete() {
	listed := slices.Concat(bodies, fileReads, others)
	for _, x := range writes {
		listed = append(listed, x.call)
	}
	for _, r := range reads {
		listed = append(listed, r.call)
	}
	for _, row := range w.node().Calls().Rows() {
		if !slices.Contains(listed, row.Name) {
			w.t.Errorf("the call %s is in no table of gone_table_test.go; add it to writes, reads or others", row.Name)
		}
	}
	var doc struct {
		Channels map[string]struct{ Address string }
	}
	_, body := webtest.Get(w.t, "http://"+w.node().Addr("web")+"/api/asyncapi.json")
	if err := json.Unmarshal([]byte(body), &doc); err != nil || len(doc.Channels) == 0 {
		w.t.Fatalf("no channels: %v", err)
	}
	for name, c := range doc.Channels {
		if _, ok := publishes[name]; !ok && !slices.Contains(subscribed, name) {
			w.t.Errorf("the topic %s (%s) is in no table of gone_table_test.go; add it to publishes or subscribed",
				name, c.Address)
		}
	}
}

// TestWhatIsGoneCannotBeRead deletes messages, lets others expire, and then erases their sender. It does the same at a desk.
func TestWhatIsGoneCannotBeRead(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		w := newGoneWorld(t)
		w.checkComplete()
		wake, wakeEarly := w.sleeper("erased"), w.sleeper("early")
		marks := w.write()
		w.require("a stored session", wakeEarly(), []string{"MARKmemory", "MARKplain", "MARKretained", "MARKannouncement", "MARKnews"})
		w.endMessages("deleted", 0)
		w.endMessages("expired", 20)
		w.erase(marks, wake)
		w.workAtDesk().checkErasure()
	})
}
