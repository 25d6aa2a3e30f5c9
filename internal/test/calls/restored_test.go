package calls

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
	"github.com/madang-chat/madang/node/config"
)

// startRestored starts a node from a backup in which ann has written to the room old.
func startRestored(t *testing.T) *testcluster.Node {
	t.Helper()
	n := testcluster.Start(t, testcluster.Options{Dir: t.TempDir()})
	mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"}).Say("old", "before")
	var backup bytes.Buffer
	if err := n.Backup(&backup); err != nil {
		t.Fatal(err)
	}
	n.Stop()
	var c config.Config
	c.Node.Name, c.Node.DataDir = "restored", t.TempDir()
	_, err := app.Restore(&c, &backup, "", slog.New(slog.DiscardHandler), func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	return testcluster.Start(t, testcluster.Options{Dir: c.Node.DataDir, Set: []string{"node.name=" + c.Node.Name}})
}

func TestRestoredEventHasASender(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := startRestored(t)
		admin := chat.Login(t, n, "admin")
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"})
		reader.Subscribe("$last/1/" + chat.MsgFilter("old"))
		export := chat.MustRequest(t, n, admin, "GET /rooms/old/export", "")
		const sender = `,"from":{"user":"svc~madang"}`
		chat.MustRequest(t, n, admin, "POST /rooms/copy/import", strings.ReplaceAll(export, sender, ""))
		for way, got := range map[string]string{
			"replay":   string(reader.Next().Payload),
			"timeline": chat.MustRequest(t, n, admin, "GET /rooms/old/messages?view=timeline", ""),
			"sync":     chat.MustRequest(t, n, admin, "POST /sync", `{"rooms":{"old":1}}`),
			"export":   export,
			"import":   chat.MustRequest(t, n, admin, "GET /rooms/copy/messages?view=log", ""),
		} {
			if !strings.Contains(got, sender+`,"data":{"event":"restored"`) {
				t.Errorf("the %s has no event restored with a sender: %s", way, got)
			}
		}
	})
}

// hasGapBeforeEntry reads up to the first entry, and reports whether me/sync has declared a gap before it.
func hasGapBeforeEntry(t *testing.T, reader *mqtttest.Client) (hasGap bool) {
	t.Helper()
	for pk := reader.Next(); pk.TopicName == "chat/me/sync"; pk = reader.Next() {
		var sync struct{ Gap bool }
		if err := json.Unmarshal(pk.Payload, &sync); err != nil {
			t.Fatal(err)
		}
		hasGap = hasGap || sync.Gap
	}
	return hasGap
}

// A room that begins after a restore has high numbers. Only a reader with a number of the lost time has missed entries.
func TestNewRoomHasNoGapAfterRestore(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := startRestored(t)
		subscribe := func(filter string) *mqtttest.Client {
			reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"})
			reader.Subscribe("chat/me/sync", filter)
			return reader
		}
		fresh, readers := chat.MsgFilter("fresh"), map[string]*mqtttest.Client{}
		for _, filter := range []string{
			chat.MsgFilter("+"), chat.MsgFilter("dm~ann~bob"), fresh, "chat/users/bob/inbox", "chat/broadcast/#",
		} {
			readers[filter] = subscribe(filter)
		}
		stored := mqtttest.Options{User: "bob", ClientID: "phone", Keep: true}
		phone := mqtttest.Dial(t, n.At(), stored)
		phone.Subscribe("chat/me/sync", chat.MsgFilter("+"), fresh)
		phone.Disconnect()

		ann, admin := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"}), chat.Login(t, n, "admin")
		ann.Say("dm~ann~bob", "hello")
		ann.Say("fresh", "hello")
		chat.MustRequest(t, n, admin, "POST /broadcast", `{"data":{"text":"hello"}}`)
		chat.MustRequest(t, n, admin, "POST /rooms", `{"room":"team","kind":"private","members":["bob"]}`)
		readers["a stored session"] = mqtttest.Dial(t, n.At(), stored)
		for _, filter := range []string{"$last/50/" + fresh, "$since/0/" + fresh, "$last/50/" + chat.MsgFilter("+")} {
			readers[filter] = subscribe(filter)
		}
		for name, reader := range readers {
			if hasGapBeforeEntry(t, reader) {
				t.Errorf("%s reports a gap", name)
			}
		}
		if !hasGapBeforeEntry(t, subscribe("$since/3/"+fresh)) {
			t.Error("a reader with a lost number gets no gap")
		}
		for seq, wantsGap := range map[string]bool{"0": false, "3": true} {
			synced := chat.MustRequest(t, n, admin, "POST /sync", `{"rooms":{"fresh":`+seq+`}}`)
			if strings.Contains(synced, `"gap":true`) != wantsGap {
				t.Errorf("sync after %s: %s", seq, synced)
			}
			polled := chat.MustRequest(t, n, admin, "GET /rooms/fresh/events?wait=1&after="+seq, "")
			if strings.Contains(polled, `"gap"`) != wantsGap {
				t.Errorf("poll after %s: %s", seq, polled)
			}
		}
	})
}
