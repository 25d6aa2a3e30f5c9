package calls

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
)

// phone is what a device shows after its pushes.
type phone struct {
	badge int
	shown map[string]pushtest.Push // by room
}

func (p *phone) receive(push pushtest.Push) {
	p.badge = push.Payload.Badge
	switch room := push.Payload.Room; {
	case push.Payload.Type == "message":
		p.shown[room] = push
	case p.shown[room].Payload.Seq <= push.Payload.Seq:
		delete(p.shown, room)
	}
}

// sent is a message as the test has left it.
type sent struct {
	room, text  string
	seq, thread uint64
	isGone      bool
}

// model has the random actions of ann, who writes, and of bob on another device than his phone.
type model struct {
	*world

	random   *rand.Rand
	rooms    []string
	messages []*sent
	steps    []string
}

// try makes a call that the state may refuse.
func (m *model) try(user, line, body string) (answer struct{ Seq uint64 }) {
	m.steps = append(m.steps, fmt.Sprint(time.Now().Format(time.TimeOnly), " ", user, " ", line, " ", body))
	if r := chat.Request(m.t, m.node, m.logins[user], line, body); r.Status < 300 {
		_ = json.Unmarshal([]byte(r.Body), &answer) // most answers have no seq
	}
	return answer
}

func pick[T any](m *model, from ...T) T { return from[m.random.IntN(len(from))] }

func (m *model) write(room string, thread uint64, more string) {
	text := fmt.Sprint("text ", len(m.steps))
	if thread != 0 {
		more += fmt.Sprintf(`,"thread":%d`, thread)
	}
	if seq := m.try("ann", "POST /rooms/"+room+"/messages", fmt.Sprintf(`{"data":{"text":%q}%s}`, text, more)).Seq; seq != 0 {
		m.messages = append(m.messages, &sent{room: room, text: text, seq: seq, thread: thread, isGone: strings.Contains(more, "ttl")})
	}
}

func (m *model) act() {
	room, old := pick(m, m.rooms...), pick(m, m.messages[max(0, len(m.messages)-5):]...)
	at, mentions := "/rooms/"+old.room, pick(m, "", `,"mentions":["bob"]`)
	switch m.random.IntN(16) {
	case 0, 1, 2:
		m.write(room, 0, mentions)
	case 3:
		m.write(room, 0, mentions+pick(m, `,"meta":{"push":false}`, `,"ttl":20`))
	case 4:
		m.write(old.room, pick(m, old.thread, old.seq), mentions)
	case 5:
		text := fmt.Sprint("edit ", len(m.steps))
		body := fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":%q}%s}`, old.seq, text, pick(m, mentions, `,"mentions":[]`))
		if m.try("ann", "POST "+at+"/messages", body).Seq != 0 {
			old.text = text
		}
	case 6:
		m.try("ann", fmt.Sprint("DELETE ", at, "/messages/", old.seq), "")
		old.isGone = true
	case 7, 8:
		m.try("bob", "POST "+at+"/read", fmt.Sprintf(`{"seq":%d}`, old.seq))
	case 9:
		m.try("bob", fmt.Sprint("POST ", at, "/threads/", old.thread, "/read"), fmt.Sprintf(`{"seq":%d}`, old.seq))
	case 10:
		m.try("bob", "PUT /rooms/"+room+"/push", fmt.Sprintf(`{"notify":%q}`, pick(m, "default", "all", "mentions", "none")))
	case 11:
		m.try("bob", "PATCH /me/rooms/"+room, fmt.Sprintf(`{%q:%v}`, pick(m, "marked_unread", "archived"), pick(m, true, false)))
	case 12:
		until := pick(m, 0, 0, time.Now().Add(time.Hour).UnixMilli())
		m.try("bob", "PATCH /me/settings", fmt.Sprintf(`{"settings":{"madang.push":{"paused_until":%d}}}`, until))
	case 13:
		m.try("ann", "PATCH /rooms/"+room, fmt.Sprintf(`{"notify":%q}`, pick(m, "default", "mentions")))
	case 14:
		m.try("ann", "POST /rooms/"+room+"/"+pick(m, "kick", "invite", "invite"), `{"user":"bob"}`)
	case 15:
		m.try("bob", "POST "+at+pick(m, "/clear", "/messages"), pick(m, fmt.Sprintf(`{"seq":%d}`, old.seq), `{"data":{"text":"own"}}`))
	}
}

// differences compares the phone with the node's list of rooms, and with the messages.
func (m *model) differences(p *phone) (wrong []string) {
	type listed struct {
		Room             string
		Unread, Mentions int
	}
	var list struct {
		Rooms []listed
		Badge int
	}
	if err := json.Unmarshal([]byte(m.call("bob", "GET /rooms", "")), &list); err != nil {
		m.t.Fatal(err)
	}
	if want := max(list.Badge, min(len(p.shown), 1)); p.badge != want {
		wrong = append(wrong, fmt.Sprintf("the badge is %d, want %d", p.badge, want))
	}
	for room, push := range p.shown {
		isUnread := slices.ContainsFunc(list.Rooms, func(r listed) bool { return r.Room == room && r.Unread+r.Mentions > 0 })
		isCurrent := slices.ContainsFunc(m.messages, func(s *sent) bool {
			return s.room == room && s.seq == push.Payload.Seq && !s.isGone && strings.HasSuffix(push.Body, s.text)
		})
		if !isUnread || !isCurrent {
			wrong = append(wrong, fmt.Sprintf("%s shows %d, %q: unread %v, current %v", room, push.Payload.Seq, push.Body, isUnread, isCurrent))
		}
	}
	return wrong
}

// After random actions and a pause, the phone has the node's badge, and shows only unread messages with their newest text.
func TestPhoneEqualsTheNode(t *testing.T) {
	t.Parallel()
	for seed := range scale.Of[uint64](3, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withPhones(t, func(t *testing.T, w *world, _ *pushtest.WebPush, _ string) {
				m := &model{world: w, random: rand.New(rand.NewPCG(seed, 0)), rooms: []string{"a", "b", "dm~ann~bob"}}
				w.room("a", "bob")
				w.room("b", "bob")
				m.write("a", 0, "")
				p := &phone{shown: map[string]pushtest.Push{}}
				for range 6 {
					for range 1 + m.random.IntN(24) {
						m.act()
						sim.Sleep(t, pick(m, 0, 300*time.Millisecond, 3*time.Second))
					}
					for _, push := range w.take(7 * time.Minute) {
						p.receive(push)
						got := push.Payload
						m.steps = append(m.steps, fmt.Sprint(push.At.Format(time.TimeOnly), " push ", []any{got.Type, got.Room, got.Seq, got.Badge}))
					}
					if wrong := m.differences(p); wrong != nil {
						t.Fatalf("%s, after\n%s", strings.Join(wrong, "; "), strings.Join(m.steps, "\n"))
					}
				}
			})
		})
	}
}
