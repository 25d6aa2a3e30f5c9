package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestFilterCoversPublishesAndWills(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		admin := chat.Login(t, n, "admin")
		chat.MustRequest(t, n, admin, "POST /rooms", `{"room":"r","kind":"public"}`)
		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"forbidden_words":["darn",""],"allowed_words":["darn it all"]}`)
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone"})
		ann.Subscribe(chat.MsgFilter("r"))
		ann.Subscribe("chat/me/error")
		expect := func(want string) {
			t.Helper()
			if got := string(ann.Next().Payload); !strings.Contains(got, want) {
				t.Errorf("%s, want %s", got, want)
			}
		}
		ann.Publish(mqtttest.Message(chat.SendTopic("r"), "darn", 0))
		expect(`"code":"filtered"`)
		ann.Publish(mqtttest.Message(chat.SendTopic("r"), "darn it all", 0))
		expect(`"text":"darn it all"`)

		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"on_forbidden":"mask"}`)
		will := mqtttest.Message(chat.SendTopic("r"), "darn, gone", 1)
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob", ClientID: "phone", Will: &will}).Cut()
		expect(`"text":"****, gone"`)
	})
}

func TestFilterCoversFileNames(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		admin := chat.Login(t, n, "admin")
		chat.MustRequest(t, n, admin, "POST /rooms", `{"room":"r","kind":"public"}`)
		expect := func(name, want string) {
			t.Helper()
			if r := chat.Request(t, n, admin, "POST /rooms/r/files?name="+name, "bytes"); !strings.Contains(r.Body, want) {
				t.Errorf("%s: %v, want %s", name, r, want)
			}
		}
		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"forbidden_words":["darn"],"forbidden_links":["*"]}`)
		expect("main.py", `"name":"main.py"`)
		expect("darn.txt", `"code":"filtered"`)
		chat.MustRequest(t, n, admin, "PATCH /namespace", `{"on_forbidden":"mask"}`)
		expect("my-darn.txt", `"name":"my-****.txt"`)
	})
}
