package walk

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// longestLag is the time for which an expired message can stay in a list of rooms, with a margin.
const longestLag = 75 * time.Second

// expectAgreement waits until two views agree. compare returns both in the same form.
func (s scene) expectAgreement(views string, compare func() (one, other string)) {
	began := time.Now()
	for pause := time.Second; ; pause = min(2*pause, 10*time.Second) {
		one, other := compare()
		if one == other {
			return
		}
		if time.Since(began) > longestLag {
			s.violate(views+" differ", "\n%.700s\n%.700s", one, other)
			return
		}
		sim.Sleep(s.t, pause)
		s.checkArrivals()
	}
}

// checkViews compares the views of the room that a call has concerned.
func (c *call) checkViews() {
	if !c.isServed() {
		return
	}
	if c.sentSeq > 0 {
		c.compareDelivery()
	}
	if c.name == "message.annotate" {
		c.compareTally()
	}
	if c.row().Method != "GET" {
		c.compareRoom(c.room)
		c.checkQuiet(c.room)
		c.compareMentions(pick(c, c.usable(func(it *item) bool { return it.isBearer() && members(c, it) })...), c.room)
		c.readRoom(pick(c, c.usable((*item).isBearer)...), c.room)
		if conn := pick(c, c.connections...); conn != nil {
			c.compareLists(conn)
		}
	}
}

// inspect lets each user read all rooms, and compares all views of the namespace.
func (s scene) inspect() {
	s.note("everybody reads %s", s.ns)
	readers := map[string]*item{}
	for _, it := range s.usable((*item).isBearer) {
		readers[it.user] = it
	}
	for _, name := range sortedKeys(s.space().rooms) {
		s.compareRoom(name)
		s.checkQuiet(name)
		for _, user := range sortedKeys(readers) {
			s.readRoom(readers[user], name)
			s.compareMentions(readers[user], name)
		}
	}
	for _, user := range userNames {
		s.read(s.operatorToken(), "user.export", object{"user": user})
	}
	s.read(s.operatorToken(), "reports.list", nil)
	s.compareHolds()
	s.compareUsage()
	for _, conn := range slices.Clone(s.connections) {
		s.compareLists(conn)
	}
}

// read makes a call that changes nothing, and checks its success and its texts.
func (s scene) read(reader *item, name string, params object) response {
	row := s.node().Calls().Find(name)
	s.awaitRebuild(name)
	r := s.in(reader.ns).request(reader.secret, row.Method+" "+row.Path, params)
	if r.isOK() {
		s.checkSuccess(reader, name, params)
	}
	s.checkResponse(reader, name, r.body)
	return r
}

// readRoom reads the whole log of a room, and then makes two reads with random options.
func (s scene) readRoom(reader *item, room string) {
	s.read(reader, "history", object{"room": room, "view": "log", "limit": 200})
	place := call{scene: s, caller: reader, room: room, user: pick(s, userNames...)}
	place.message = cmp.Or(place.someMessage(), message{seq: 1})
	for range 2 {
		place.tryRead(s.drawRoomRead())
	}
}

// history returns the messages of a room in their present form, as the reader sees them.
func (s scene) history(reader *item, room string) []object {
	return s.read(reader, "history", object{"room": room, "limit": 200}).result().list("messages")
}

func contentMarks(messages ...object) []string {
	var contents []any
	for _, m := range messages {
		contents = append(contents, m["data"], m["files"])
	}
	return marksIn(contents)
}

// compareRoom checks that the search finds the messages of the history, and that their files can be read.
func (s scene) compareRoom(room string) {
	var messages []object
	s.expectAgreement("history and search", func() (string, string) {
		messages = s.history(s.operatorToken(), room)
		found := s.read(s.operatorToken(), "search", object{"room": room, "q": markPrefix, "limit": 100})
		return fmt.Sprint(room, contentMarks(messages...)), fmt.Sprint(room, contentMarks(found.result().list("messages")...))
	})
	for _, m := range messages {
		for _, file := range m.list("files") {
			r := s.read(s.operatorToken(), "files.download", object{"room": room, "id": file["id"]})
			if !r.isOK() && !s.borrowsFiles && m["ttl"] == nil {
				s.violate("a message has lost its file", "%d of %s/%s: %s", m.number("seq"), s.ns, room, r.body)
			}
		}
	}
}

// compareDelivery checks that connected members have got a new entry as their history has it.
func (c *call) compareDelivery() {
	for _, conn := range slices.Clone(c.connections) {
		if conn.token.ns != c.ns || conn.rooms[c.room] == nil {
			continue
		}
		params := object{"room": c.room, "view": "log", "after": c.sentSeq - 1, "limit": 1}
		stored := c.read(conn.token, "history", params).result().list("messages")
		isMember := c.read(conn.token, "room.get", object{"room": c.room}).result()["role"] != nil
		if isMember && len(stored) > 0 && stored[0].number("seq") == c.sentSeq {
			c.expectAgreement("history and live delivery", func() (string, string) {
				delivered := conn.entries[entryKey(c.room, c.sentSeq)]
				return fmt.Sprint(conn.token, encode(stored[0])), fmt.Sprint(conn.token, encode(delivered))
			})
		}
	}
}

