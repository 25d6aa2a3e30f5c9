package calls

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// withDeal runs f with an admin and ann, who owns the private room deal with the member bob.
func withDeal(t *testing.T, o testcluster.Options, f func(t *testing.T, admin, ann caller)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		anybody := caller{t, testcluster.Start(t, o), ""}
		ann := anybody.as("ann")
		ann.expect("POST /rooms", `{"room":"deal","members":["bob"]}`)
		f(t, anybody.as("admin"), ann)
	})
}

func TestUserDestroysNothingAfterTheEditWindow(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(t *testing.T, admin, ann caller) {
		admin.expect("PATCH /namespace", `{"edit_window":5}`)
		file := chat.Upload(t, ann.node, ann.token, "deal", "the contract")
		ann.expect("POST /rooms/deal/messages", `{"data":"We accept.","collapse_key":"k","files":["`+file+`"]}`)
		sim.Sleep(t, 6*time.Second)
		ann.expect("DELETE /rooms/deal", "", code("forbidden"), "edit_window")
		ann.expect("DELETE /users/ann?mode=erase", "", code("forbidden"), "edit_window")
		ann.expect("POST /rooms/deal/messages", `{"data":"We decline.","collapse_key":"k"}`)
		sim.Sleep(t, 3*time.Minute)
		ann.expect("GET /rooms/deal/files/"+file, "", code("not_found"))
		ann.expect("GET /rooms/deal/files", "", "!"+file)
		admin.expect("GET /rooms/deal/files/"+file, "", "the contract")
		ann.expect("GET /rooms/deal/export", "", "!We accept.", "!"+file)
		ann.expect("DELETE /users/ann?mode=anonymise", "")
		admin.expect("GET /rooms/deal/export", "", "We accept.", `{"file":{"id":"`+file, `{"bytes":`)
		admin.expect("DELETE /rooms/deal", "")
	})
}

func TestConditionalEditIsRefused(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(_ *testing.T, _, ann caller) {
		ann.expect("POST /rooms/deal/messages", hello)
		edit := fmt.Sprintf(`{"type":"edit","target":%d,"if_ver":9,"data":"x"}`, chat.HeadSeq(ann.t, ann.node, "deal"))
		ann.expect("POST /rooms/deal/messages", edit, code("bad_payload"), "if_ver")
	})
}

func TestOnlyAdminsReadWhoSetAHoldAndWhy(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(_ *testing.T, admin, ann caller) {
		admin.expect("PUT /rooms/deal/hold", `{"reason":"Fraud"}`)
		admin.expect("DELETE /rooms/deal/hold?reason=Fraud", "")
		admin.expect("GET /rooms/deal/audit", "", "Fraud", `"by":"admin"`)
		ann.expect("GET /rooms/deal/audit", "", `"act":"hold"`, "!Fraud", "!admin")
		ann.expect("GET /rooms/deal/export", "", "!Fraud", "!admin")
	})
}

// deletionLog refuses each deletion, and records it.
type deletionLog struct {
	mu    sync.Mutex
	asked []madang.Deletion
}

func (l *deletionLog) CheckDeletion(_ context.Context, d madang.Deletion) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asked = append(l.asked, d)
	return madang.Refuse("It stays.")
}

func TestDeletionHookHearsOfEveryKindOnce(t *testing.T) {
	hook := &deletionLog{}
	withDeal(t, testcluster.Options{Hooks: []any{hook}}, func(t *testing.T, _, ann caller) {
		hook.asked = nil
		ann.expect("POST /rooms/hall/messages", hello)
		ann.expect("DELETE /rooms/hall/messages/1", "", "It stays.")
		ann.expect("POST /rooms/hall/ban", `{"user":"bob","delete_messages":60}`, "It stays.")
		ann.expect("POST /rooms/hall/clear-messages", `{}`, "It stays.")
		ann.expect("DELETE /rooms/hall", "", "It stays.")
		ann.expect("DELETE /users/ann?mode=erase", "", "It stays.")
		ann.expect("POST /rooms/hall/ban", `{"user":"bob"}`)
		ann.expect("DELETE /users/ann?mode=anonymise", "")
		want := []madang.Deletion{
			{Kind: "message", Room: "hall", Seq: 1},
			{Kind: "delete_messages", Room: "hall", Of: "bob"},
			{Kind: "clear", Room: "hall"},
			{Kind: "room", Room: "hall"},
			{Kind: "erase"},
		}
		for i := range want {
			want[i].Namespace, want[i].User = "chat", "ann"
		}
		if !slices.Equal(hook.asked, want) {
			t.Errorf("the hook was asked about\n%+v, want\n%+v", hook.asked, want)
		}
	})
}

// payloadsOf returns the payloads that arrive until the node is idle.
func payloadsOf(c *mqtttest.Client) (all string) {
	for sim.Settle(); c.Waiting() > 0; {
		all += string(c.Next().Payload) + "\n"
	}
	return all
}

