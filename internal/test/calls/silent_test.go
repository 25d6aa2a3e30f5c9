package calls

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	post       = "POST /rooms/dm~ann~bob/messages"
	getHistory = "GET /rooms/dm~ann~bob/messages"
	handshake  = `{"data":"handshake","silent":true}`
)

func TestSilentMessageChangesNoList(t *testing.T) {
	onNode(t, testcluster.Options{}, func(t *testing.T, n node) {
		n.expect("ann", post, `{"data":"hello"}`, ok)
		n.expect("bob", "PATCH /me/rooms/dm~ann~bob", `{"hidden":true}`, ok)
		sim.Sleep(t, time.Second)
		n.expect("bob", "POST /rooms/newer/messages", `{"data":"later"}`, ok)
		sim.Sleep(t, time.Second)
		bob := n.subscribe("bob", "chat/rooms/dm~ann~bob/msg/#")
		n.expect("ann", post, handshake, ok)
		n.expect("bob", post, `{"data":"short handshake","silent":true,"ttl":5}`, ok)
		n.expectNext(bob, `"silent":true`)
		n.expectNext(n.subscribe("bob", "chat/rooms/dm~ann~bob/head"), `"text":"hello","silent":2`)
		n.expect("bob", "GET /rooms?sort=newest", "", `[{"room":"newer"`, `"unread":1`, `"hidden":true`, "hello", "!handshake")
		n.expect("ann", "GET /rooms", "", `"unread":0`)
		sim.Sleep(t, time.Minute)
		n.expect("ann", post, `{"data":"again"}`, ok)
		n.expect("bob", "GET /rooms", "", `"unread":2`, "!hidden")
		n.expect("bob", getHistory, "", "handshake", "!short")
		n.expect("admin", "DELETE /users/ann?mode=erase", "", ok)
		sim.Sleep(t, time.Minute)
		n.expect("bob", getHistory, "", ok, "!handshake")
	})
}

func TestSilentMessageSurvivesAnImport(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		n.expect("bob", "POST /rooms", `{"room":"r","kind":"public"}`, ok)
		n.expect("ann", "POST /rooms/r/messages", handshake, ok)
		n.expect("admin", "POST /rooms/copy/import", n.expect("admin", "GET /rooms/r/export", ""), `"done":true`)
		n.expect("bob", "GET /rooms/copy/messages", "", `"silent":true`)
		n.expect("bob", "GET /rooms", "", "copy", `!"unread":1`, "!handshake")
	})
}

func TestSilentInEnvelopes(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		ann := n.subscribe("ann", "chat/rooms/r/msg/#")
		for sent, want := range map[string]string{
			`{"cid":"a","data":{},"silent":true}`:  `},"silent":true,"cid":"a","data":{}`,
			`{"cid":"b","data":{},"silent":false}`: `},"cid":"b","data":{}`,
		} {
			ann.Publish(mqtttest.Message("chat/rooms/r/send", sent, 1))
			n.expectNext(ann, want)
		}
		n.expect("ann", "POST /rooms/r/messages", `{"cid":"a","data":{}}`, "cid_conflict")
		for _, rest := range []string{`1`, `true,"mentions":["bob"]`, `true,"thread":1`, `true,"collapse_key":"k"`, `true,"reply_to":1`, `true,"type":"edit","target":1`} {
			n.expect("ann", "POST /rooms/r/messages", `{"data":{},"silent":`+rest+`}`, "bad_payload", "silent")
		}
		n.expect("admin", "POST /broadcast", handshake, "bad_payload")
	})
}
