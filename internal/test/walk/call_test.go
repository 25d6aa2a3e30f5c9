package walk

import (
	"cmp"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/topic"
)

// generator says how the walk makes one call of the table. Each response is checked, so a read needs only params.
type generator struct {
	// params has words of the form "name" or "name=value", where value is a key of values and defaults to the name.
	// The call has a param that ends with "?" in one of three cases. A read gets further params from its schema.
	params       string
	weight       int                     // 0 = 1
	by           func(*call, *item) bool // the usual callers; nil = members of the room. Anybody calls now and then
	about        func(message) bool      // the usual messages; nil = all
	prepare      func(*call)             // sets what params cannot express
	then         func(*call)             // records the effect of a success in the model
	afterRefusal func(*call)             // likewise for a refusal that comes after a part of the work
	refusedSince string                  // why the call never succeeds in the walk
}

// call is one generated call.
type call struct {
	scene
	response

	name     string
	protocol string
	began    time.Time
	caller   *item
	room     string
	user     string  // whom it concerns
	message  message // likewise
	item     *item   // a link or token among its params

	params            object
	body, contentType string          // if the body is not the params
	written           map[string]text // by mark
	sentSeq           uint64          // of the entry that it has added
}

func admins(_ *call, it *item) bool { return it.isAdmin() }

func anybody(*call, *item) bool { return true }

func writer(c *call, it *item) bool { return it.user == c.message.writer }

func selfOrAdmins(c *call, it *item) bool { return it.user == c.user || it.isAdmin() }

func moderators(c *call, it *item) bool {
	r := c.space().rooms[c.room]
	return it.isAdmin() || (r != nil && r.creator == it.user)
}

func members(c *call, it *item) bool {
	r := c.space().rooms[c.room]
	return topic.InDirect(c.room, it.user) || (r != nil && r.members[it.user])
}

func writers(c *call, it *item) bool {
	r := c.space().rooms[c.room]
	return members(c, it) || (r != nil && r.isPublic)
}

func parseParam(word string) (name, value string, isOptional bool) {
	word, isOptional = strings.CutSuffix(word, "?")
	name, value, _ = strings.Cut(word, "=")
	return name, cmp.Or(value, name), isOptional
}

// generate makes one random call of the table.
func (s scene) generate(name string) { s.newCall(name, generators[name]).run(generators[name]) }

// newCall draws the room, the message, the user and the caller of a call.
func (s scene) newCall(name string, g generator) *call {
	c := &call{scene: s, name: name, params: object{}, written: map[string]text{}, user: pick(s, userNames...)}
	c.drawPlace(g.about)
	c.drawCaller(g.by)
	return c
}

func (c *call) drawCaller(by func(*call, *item) bool) {
	c.operatorToken()
	callers := c.usable((*item).isBearer)
	if by == nil {
		by = members
	}
	if usual := filter(callers, func(it *item) bool { return by(c, it) }); len(usual) > 0 && !c.oneIn(6) {
		callers = usual
	}
	c.caller = pick(c, callers...)
}

func (c *call) drawPlace(about func(message) bool) {
	rooms := c.space().rooms
	messagesOf := func(name string) []message {
		return filter(rooms[name].messages, func(m message) bool { return about == nil || about(m) })
	}
	names := filter(sortedKeys(rooms), func(name string) bool { return about == nil || len(messagesOf(name)) > 0 })
	c.room, c.message = pick(c, names...), message{seq: 1}
	if c.room == "" || c.oneIn(8) {
		other := pick(c, userNames...)
		c.room = pick(c, pick(c, roomNames...), "dm~"+min(c.user, other)+"~"+max(c.user, other))
	}
	if one, other, isDirect := topic.SplitDirect(c.room); isDirect {
		c.user = pick(c, one, other)
	}
	if rooms[c.room] != nil {
		all := messagesOf(c.room)
		c.message = cmp.Or(pick(c, all[max(0, len(all)-3):]...), c.message)
	}
}

// followUp makes another call with the same caller, room and message.
func (c *call) followUp(name string, g generator) {
	next := call{scene: c.scene, name: name, caller: c.caller, room: c.room, user: c.user, message: c.message}
	next.params, next.written = object{}, map[string]text{}
	next.run(g)
}

func (c *call) drawParams(words string) {
	for word := range strings.FieldsSeq(words) {
		if name, value, isOptional := parseParam(word); !isOptional || c.oneIn(3) {
			c.params[name] = values[value](c)
		}
	}
}

func (c *call) run(g generator) {
	c.drawParams(g.params)
	if g.prepare != nil {
		g.prepare(c)
	}
	c.chooseProtocol()
	c.drawOptions()
	c.perform()
	c.note("%s %s %s %.250s %.60q -> %d %.150s",
		c.caller, c.protocol, c.name, encode(c.params), c.body, c.status, oneLine(c.response.body))
	c.count()
	c.countFeatures()
	c.checkModeration()
	c.lastCall = c
	if !c.isOK() && g.afterRefusal != nil {
		g.afterRefusal(c)
	}
	c.recordDenials()
	if !c.isOK() {
		if len(c.written) == 0 { // a refusal may quote its request
			c.checkResponse(c.caller, c.name, c.response.body)
		}
		return
	}
	c.checkSuccess(c.caller, c.name, c.params)
	c.recordTexts()
	c.checkResponse(c.caller, c.name, c.response.body)
	if c.item != nil {
		c.checkAccepted(c.item)
	}
	if g.then != nil {
		g.then(c)
	}
}

func (c *call) row() *rpc.Call { return c.node().Calls().Find(c.name) }

// chooseProtocol picks one of the protocols that have the call.
func (c *call) chooseProtocol() {
	row := c.row()
	mayLoseReply := row.Topic == "auth" || row.Topic == "users" || row.Topic == "devices" // it can end the connection
	hasBoth := row.Params != nil && !row.Has(rpc.NoRPC|rpc.OwnRoute) && !mayLoseReply
	hasBoth = hasBoth || len(reads[c.name][overMQTT]) > 0
	c.protocol = overHTTP
	if row.Path == "" || (hasBoth && c.oneIn(2) && c.connectionOf(c.caller) != nil) {
		c.protocol = overMQTT
	}
}

func (c *call) perform() {
	route := c.row().Method + " " + c.row().Path
	c.awaitRebuild(c.name)
	c.began = time.Now()
	switch {
	case c.protocol == overMQTT:
		c.response = c.rpc(c.caller, c.name, c.params)
	case c.contentType != "":
		line, _, _ := fillRoute(route, c.params, true)
		c.response = c.send(c.caller.secret, line, c.contentType, c.body)
	default:
		c.response = c.request(c.caller.secret, route, c.params)
	}
}

// write returns the mark of a new text of the caller. The model gets the text if the call succeeds.
func (c *call) write(t text) string {
	t.writer = c.ownerOf(c.caller.user)
	mark := c.newMark()
	c.written[mark] = t
	return mark
}

// writeName is write for a name, which its namespace may see and which outlives its writer.
func (c *call) writeName() string {
	mark := c.newMark()
	c.written[mark] = text{audience: wholeNamespace}
	return mark
}

func (c *call) recordTexts() {
	for mark, t := range c.written {
		if t.audience == roomReaders {
			t.room, t.roomID = c.room, c.roomNamed(c.room).id
		}
		c.space().texts[mark] = t
	}
}
