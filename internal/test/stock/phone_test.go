//go:build real

package stock

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/relay"
	"github.com/madang-chat/madang/internal/test/sim"
)

// phone is one app in a program of testdata/jvm or testdata/python. Each line of the program begins with its name.
//
// The commands are `open URL KEEPS_SESSION WILL_TOPIC`, `subscribe FILTER...`, `unsubscribe FILTER`, `publish TOPIC
// PAYLOAD` and `end`. The events are `done COMMAND`, `connected`, `lost REASON`, `message PAYLOAD`, `acknowledged` and
// `error REASON`.
type phone struct {
	t            testing.TB
	program      *program
	name, url    string
	keepsSession bool
	network      *relay.Relay

	commands map[string]int // how often the app got each command
	expected []string       // the rounds that the app must have received so far
}

func newPhone(t testing.TB, p *program, c cluster, scheme string, keepsSession bool) *phone {
	t.Helper()
	a := &phone{t: t, program: p, name: scheme + "-clean", keepsSession: keepsSession, commands: map[string]int{}}
	if keepsSession {
		a.name = scheme + "-stored"
	}
	a.network = c.balance(t, scheme == "ws")
	a.url = scheme + "://" + a.network.Addr
	return a
}

// send gives the app a command.
func (a *phone) send(command string, arguments ...any) {
	a.t.Helper()
	a.commands[command]++
	a.program.send(a.t, append([]any{a.name, command}, arguments...)...)
}

// do gives the app a command and waits until it is done.
func (a *phone) do(command string, arguments ...any) {
	a.t.Helper()
	a.send(command, arguments...)
	a.await("done "+command, a.commands[command])
}

func (a *phone) events(event string) []string { return a.program.events(a.name + " " + event) }

// await waits until the app has printed an event count times. A busy machine may need long for all, but not for the next.
func (a *phone) await(event string, count int) {
	a.t.Helper()
	for seen := len(a.events(event)); seen < count; seen = len(a.events(event)) {
		a.eventually(fmt.Sprintf("prints %q after %d of %d times", event, seen, count), func() bool { return len(a.events(event)) > seen })
	}
}

// eventually waits for a state. An error of the app fails the test at once.
func (a *phone) eventually(what string, ok func() bool) {
	a.t.Helper()
	sim.Eventually(a.t, a.name+" "+what, func() bool {
		if errs := a.events("error"); len(errs) > 0 {
			a.t.Fatalf("%s: %s", a.name, errs[0])
		}
		return ok()
	})
}

// open starts the app, with an empty state of the library.
func (a *phone) open() {
	a.t.Helper()
	connects := len(a.events("connected"))
	a.do("open", a.url, a.keepsSession, chat.SendTopic(a.name+"-wills"))
	a.await("connected", connects+1)
}

// message is an entry of a room.
type message struct {
	Room string
	Seq  int
	Data struct{ Text string }
}

func (a *phone) parse(payload string) (m message) {
	a.t.Helper()
	if err := json.Unmarshal([]byte(payload), &m); err != nil {
		a.t.Fatalf("%s got %q: %v", a.name, payload, err)
	}
	return m
}

// expectRounds waits until the app has the newest expected round of each room, and compares all that it has received.
// Only the rounds in mayRepeat can come more than once.
func (a *phone) expectRounds(mayRepeat ...string) {
	a.t.Helper()
	got, newest, read := map[string][]string{}, map[string]int{}, 0
	last, complete := a.expected[len(a.expected)-1], 0
	a.eventually("has the round "+last+" of each room", func() bool {
		for _, payload := range a.events("message")[read:] {
			read++
			m := a.parse(payload)
			isRepeat := m.Seq <= newest[m.Room] && slices.Contains(got[m.Room], m.Data.Text)
			if isRepeat && slices.Contains(mayRepeat, m.Data.Text) {
				continue
			}
			got[m.Room], newest[m.Room] = append(got[m.Room], m.Data.Text), m.Seq
			if m.Data.Text == last && !isRepeat {
				complete++
			}
		}
		return complete >= rooms
	})
	for i := range rooms {
		if !slices.Equal(got[room(i)], a.expected) {
			a.t.Fatalf("%s got %q in %s, want %q", a.name, got[room(i)], room(i), a.expected)
		}
	}
}
