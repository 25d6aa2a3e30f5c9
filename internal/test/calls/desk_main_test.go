package calls

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const ns = "shop" // the desk of --dev

var deskRoom = storage.RoomKey{NS: ns, Room: access.DeskRoom}

// deskShop is a desk with the operators ann, bob and cyd. Ann and bob are on duty.
type deskShop struct {
	t      *testing.T
	node   *testcluster.Node // serves all requests
	tokens map[string]string
}

// options lets a test send without pauses.
func options(set ...string) testcluster.Options {
	return testcluster.Options{Desk: true, Set: append(set, "limits.visitors_per_hour=0", "limits.visitor_messages_per_minute=0")}
}

func openShop(t *testing.T, n *testcluster.Node) *deskShop {
	t.Helper()
	s := &deskShop{t: t, node: n, tokens: map[string]string{}}
	s.awaitDesk()
	for _, user := range []string{"ann", "bob", "cyd"} {
		s.call(user, "PATCH /users/"+user, object{"name": strings.ToUpper(user)})
		s.call("admin", "POST /rooms/desk/invite", object{"user": user})
	}
	s.setDuty("ann", "bob")
	return s
}

func (s *deskShop) awaitDesk() {
	s.t.Helper()
	sim.Eventually(s.t, "the job has created the desk", func() bool {
		r, err := s.node.Store().Room(deskRoom)
		return err == nil && r != nil && r.Notify == command.NotifyMentions
	})
}

// inShop runs f in simulated time on one node.
func inShop(t *testing.T, f func(t *testing.T, s *deskShop)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, openShop(t, testcluster.Start(t, options()))) })
}

func writeDeskFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (s *deskShop) encode(v any) string {
	b, err := json.Marshal(v)
	s.check(err)
	return string(b)
}

func (s *deskShop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *deskShop) token(user string) string {
	if s.tokens[user] == "" {
		s.tokens[user] = chat.Login(s.t, s.node, ns+"/"+user)
	}
	return s.tokens[user]
}

func (s *deskShop) call(user, line string, body object) string {
	s.t.Helper()
	if body == nil {
		return chat.MustRequest(s.t, s.node, s.token(user), line, "")
	}
	return chat.MustRequest(s.t, s.node, s.token(user), line, s.encode(body))
}

func (s *deskShop) setState(key string, value any) {
	s.t.Helper()
	s.call("admin", "PUT /rooms/desk/state/"+key, object{"data": value})
}

func (s *deskShop) setDuty(users ...string) {
	s.t.Helper()
	duty := object{}
	for _, user := range users {
		duty[user] = true
	}
	s.setState("duty", duty)
}

// state returns the value of a state key and its version; nil if it is not set.
func (s *deskShop) state(k storage.RoomKey, key string) (data object, ver uint64) {
	v, err := s.node.Store().State(k, key)
	if s.check(err); v == nil || v.Deleted {
		return nil, 0
	}
	var value struct{ Data object }
	_ = json.Unmarshal(v.JSON, &value) // some tests store other values than objects
	return value.Data, v.Ver
}

// has reports whether an object has the fields of want. A field that is nil must be missing.
func (s *deskShop) has(got, want object) bool {
	for name, value := range want {
		if s.encode(got[name]) != s.encode(value) {
			return false
		}
	}
	return (got == nil) == (want == nil)
}

// deskTalk is the conversation of one visitor.
type deskTalk struct {
	*deskShop

	id, visitor string
	room        storage.RoomKey
	client      *mqtttest.Client // see panel
	clientAt    mqtttest.Addresses
}

// panel returns the visitor's connection to the shop's node.
func (c *deskTalk) panel() *mqtttest.Client {
	if at := c.node.At(); c.client == nil || c.clientAt != at || !c.client.Alive() {
		c.client, c.clientAt = mqtttest.DialSoon(c.t, at, mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: 5}, User: ns + "/" + c.visitor, Password: c.token(c.visitor),
		}), at
	}
	return c.client
}

// publish sends a message of the visitor, and returns the reason code of its PUBACK.
func (c *deskTalk) publish(typ string, data object) byte {
	return c.panel().Publish(mqtttest.Message(ns+"/rooms/"+c.room.Room+"/send/"+typ, c.encode(object{"data": data}), 1)).ReasonCode
}

func (s *deskShop) newTalk() *deskTalk {
	s.t.Helper()
	var login struct{ Token, Room string }
	if status := chat.Post(s.t, s.node, "/support/"+ns+"/visitor", "", "{}", &login); status >= http.StatusMultipleChoices {
		s.t.Fatalf("a new visitor: %d", status)
	}
	return s.talkOf(login.Room, login.Token)
}

func (s *deskShop) talkOf(room, token string) *deskTalk {
	c := &deskTalk{deskShop: s, id: strings.TrimPrefix(room, access.TalkPrefix), room: storage.RoomKey{NS: ns, Room: room}}
	c.visitor = access.VisitorPrefix + c.id
	s.tokens[c.visitor] = token
	return c
}

// waitingTalk returns a conversation that is in the queue, ahead of all later ones.
func (s *deskShop) waitingTalk() *deskTalk {
	s.t.Helper()
	c := s.newTalk()
	first := c.say(c.visitor)
	c.await(object{"status": "waiting"}, object{"status": "waiting"})
	// The queue orders the conversations of one millisecond by their random ids.
	sim.Eventually(s.t, "the message's millisecond is over", func() bool { return time.Now().UnixMilli() > first.TS })
	return c
}

