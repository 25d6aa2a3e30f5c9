//go:build real

package stock

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	rooms    = 300
	queued   = 1200 // above the broker's Receive Maximum
	inFlight = 5    // Paho Java refuses more than 10
)

func room(i int) string { return fmt.Sprint("r", i) }

// TestStockLibraries runs four apps on each library: over TCP and WebSocket, with a clean and with a stored session.
// They show 300 rooms, lose their network, send 1,200 messages meanwhile, and lose their node. The libraries connect
// again by themselves.
func TestStockLibraries(t *testing.T) {
	t.Parallel()
	const installed = root + "/bin/clients/"
	jvm := java(installed+"phones:"+installed+"jvm/*", "Phones")
	for name, command := range map[string][]string{
		"HiveMQ":      append(slices.Clone(jvm), "hivemq"),
		"Paho Java":   append(slices.Clone(jvm), "paho"),
		"Paho Python": {"env", "PYTHONPATH=" + installed + "python", "python3", root + "/testdata/python/phones.py"},
	} {
		for version, level := range map[string]string{"3.1.1": "4", "5": "5"} {
			t.Run(name+" "+version, func(t *testing.T) {
				t.Parallel()
				s := startStory(t, append(slices.Clone(command), level))
				s.showRooms()
				s.loseNetwork()
				s.restartApps()
				s.killNode()
				s.changeSubscriptions()
			})
		}
	}
}

// story takes all apps of a library through the same steps. They are connected to the leader.
type story struct {
	t      *testing.T
	nodes  cluster
	phones []*phone
	writer *mqtttest.Client
	reader webtest.Caller
}

func startStory(t *testing.T, command []string) *story {
	t.Helper()
	p, c := startProgram(t, command...), startCluster(t)
	leader := -1
	sim.Eventually(t, "a node leads", func() bool {
		leader = slices.IndexFunc(c, func(n *process.Node) bool { return process.Ops(n.Ops).Status().Role == "leader" })
		return leader >= 0
	})
	c[0], c[leader] = c[leader], c[0]
	s := &story{t: t, nodes: c, reader: webtest.Login(t, c[2].Web, "ann", "x")}
	s.writer = mqtttest.Dial(t, c[2].Addresses, mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "ann", ClientID: "web"})
	for _, scheme := range []string{"tcp", "ws"} {
		s.phones = append(s.phones, newPhone(t, p, c, scheme, false), newPhone(t, p, c, scheme, true))
	}
	t.Cleanup(func() {
		for _, a := range s.phones {
			if lost := a.events("lost"); t.Failed() {
				t.Logf("%s: %d connects, %d PUBACKs, %d messages, last losses: %q",
					a.name, len(a.events("connected")), len(a.events("acknowledged")), len(a.events("message")), lost[max(0, len(lost)-3):])
			}
		}
	})
	return s
}

func (s *story) showRooms() {
	for _, a := range s.phones {
		a.open()
		a.do("subscribe", allRooms()...)
	}
	s.writeToAll("first")
}

func allRooms() (filters []any) {
	for i := range rooms {
		filters = append(filters, chat.MsgFilter(room(i)))
	}
	return filters
}

// loseNetwork checks the offline queue. Its messages have no cid, so the broker would store a repeat.
func (s *story) loseNetwork() {
	s.interrupt("tunnel", func() {
		for _, a := range s.phones {
			a.network.Cut()
		}
		for _, a := range s.phones {
			a.await("lost", 1)
			for _, text := range numbered(queued) {
				a.send("publish", chat.SendTopic(a.name+"-queue"), text)
			}
		}
		for _, a := range s.phones {
			a.await("done publish", a.commands["publish"])
			a.network.Mend()
		}
	})
	for _, a := range s.phones {
		s.expectStored(a.name+"-queue", numbered(queued))
	}
	s.writeToAll("after-tunnel", "first")
}

// restartApps ends each app with a DISCONNECT, which leaves no will. A stored session delivers without a SUBSCRIBE.
func (s *story) restartApps() {
	for _, a := range s.phones {
		a.do("end")
	}
	s.write("closed", false)
	for _, a := range s.phones {
		a.open()
		if !a.keepsSession {
			a.do("subscribe", allRooms()...)
		}
	}
	s.writeToAll("reopened", "first", "after-tunnel")
	for _, a := range s.phones {
		s.expectStored(a.name+"-wills", []string{"gone"}) // of the tunnel
	}
}

func (s *story) killNode() {
	s.interrupt("crash", func() { s.nodes[0].Kill() })
	s.writeToAll("after-crash", "first", "tunnel", "after-tunnel", "closed", "reopened")
}