// compareLists checks that me/changes has given a connection the list of GET /rooms.
func (s scene) compareLists(conn *connection) {
	describe := func(row object) string {
		row = maps.Clone(row)
		delete(row, "muted") // no packet marks the end of a mute
		delete(row, "muted_until")
		if r := s.in(conn.token.ns).space().rooms[row.text("room")]; r != nil && r.isQuiet {
			delete(row, "members") // the other members get no row for a change of members
		}
		return fmt.Sprint(conn.token, encode(row))
	}
	s.expectAgreement("rooms.list and me/changes", func() (string, string) {
		if conn.rooms == nil || !conn.Alive() {
			return "", ""
		}
		listed := map[string]object{}
		for _, row := range s.read(conn.token, "rooms.list", nil).result().list("rooms") {
			// A key without rooms of its own gets all rooms, in which it has no role.
			if row["role"] != nil || len(conn.rooms) > 0 || conn.token.login.kind != serviceKey {
				listed[row.text("room")] = row
			}
		}
		for _, name := range append(sortedKeys(listed), sortedKeys(conn.rooms)...) {
			if one, other := describe(listed[name]), describe(conn.rooms[name]); one != other {
				return one, other
			}
		}
		return "", ""
	})
}

// checkReport checks that the first report of a message has the text that the reporter sees.
func checkReport(c *call) {
	c.changeMessage(func(m *message) { m.isReported = true })
	seq := c.message.seq
	history := c.history(c.operatorToken(), c.room)
	seen := contentMarks(filter(history, func(m object) bool { return m.number("seq") == seq })...)
	if len(seen) == 0 {
		seen = marksIn(c.read(c.caller, "stream.get", object{"room": c.room, "seq": seq}).body)
	}
	for _, report := range c.read(c.operatorToken(), "reports.list", object{"room": c.room}).result().list("reports") {
		isFirst := report.number("seq") == seq && report.number("count") == 1 && c.result()["changed"] == true
		if copied := contentMarks(report.child("message")); isFirst && len(seen) > 0 && !slices.Equal(copied, seen) {
			c.violate("a message and its report differ", "the reporter sees %v, and the report has %v", seen, copied)
		}
	}
}

// compareContinuedExport checks that an export after a seq has exactly the later entries of the whole export.
func (c *call) compareContinuedExport() {
	after := c.somePosition()
	c.expectAgreement("an export and its continuation", func() (string, string) {
		later := filter(linesOf(c.exportOf(c.room), "entry"), func(line string) bool {
			return decode(line).child("entry").number("seq") > after
		})
		rest := c.read(c.operatorToken(), "room.export", object{"room": c.room, "after": after}).body
		return fmt.Sprint(after, later), fmt.Sprint(after, linesOf(rest, "entry"))
	})
}

// checkExport imports the operator's export of a room into another namespace, and compares the two rooms.
func checkExport(c *call) {
	c.compareContinuedExport()
	target := scene{c.world, pick(c, filter(c.clusters, func(o *cluster) bool { return !o.hasOnlyTenant })...), mirror}
	params := object{"room": c.room}
	if target.cluster == nil || c.borrowsFiles || c.asOperator("GET /rooms/{room}", params)["visible_from"] != nil {
		return
	}
	describe := func(s scene) string {
		room := s.asOperator("GET /rooms/{room}", params)
		lines := []string{fmt.Sprint(room["parent"], room["quiet"], room["mention_all"])}
		for _, m := range s.asOperator("GET /rooms/{room}/messages", object{"room": c.room, "limit": 200}).list("messages") {
			if m["ttl"] == nil && len(contentMarks(m)) > 0 && m["end"] != "interrupted" { // time changes the others
				lines = append(lines, fmt.Sprint(m.child("from")["user"], contentMarks(m), m["reactions"], m["end"],
					slices.Contains(m.texts("mentions"), command.Everybody), m["annotations"]))
			}
		}
		return strings.Join(lines, ", ")
	}
	parent := c.roomNamed(c.room).parent
	c.withImported(target, parent, func() {
		c.withImported(target, c.room, func() {
			if original, imported := describe(c.scene), describe(target); original != imported {
				c.violate("a room and its imported export differ", "%s/%s:\n%s\n%s", c.ns, c.room, original, imported)
			}
			if parent != "" {
				target.compareWithParent(c.room, parent)
			}
		})
	})
	sim.Sleep(c.t, time.Second)
}

// withImported imports the operator's export of a room into the target, calls check, and deletes the room there.
// Without a room it only calls check.
func (s scene) withImported(target scene, room string, check func()) {
	if room == "" {
		check()
		return
	}
	params, token := object{"room": room}, target.operatorToken().secret
	export := s.read(s.operatorToken(), "room.export", params).body
	r := target.send(token, "POST /rooms/"+room+"/import", "application/x-ndjson", export)
	if r.isOK() {
		check()
	} else {
		s.violate("an export cannot be imported", "%s/%s: %s", s.ns, room, r.body)
	}
	release := target.request(token, "DELETE /rooms/{room}/hold", params).result()
	if r.isOK() && release["changed"] != s.roomNamed(room).isHeld {
		s.violate("a room and its imported export differ in their hold", "%s/%s", s.ns, room)
	}
	target.request(token, "DELETE /rooms/{room}", params)
}