// sentMail is the answer to a message.
type sentMail struct {
	Seq uint64
	TS  int64
}

func (c *deskTalk) send(user, typ string, data object) (m sentMail) {
	c.t.Helper()
	if user != c.visitor {
		c.check(json.Unmarshal([]byte(c.call(user, "POST /rooms/"+c.room.Room+"/messages?type="+typ, object{"data": data})), &m))
		return m
	}
	before, err := c.node.Store().Room(c.room)
	if c.check(err); c.publish(typ, data) != 0 {
		c.t.Fatalf("the visitor's %s is refused", typ)
	}
	sim.Eventually(c.t, "the node has the visitor's message", func() bool {
		entries, err := c.node.Store().View(c.room).Page(before.Head.Seq+1, math.MaxUint64, 100, math.MaxInt)
		c.check(err)
		for _, e := range entries {
			if e.User == user {
				m = sentMail{e.Seq, e.TS}
			}
		}
		return m.Seq != 0
	})
	return m
}

func (c *deskTalk) say(user string) sentMail {
	c.t.Helper()
	return c.send(user, "text", object{"text": "from " + user})
}

func (c *deskTalk) note(text string) {
	c.t.Helper()
	c.call("ann", "POST /rooms/desk/messages?type=note", object{"data": object{"conversation": c.id, "text": text}})
}

func (c *deskTalk) key() string { return "ticket." + c.id }

func (c *deskTalk) ticket() object {
	data, _ := c.state(deskRoom, c.key())
	return data
}

func (c *deskTalk) status() object {
	data, _ := c.state(c.room, "status")
	return data
}

// change sets fields of the ticket, as the inbox does.
func (c *deskTalk) change(user string, fields object) {
	c.t.Helper()
	sim.Eventually(c.t, "the change of the ticket has no conflict", func() bool {
		ticket, ver := c.state(deskRoom, c.key())
		if ticket == nil {
			ticket = object{}
		}
		maps.Copy(ticket, fields)
		r := chat.Request(c.t, c.node, c.token(user), "PUT /rooms/desk/state/"+c.key(), c.encode(object{"data": ticket, "if_ver": ver}))
		if r.Status != http.StatusOK && r.Status != http.StatusConflict {
			c.t.Fatalf("change the ticket: %v", r)
		}
		return r.Status == http.StatusOK
	})
}

func (c *deskTalk) claim(user string) {
	c.t.Helper()
	c.change(user, object{"status": "open", "operator": user})
	c.awaitOperator(user)
}

func (c *deskTalk) awaitOperator(user string) {
	c.t.Helper()
	c.await(object{"status": "open", "operator": user},
		object{"status": "open", "place": nil, "operator": object{"id": user, "name": strings.ToUpper(user)}}, user+":operator")
}

// staff returns the members of the room with their roles, without the visitor and the owner.
func (c *deskTalk) staff() (users []string) {
	members, err := c.node.Store().Members(c.room, "", 100)
	c.check(err)
	for _, m := range members {
		if m.User != c.visitor && m.User != access.SupportUser {
			users = append(users, m.User+":"+string(m.Role))
		}
	}
	return users
}

// await waits until the ticket and the room's status have some fields, and the room has this staff.
func (c *deskTalk) await(ticket, status object, staff ...string) {
	c.t.Helper()
	isDone := false
	defer func() {
		if !isDone {
			c.t.Logf("ticket %s, status %s, staff %q", c.encode(c.ticket()), c.encode(c.status()), c.staff())
		}
	}()
	sim.Eventually(c.t, fmt.Sprintf("ticket %s, status %s, staff %q", c.encode(ticket), c.encode(status), staff), func() bool {
		return c.has(c.ticket(), ticket) && c.has(c.status(), status) && slices.Equal(c.staff(), staff)
	})
	isDone = true
}

// awaitAt is await for a change that must come at a time after began.
func (c *deskTalk) awaitAt(began time.Time, after time.Duration, ticket, status object, staff ...string) {
	c.t.Helper()
	sim.Sleep(c.t, time.Until(began.Add(after-time.Second)))
	c.await(ticket, status, staff...)
	sim.ExpectTime(c.t, "ticket "+c.encode(ticket), began, after, after+deskAtOnce)
}

// deskAtOnce is the longest time from a change to the job's last step.
const deskAtOnce = 100 * time.Millisecond

func (c *deskTalk) exists() bool {
	r, err := c.node.Store().Room(c.room)
	c.check(err)
	return r != nil
}

// records returns the data of the desk's messages of a type about the conversation, each with its mentions and meta.push.
func (c *deskTalk) records(typ string) (all []object) {
	entries, err := c.node.Store().View(deskRoom).PageBefore(math.MaxUint64, 10_000, math.MaxInt)
	c.check(err)
	for _, e := range entries {
		var m struct {
			Data     object
			Mentions []string
			Meta     struct{ Push any }
		}
		if c.check(json.Unmarshal(e.JSON, &m)); e.Type == typ && m.Data["conversation"] == c.id {
			m.Data["mentions"], m.Data["push"] = m.Mentions, m.Meta.Push
			all = append(all, m.Data)
		}
	}
	return all
}

// expectRecords lets the job finish, and compares the records of a type.
func (c *deskTalk) expectRecords(typ string, want ...object) {
	c.t.Helper()
	sim.Settle()
	if got := c.records(typ); !slices.EqualFunc(got, want, c.has) {
		c.t.Fatalf("records %s: %s, want %s", typ, c.encode(got), c.encode(want))
	}
}

func mentions(users ...string) object { return object{"mentions": users} }