// changeSubscriptions checks UNSUBSCRIBE, and that the callback for all topics gets the messages of a $last filter.
func (s *story) changeSubscriptions() {
	s.writer.Say("old", "replayed")
	for _, a := range s.phones {
		a.do("subscribe", chat.MsgFilter("left"))
		a.do("unsubscribe", chat.MsgFilter("left"))
	}
	s.writer.Say("left", "unheard")
	for _, a := range s.phones {
		before := len(a.events("message"))
		a.do("subscribe", "$last/1/"+chat.MsgFilter("old"))
		a.await("message", before+1)
	}
	s.writeToAll("last", "first", "tunnel", "after-tunnel", "closed", "reopened")
	for _, a := range s.phones {
		var others []string
		for _, payload := range a.events("message") {
			if m := a.parse(payload); m.Room == "old" || m.Room == "left" {
				others = append(others, m.Data.Text)
			}
		}
		if !slices.Equal(others, []string{"replayed"}) {
			s.t.Errorf("%s got %q, want only the replayed message", a.name, others)
		}
	}
}

// interrupt causes a fault while packets are in flight, and waits until the apps have recovered. The apps miss one
// round, and the PUBACKs of a few messages. With a stored session the library must repeat these messages.
func (s *story) interrupt(name string, fault func()) {
	connects, texts := map[*phone]int{}, numbered(1+inFlight)
	for _, a := range s.phones {
		connects[a] = len(a.events("connected"))
		publish := func(text string) {
			a.send("publish", chat.SendTopic(a.name+"-"+name), fmt.Sprintf(`{"cid":%q,"data":%q}`, text, text))
		}
		publish(texts[0]) // it sets a topic alias, if the library uses them
		a.await("acknowledged", a.commands["publish"])
		a.network.DropAnswers()
		if a.keepsSession {
			for _, text := range texts[1:] {
				publish(text)
			}
			s.expectStored(a.name+"-"+name, texts)
		}
	}
	s.write(name, false)
	fault()
	for _, a := range s.phones {
		a.await("connected", connects[a]+1)
		a.await("acknowledged", a.commands["publish"])
		if a.keepsSession {
			s.expectStored(a.name+"-"+name, texts)
		} else {
			a.do("subscribe", chat.MsgFilter("silent")) // its SUBACK follows those of the rooms
		}
	}
}

// write sends one round: a message to each room. Unless the apps are online, only stored sessions get it.
func (s *story) write(round string, areOnline bool) {
	s.t.Helper()
	ids := make([]uint16, rooms)
	for i := range ids {
		var err error
		if ids[i], err = s.writer.Send(mqtttest.Message(chat.SendTopic(room(i)), round, 1)); err != nil {
			s.t.Fatal(err)
		}
	}
	for _, id := range ids {
		if pk, err := s.writer.Outcome(id, 1); err != nil || pk.ReasonCode >= 0x80 {
			s.t.Fatalf("round %s: PUBACK with %#x, %v", round, pk.ReasonCode, err)
		}
	}
	if !areOnline {
		// A node that lags would deliver the missed round to a clean session as new. The test compares with the writer's
		// node, which applied the round before its PUBACKs. The leader can apply it later.
		digest := func(node int) string { return process.Ops(s.nodes[node].Ops).Digest(room(rooms - 1)) }
		sim.Eventually(s.t, "all nodes have the missed round", func() bool {
			want := digest(2)
			return want != "" && digest(0) == want && digest(1) == want
		})
	}
	for _, a := range s.phones {
		if areOnline || a.keepsSession {
			a.expected = append(a.expected, round)
		}
	}
}

// writeToAll sends a round, and checks what each app has received. A stored session may get the rounds in mayRepeat
// again, since a fault can lose their acknowledgements.
func (s *story) writeToAll(round string, mayRepeat ...string) {
	s.t.Helper()
	s.write(round, true)
	for _, a := range s.phones {
		if a.keepsSession {
			a.expectRounds(mayRepeat...)
		} else {
			a.expectRounds()
		}
	}
}

// expectStored waits until a room has as many messages as want, and compares their texts.
func (s *story) expectStored(room string, want []string) {
	s.t.Helper()
	var got []string
	after := 0
	sim.Eventually(s.t, fmt.Sprintf("%s has %d messages", room, len(want)), func() bool {
		_, body := s.reader.Send(s.t, fmt.Sprintf("GET /rooms/%s/messages?type=text&limit=1000&after=%d", room, after), "")
		var page struct {
			Messages []message
			More     bool
		}
		if err := json.Unmarshal(body, &page); err != nil {
			s.t.Fatalf("%s: %v", body, err)
		}
		for _, m := range page.Messages {
			got, after = append(got, m.Data.Text), m.Seq
		}
		return !page.More && len(got) >= len(want)
	})
	for i, text := range got {
		if i >= len(want) || text != want[i] {
			s.t.Fatalf("message %d of %s is %q; it has %d messages, want %d", i, room, text, len(got), len(want))
		}
	}
}

func numbered(count int) (texts []string) {
	for i := range count {
		texts = append(texts, fmt.Sprint("m", i))
	}
	return texts
}