func TestArchiveThatWasAwayGetsTheRecordOrAGap(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(t *testing.T, admin, ann caller) {
		post := func(room, body string) uint64 {
			ann.expect("POST /rooms/"+room+"/messages", body)
			return chat.HeadSeq(t, ann.node, room)
		}
		post("gone", hello)
		archive, member := admin.connectAs("-", "archive"), ann.as("bob").connectAs("-", "phone")
		archive.Subscribe("$all/chat/rooms/+/msg/#", "chat/me/sync")
		member.Subscribe(chat.MsgFilter("deal"))
		archive.Disconnect()
		member.Disconnect()

		post("deal", fmt.Sprintf(`{"type":"edit","target":%d,"data":"pay 20"}`, post("deal", `{"data":"pay 100"}`)))
		post("deal", `{"data":"first offer","collapse_key":"k"}`)
		post("deal", `{"data":"second offer","collapse_key":"k"}`)
		post("deal", `{"data":"held secret","ttl":5}`)
		post("hall", `{"data":"expired secret","ttl":5}`)
		admin.expect("PUT /rooms/deal/hold", "")
		for _, room := range []string{"gone", "brief"} {
			post(room, hello)
			ann.expect("DELETE /rooms/"+room, "")
		}
		sim.Sleep(t, 20*time.Second)

		gap := `"skipped":{"expired":0,"collapsed":0},"gap":true`
		archive = admin.connectAs("-", "archive")
		expectTexts(t, "the archive", payloadsOf(archive), "pay 100", "first offer", "held secret", "!expired secret",
			`{"room":"gone","from":1,"to":2,`+gap, `{"room":"brief","from":1,"to":1,`+gap)
		expectTexts(t, "the member", payloadsOf(ann.as("bob").connectAs("-", "phone")), "pay 20", "second offer",
			"!pay 100", "!first offer", "!secret")
	})
}

func TestArchiveThatIsBehindHearsOfADeletedRoom(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(t *testing.T, admin, ann caller) {
		o := mqtttest.Options{Flavour: v5, User: "admin", ClientID: "archive", Keep: true, Manual: true, ReceiveMaximum: 1}
		archive := mqtttest.Dial(t, admin.node.At(), o)
		archive.Subscribe("$all/chat/rooms/+/msg/#", "chat/me/sync")
		for range 3 {
			ann.expect("POST /rooms/hall/messages", hello)
		}
		ann.expect("DELETE /rooms/hall", "")
		expectTexts(t, "the archive", payloadsOf(archive), `{"room":"hall","from":2,"to":3,`)
		sim.Sleep(t, 20*time.Second)
		archive.Cut() // It has acknowledged nothing, so it may have missed the gap too.
		archive = mqtttest.Dial(t, admin.node.At(), o)
		expectTexts(t, "its next connection", payloadsOf(archive), `{"room":"hall","from":1,"to":3,`)
	})
}

// Only the first 32 cursors that are behind get a turn.
func TestArchiveThatLeavesBeforeTheTurnOfADeletedRoomGetsItsGap(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(t *testing.T, admin, ann caller) {
		o := mqtttest.Options{Flavour: v5, User: "admin", ClientID: "archive", Keep: true, Manual: true, ReceiveMaximum: 1}
		archive := mqtttest.Dial(t, admin.node.At(), o)
		archive.Subscribe("$all/chat/rooms/+/msg/#", "chat/me/sync")
		archive.Disconnect()
		for i := range 40 {
			admin.expect(fmt.Sprintf("POST /rooms/r%d/messages", i), hello)
		}
		ann.expect("POST /rooms/zoo/messages", hello)
		ann.expect("DELETE /rooms/zoo", "")
		archive = mqtttest.Dial(t, admin.node.At(), o)
		sim.Sleep(t, 20*time.Second)
		archive.Cut()
		expectTexts(t, "the archive", payloadsOf(admin.connectAs("-", "archive")), `{"room":"zoo","from":1,"to":1,`)

		late := admin.connectAs("-", "late")
		late.Subscribe("chat/me/sync", "$all/chat/rooms/zoo/msg/#")
		expectTexts(t, "a later subscription", payloadsOf(late), `!"gap":true`)
	})
}

