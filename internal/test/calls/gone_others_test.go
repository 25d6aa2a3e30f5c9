package calls

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// ownWrites give bob and cat data of each kind that zelda has.
var ownWrites = []write{
	{"user.set", "admin", params{"user": "bob", "name": "Bob", "attributes": params{"city": "Busan"}}},
	{"room.create", "cat", params{"room": "own", "kind": "public", "name": "Own"}},
	{"room.join", "bob", params{"room": "own"}},
	{"message.post", "cat", params{"room": "own", "data": params{"text": "mine"}, "mentions": []string{"bob"}}},
	{"message.post", "bob", params{"room": "r", "data": params{"text": "an answer"}, "thread": 1, "cid": "MARKcid"}},
	{"message.post", "bob", params{"room": "r", "type": "reaction", "target": 1, "data": params{"emoji": "x"}}},
	{"state.set", "bob", params{"room": "r", "key": "own", "data": "mine"}},
	{"list.set", "bob", params{"room": "r", "pinned": true}},
	{"publish", "bob", params{"topic": "plain/own", "payload": "mine", "qos": 1, "retain": true}},
	{"contacts.add", "bob", params{"user": "cat"}},
	{"blocks.add", "bob", params{"user": "dan"}},
	{"settings.set", "bob", params{"settings": params{"draft": "mine"}}},
	{"devices.push", "bob", params{"device": "MARKdevice", "provider": "fcm", "token": "mine"}},
	{"keys.set", "bob", params{"device": "MARKdevice", "keys": "mine"}},
}

// ofErased matches the lines that belong to zelda, with the one file of the rooms, and those that count lines.
var ofErased = regexp.MustCompile(`\{"entry":\{[^{]*"from":\{"user":"zelda|"key":"[kl]"|` +
	`\{"(file|bytes|end|annotation)"|\{"(contact|reaction|member|mark|thread_mark)":\{[^}]*"user":"zelda"`)

// mayChange matches the parts of other lines that name an erased user, count what they wrote, or follow from a new write.
var mayChange = regexp.MustCompile(strings.Join([]string{
	`"(head|at)":\d+(,"first":1,"at":\d+)?\}\n`,
	`"ver":\d+,"seq":\d+,"ts":\d+,"from":\{[^}]*\},`,
	`,"operator":\{"id":"zelda"[^}]*\}|,"owner":"zelda"|,"zelda":true|"bot":"zeldabot",("greeting")`,
	`,"(name|reason)":"MARK(name|invite|invitation|kick|ban)"`,
	`"MARKreaction":1,|,"reactions":\{"MARKcounted":1\}|,"replies":1`,
}, "|"))

var erasedNames = strings.NewReplacer(`"zelda"`, `"deleted~"`, `"zeldabot"`, `"deleted~"`)

func withoutErased(line string) string {
	return erasedNames.Replace(mayChange.ReplaceAllString(line, "$3"))
}

// exportLines returns the lines of the exports of all other users, and of all rooms.
func (d *desk) exportLines() (lines []string) {
	export := func(call, by, field string, names ...string) {
		for _, name := range names {
			r := d.call(call, by, params{field: name})
			if r.Status != http.StatusOK {
				d.t.Fatalf("%s of %s: %v", call, name, r)
			}
			for line := range strings.Lines(r.Body) {
				lines = append(lines, by+" "+name+" "+line)
			}
		}
	}
	export("user.export", "admin", "user", "bob", "cat")
	export("room.export", "admin", "room", append(rooms, "own")...)
	export("user.export", deskAdmin, "user", "bob", d.closed.User, d.open.User, d.ofColleague.User)
	export("room.export", deskAdmin, "room", "desk", d.closed.Room, d.open.Room, d.ofColleague.Room)
	return lines
}

// TestErasureLeavesWhatBelongsToOthers is the opposite of TestWhatIsGoneCannotBeRead: each line of an export that is not about
// an erased user stays as it is.
func TestErasureLeavesWhatBelongsToOthers(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		w := newGoneWorld(t)
		w.write()
		for _, x := range ownWrites {
			w.must(w.call(x.call, x.by, x.params))
		}
		d := w.workAtDesk()
		sim.Sleep(t, 2*time.Second)
		before := d.exportLines()
		for _, u := range []string{user, crier} {
			w.must(w.call("user.delete", "admin", params{"user": u, "mode": "erase"}))
			w.awaitDeletion("admin", u)
		}
		d.erase()
		var after []string
		for _, line := range d.exportLines() {
			after = append(after, withoutErased(line))
		}
		for _, line := range before {
			isOfDesk := strings.Contains(line, d.unwanted.id()) || strings.Contains(line, `"operator":"zelda","from"`) ||
				strings.Contains(line, `"status":"open","operator":{"id":"zelda"`) // her open ticket returns to the queue
			if want := withoutErased(line); !isOfDesk && !ofErased.MatchString(line) && !slices.Contains(after, want) {
				t.Errorf("the erasure has changed %s", want)
			}
		}
	})
}
