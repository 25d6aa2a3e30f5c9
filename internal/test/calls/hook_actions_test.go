package calls

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// archivist lets only admins delete, panics at the deletion of message 2, and refuses one emoji.
type archivist struct{}

func (archivist) CheckDeletion(_ context.Context, d madang.Deletion) error {
	if d.Seq == 2 {
		panic("fault")
	}
	if d.Admin {
		return nil
	}
	return madang.Refuse(fmt.Sprintf("%s keeps %s/%s/%d.", d.User, d.Namespace, d.Room, d.Seq))
}

func (archivist) CheckReaction(_ context.Context, r madang.Reaction) error {
	if r.Emoji == "💩" || r.Off {
		return madang.Refuse(fmt.Sprintf("%s keeps %d clean.", r.User, r.Seq))
	}
	return nil
}

func TestHooksCheckDeletionsAndReactions(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var types []string
		record := messageFunc(func(m *madang.Message) error {
			mu.Lock()
			defer mu.Unlock()
			types = append(types, m.Type)
			return nil
		})
		n := testcluster.Start(t, testcluster.Options{Hooks: []any{archivist{}, record}})
		ann, token := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "ann"}), chat.Login(t, n, "ann")
		ann.Say("r", "one")
		ann.Say("r", "two")
		for _, tc := range []struct{ typ, keys, reason string }{
			{"delete", `"target":1,"data":{}`, "ann keeps chat/r/1."},
			{"delete", `"target":2,"data":{}`, "does not answer"},
			{"reaction", `"target":1,"data":{"emoji":"💩"}`, "ann keeps 1 clean."},
			{"reaction", `"target":1,"data":{"emoji":"👍","on":false}`, "ann keeps 1 clean."},
		} {
			r := chat.Request(t, n, token, "POST /rooms/r/messages", `{"type":"`+tc.typ+`",`+tc.keys+`}`)
			expectText(t, r.String(), tc.reason)
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "ann"})
			ack, _ := c.TryPublish(mqtttest.Message("chat/rooms/r/send/"+tc.typ, "{"+tc.keys+"}", 1))
			expectText(t, ack.Properties.ReasonString, tc.reason)
		}
		expectText(t, chat.Request(t, n, token, "DELETE /rooms/r/messages/1", "").String(), "ann keeps chat/r/1.")
		chat.MustRequest(t, n, chat.Login(t, n, "bob"), "POST /rooms/r/messages", `{"data":"three"}`)
		chat.MustRequest(t, n, chat.Login(t, n, "cat"), "POST /rooms/r/messages/3/report", `{"reason":"spam"}`)
		resolved := chat.Request(t, n, token, "POST /reports/r/3/resolve", `{"action":"delete"}`)
		expectText(t, resolved.String(), "ann keeps chat/r/3.")
		if head := chat.HeadSeq(t, n, "r"); head != 3 {
			t.Errorf("the room has %d entries after the refusals", head)
		}

		ann.Publish(mqtttest.Message("chat/rooms/r/send/reaction", `{"target":1,"data":{"emoji":"👍"}}`, 1))
		if r := chat.Request(t, n, chat.Login(t, n, "admin"), "DELETE /rooms/r/messages/1", ""); r.Status != http.StatusOK {
			t.Errorf("an admin deletes: %s", r)
		}
		mu.Lock()
		defer mu.Unlock()
		if !slices.Equal(types, []string{"text", "text", "text"}) {
			t.Errorf("the message hook got %q", types)
		}
	})
}

// doorbell records the events about users. It hangs at those of "slow", and panics at those of "odd".
type doorbell struct {
	mu   sync.Mutex
	rung []string
}

func (d *doorbell) HandleUserEvent(ctx context.Context, e madang.Event) error {
	var about struct{ User string }
	if err := json.Unmarshal(e.Data, &about); err != nil || about.User == "" {
		return err
	}
	switch about.User {
	case "slow":
		<-ctx.Done()
	case "odd":
		panic("fault")
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.rung = append(d.rung, e.Type+" "+about.User)
	return nil
}

func (d *doorbell) of(user string) (types []string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, ring := range d.rung {
		if typ, ok := strings.CutSuffix(ring, " "+user); ok {
			types = append(types, typ)
		}
	}
	return types
}

func TestUserEventsReachOnlyTheHookThatAsks(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		bell, rooms := &doorbell{}, &recorder{}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Hooks: []any{bell, rooms}})
		c.Meet()
		there := c.Followers()[0]
		for _, user := range []string{"slow", "odd"} {
			mqtttest.Dial(t, there.At(), mqtttest.Options{User: user})
		}
		sim.Sleep(t, time.Second)
		bob := mqtttest.Dial(t, there.At(), mqtttest.Options{User: "bob"})
		sim.Sleep(t, time.Second)
		bob.Disconnect()
		sim.Sleep(t, time.Second)
		mqtttest.Dial(t, there.At(), mqtttest.Options{User: "ann"}).Publish(mqtttest.Message("chat/users/bob/send", "hi", 1))
		sim.Sleep(t, 7*time.Second) // The hook still hangs at the first user.
		if got := bell.of("bob"); !slices.Equal(got, []string{"user.online", "user.offline", "message.offline"}) {
			t.Errorf("the hook got %q", got)
		}
		rooms.mu.Lock()
		defer rooms.mu.Unlock()
		if slices.ContainsFunc(rooms.types, func(typ string) bool { return strings.HasSuffix(typ, "line") }) {
			t.Errorf("the event hook got %q", rooms.types)
		}
	})
}