func TestDeliveryFollowsMarksAndAdmitsDoubt(t *testing.T) {
	withDeal(t, testcluster.Options{}, func(t *testing.T, admin, ann caller) {
		bob := ann.as("bob")
		expectState := func(seq uint64, state string) {
			t.Helper()
			admin.expect(fmt.Sprintf("GET /rooms/deal/messages/%d/delivery?user=bob", seq), "", `{"state":"`+state+`"`)
		}
		ann.expect("POST /rooms/deal/messages", hello)
		seq := chat.HeadSeq(t, ann.node, "deal")
		expectState(seq, "no_session")
		bob.expect("POST /rooms/deal/read", fmt.Sprintf(`{"delivered":%d}`, seq))
		expectState(seq, "acknowledged")
		bob.expect("POST /rooms/deal/read", fmt.Sprintf(`{"seq":%d}`, seq))
		expectState(seq, "read")

		phone := bob.connectAs("-", "phone")
		phone.Subscribe(chat.MsgFilter("deal"))
		phone.Disconnect()
		ann.expect("POST /rooms/deal/messages", `{"data":"code","ttl":5}`)
		ann.expect("POST /rooms/deal/messages", hello)
		expectState(seq+1, "waiting")
		sim.Sleep(t, 6*time.Second)
		expectState(seq+1, "not_kept")
		payloadsOf(bob.connectAs("-", "phone"))
		expectState(seq+1, "unknown")
		expectState(seq+2, "acknowledged")
	})
}

func TestOperatorResolvesASuspendedTenant(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		s.expect(putBirch, `{}`)
		s.birchKey.expect("PUT /rooms/visit", `{"members":[{"user":"ann"},{"user":"admin"}]}`)
		s.byIssuer("birch/ann").expect("POST /rooms/visit/messages", hello)
		link := s.birchKey.link("bob", `{}`)
		s.expect(putBirch, `{"suspended":true}`)
		ask := func(c caller, line, body string, texts ...string) {
			t.Helper()
			expectTexts(t, line, c.ask(line, body, inBirch), texts...)
		}
		ask(s.operator, "PUT /rooms/visit/hold", "", `"hold":true`)
		ask(s.operator, "GET /holds", "", `["visit"]`)
		ask(s.operator, "DELETE /rooms/visit/hold", "", `"hold":false`)
		ask(s.caller, "PUT /rooms/visit/hold", "", code("forbidden"), "scope admin")
		for _, c := range []caller{s.operator, s.caller} {
			ask(c, "GET /rooms/visit/export", "", `"user":"ann"`, `{"end":`)
			ask(c, "GET /users/ann/export", "", `{"end":`)
			ask(c, "POST /auth/logout", `{"user":"ann","all":true}`, `"all":true`)
		}
		ask(s.caller, "GET /rooms/visit/messages", "", code("suspended"))
		ask(s.operator, "GET /rooms/visit/messages", "", code("suspended"))
		ask(s.as("ann"), "GET /rooms/visit/export", "", code("forbidden"))
		for _, own := range []caller{s.birchKey, s.byIssuer("birch/boss", "admin")} {
			ask(own, "PUT /rooms/visit/hold", "", code("suspended"))
		}
		expectTexts(t, "as a user", s.ask("GET /users/ann/export", "", inBirch, "Madang-As: ann"), code("suspended"))
		asAnn := s.operator.ask("GET /users/ann/export", "", inBirch, "Madang-As: ann")
		expectTexts(t, "the admin as a user", asAnn, "send_as")
		ask(s.caller, "DELETE /users/ann?mode=erase", "", `"mode":"erase"`)
		ask(s.operator, "DELETE /users/admin?mode=erase", "", `"mode":"erase"`)
		s.operator.expect("GET /whoami", "", `"admin":true`)

		s.with("").useLink(link, "a long password", code("suspended"))
		s.with("").expect("GET /avatars/birch/visit/aaaaaaaaaaaaaaaaaaaaaaaaaa", "", code("suspended"))
	})
}

func TestShorterKeepWaitsUntilItIsConfirmed(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := options()
		o.File = writeDeskFile(t, "support: [{namespace: shop, keep: 180d}]")
		s := openShop(t, testcluster.Start(t, o))
		c := s.waitingTalk()
		sim.Sleep(t, 5*time.Second)
		s.check(os.WriteFile(o.File, []byte("support: [{namespace: shop, keep: 3s}]"), 0o600))
		s.node.Restart()
		sim.Sleep(t, 70*time.Second)
		if alert := s.node.Metric(`madang_alert{name="retention_waiting"}`); !c.exists() || alert != 1 {
			t.Fatalf("the conversation exists: %t; the alert is %v", c.exists(), alert)
		}
		anybody := caller{t, s.node, ""}
		id := s.node.Store().Retentions().Waiting("/desk/shop").ID
		confirm := fmt.Sprintf(`{"id":%d}`, id)
		anybody.as("other/admin").expect("GET /namespace/retention", "", `"waiting":[]`)
		anybody.as("shop/admin").expect("POST /namespace/retention/confirm", confirm, code("forbidden"))
		admin := anybody.as("admin")
		admin.expect("GET /namespace/retention", "", `"setting":"the keep of desk shop"`, `"age":"3s"`, `!"entries":0`)
		admin.expect("POST /namespace/retention/confirm", confirm, `"waiting":[]`)
		sim.Sleep(t, time.Minute)
		c.awaitErased()
	})
}
