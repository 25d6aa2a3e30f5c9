package calls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

type messageFunc func(*madang.Message) error

func (f messageFunc) CheckMessage(_ context.Context, m *madang.Message) error { return f(m) }

// filter refuses "bad" and rewrites "rude".
var filter messageFunc = func(m *madang.Message) error {
	if strings.Contains(m.Text(), "bad") {
		return fmt.Errorf("filter: %w", madang.Refuse("No bad words"))
	}
	m.SetText(strings.ReplaceAll(m.Text(), "rude", "nice"))
	return nil
}

func expectText(t *testing.T, got, part string) {
	t.Helper()
	if !strings.Contains(got, part) {
		t.Errorf("%q lacks %q", got, part)
	}
}

// textOf returns the text in the JSON of an entry.
func textOf(entry []byte) string {
	var e struct{ Data struct{ Text string } }
	if err := json.Unmarshal(entry, &e); err != nil {
		return err.Error()
	}
	return e.Data.Text
}

// expectLog waits until a room has as many entries as want, and compares their texts.
func expectLog(t *testing.T, n *testcluster.Node, room string, want ...string) {
	t.Helper()
	var got []string
	sim.Eventually(t, "the room has its entries", func() bool {
		all, err := n.Store().EntriesAsSent(storage.RoomKey{NS: "chat", Room: room}, 1, 1000, 1000, 1<<20)
		got = nil
		for _, e := range all {
			got = append(got, textOf(e.JSON))
		}
		return err == nil && len(got) >= len(want)
	})
	if !slices.Equal(got, want) {
		t.Errorf("%s has %q, want %q", room, got, want)
	}
}

func send(t *testing.T, c *mqtttest.Client, text string) (id uint16) {
	t.Helper()
	id, err := c.Send(mqtttest.Message("chat/rooms/r/send", text, 1))
	if err != nil {
		t.Fatal(err)
	}
	return id
}

func TestFilterSeesEveryWayIn(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{filter}})
		ann := webtest.Login(t, n.At().Web, "ann", "x")
		ann.Must(t, "POST /rooms", map[string]any{"room": "r", "kind": "public"})
		admin := webtest.Login(t, n.At().Web, "admin", "x")
		admin.Must(t, "PATCH /rooms/r", map[string]any{"before_send": "off"}) // only for the hook of the configuration
		for _, way := range [][2]string{
			{"POST /rooms/r/messages", `{"data":{"text":"%s post"}}`},
			{"POST /rooms/r/messages?type=edit", `{"target":1,"data":{"text":"%s edit"}}`},
			{"POST /publish/bulk", `[{"topic":"chat/rooms/r/send","payload":"%s bulk"}]`},
			{"POST /publish", `{"topic":"chat/users/bob/send","payload":"%s direct"}`},
		} {
			_, refusal := ann.Send(t, way[0], fmt.Sprintf(way[1], "bad"))
			expectText(t, string(refusal), "No bad words")
			ann.Send(t, way[0], fmt.Sprintf(way[1], "rude"))
		}
		will := mqtttest.Message("chat/rooms/r/send", "bad will", 1)
		o := mqtttest.Options{Flavour: v5, User: "ann", Will: &will}
		c := mqtttest.Dial(t, n.At(), o)
		expectText(t, c.Connack.Properties.ReasonString, "No bad words")
		refusal, _ := c.Outcome(send(t, c, "bad mqtt"), 1)
		expectText(t, refusal.Properties.ReasonString, "No bad words")
		c.Say("r", "rude mqtt")
		c.Cut()
		will.Payload = []byte("rude will")
		mqtttest.Dial(t, n.At(), o).Cut()
		expectLog(t, n, "r", "nice post", "nice edit", "nice bulk", "nice mqtt", "nice will")
		expectLog(t, n, "dm~ann~bob", "nice direct")
		if status, answer := ann.Ask(t, "POST /rooms/r/announce", map[string]any{"text": "bad"}); status != http.StatusForbidden {
			t.Errorf("an announcement: %d %v", status, answer)
		}
	})
}

func TestSecondHookGetsOnlyTheNewData(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		seen := make(chan madang.Message, 1)
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{
			messageFunc(func(m *madang.Message) error {
				m.Room, m.Fields[2] = "other", 'x'
				copy(m.Data, `{"text":"ho"}`)
				return nil
			}),
			messageFunc(func(m *madang.Message) error { seen <- *m; return nil }),
		}})
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone"}).Say("r", `{"cid":"c","meta":{"k":1},"data":{"text":"hi"}}`)
		want := madang.Message{
			Namespace: "chat", Room: "r", User: "ann", Device: "phone", Type: "text",
			Fields: []byte(`{"cid":"c","meta":{"k":1}}`), Data: []byte(`{"text":"ho"}`), Meta: []byte(`{"k":1}`),
		}
		if diff := cmp.Diff(want, <-seen); diff != "" {
			t.Error(diff)
		}
		expectLog(t, n, "r", "ho")
	})
}

func TestSlowMessageHookKeepsOrder(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{messageFunc(func(m *madang.Message) error {
			d, err := time.ParseDuration(m.Text())
			sim.Stall(d)
			return err
		})}})
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
		texts, began := []string{"3s", "0s", "2s", "1s"}, time.Now()
		for _, text := range texts {
			send(t, c, text)
		}
		expectLog(t, n, "r", texts...)
		sim.ExpectTime(t, "all are stored", began, 3*time.Second, 3*time.Second+sim.SettleTime)
	})
}

func TestFailingMessageHookDelaysNobodyElse(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{messageFunc(func(m *madang.Message) error {
			switch m.Text() {
			case "panic":
				panic("fault")
			case "error":
				return errors.New("no database")
			case "invalid":
				m.Data = []byte("{")
			case "large":
				m.SetText(strings.Repeat("x", 1<<20))
			case "hang":
				sim.Stall(time.Minute)
				m.SetText("late")
			}
			return nil
		})}})
		web := webtest.Login(t, n.At().Web, "ann", "x")
		for _, text := range slices.Repeat([]string{"panic", "error", "invalid", "large"}, 2) {
			if status, answer := web.Send(t, "POST /rooms/r/messages", `{"data":{"text":"`+text+`"}}`); status != http.StatusServiceUnavailable {
				t.Errorf("%s: %d %s", text, status, answer)
			}
		}
		ann, began := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "ann"}), time.Now()
		var last uint16
		for range 200 {
			last = send(t, ann, "hang")
		}
		sim.Settle()
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"}).Say("r", "other")
		sim.ExpectTime(t, "another client's message is stored", began, sim.SettleTime, 2*sim.SettleTime)
		refusal, _ := ann.Outcome(last, 1)
		sim.ExpectTime(t, "the refusal", began, deadline, deadline+sim.SettleTime)
		expectText(t, refusal.Properties.ReasonString, "does not answer; try again")
		sim.Sleep(t, time.Minute)
		ann.Say("r", "after")
		expectLog(t, n, "r", "other", "after")
	})
}
