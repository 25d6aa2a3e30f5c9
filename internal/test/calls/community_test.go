package calls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

const toAll = `{"data":{"text":"@all"},"mentions":["all~"]}`

func withUsers(names ...string) string { return string(encode(object{"users": names})) }

// buildGuild creates a quiet room with the children news and raids. mod is its moderator.
func (c caller) buildGuild(members ...string) {
	c.expect("PUT /rooms/guild", `{"quiet":true,"members":[{"user":"mod","role":"operator"}]}`)
	c.expect("POST /rooms/guild/invite", withUsers(members...))
	for _, child := range []string{"news", "raids"} {
		c.expect("PUT /rooms/"+child, `{"parent":"guild"}`, `"parent":"guild"`, `"quiet":true`, "!filling")
	}
}

func (c caller) listen(user string, filters ...string) *mqtttest.Client {
	client := mqtttest.Dial(c.t, c.node.At(), mqtttest.Options{User: user, ClientID: "phone", Keep: true})
	client.Subscribe(filters...)
	return client
}

func TestManyMembersInOneCall(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("PUT /rooms/guild", `{"members":[{"user":"mod","role":"operator"}]}`)
		admin.expect("POST /rooms/guild/ban", `{"user":"troll"}`)
		admin.expect("PATCH /users/gone", `{"disabled":true}`)
		var long []string
		for i := range 997 {
			long = append(long, fmt.Sprintf("%060d", i))
		}
		all := withUsers(append(long, "troll", "gone", "no one")...)
		refusals := []string{`"user":"troll","code":"conflict"`, "lift the ban", `"user":"gone"`, `"user":"no one"`}
		admin.expect("POST /rooms/guild/invite", all, append(refusals, `"changed":true`)...)
		admin.expect("POST /rooms/guild/invite", all, append(refusals, `"changed":false`)...)
		admin.as(long[996]).expect("GET /rooms", "", `"members":998`)
		admin.expect("POST /rooms/guild/kick", withUsers(long...), `"changed":true`, "!refused")
		admin.expect("GET /rooms/guild", "", `"members":1,`)

		admin.expect("POST /rooms/guild/invite", withUsers(users(0, 1001)...), code("bad_payload"), "at most 1000")
		admin.expect("POST /rooms/guild/invite", `{"user":"a","users":["b"]}`, code("bad_payload"))
		admin.expect("POST /rooms/guild/invite", `{"users":[]}`, `"changed":false`)
		admin.expect("POST /rooms/nowhere/invite", withUsers("a"), code("not_found"))
		admin.as("mod").expect("POST /rooms/guild/kick", withUsers("a"), code("forbidden"))
	})
}

func TestQuietRoomTellsOnlyTheAuditLogAndWebhooks(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		to := newReceiver(t)
		n := testcluster.Start(t, testcluster.Options{File: configure(t, "", to.URL, "")})
		fed(t, n)
		admin := caller{t: t, node: n}.as("admin")
		admin.buildGuild("ann", "cat")
		admin.expect("POST /rooms/news/messages", `{"data":{"text":"before"}}`)
		ann := admin.listen("ann", "chat/me/rooms", "chat/users/ann/inbox", "chat/rooms/+/msg/#")
		bob := admin.listen("bob", "chat/users/bob/inbox", "chat/rooms/+/msg/#")
		revision := n.Store().Revision()

		admin.expect("POST /rooms/guild/invite", `{"user":"bob","reason":"paid"}`, `"changed":true`)
		admin.expect("POST /rooms/guild/role", `{"user":"bob","role":"operator"}`, `"changed":true`)
		admin.expect("POST /rooms/guild/kick", `{"user":"cat"}`, `"changed":true`)
		sim.Sleep(t, 2*time.Second)
		chat.ExpectNothing(t, ann)
		chat.ExpectNothing(t, bob)
		for _, name := range []string{"guild", "news"} {
			room, _ := n.Store().Room(chat.RoomKey(name))
			mark, _ := n.Store().Mark(room.Key, "ann")
			if isChanged, _ := n.Store().HasRowChanged(room, "ann", &mark, revision); isChanged {
				t.Errorf("a sync would send another member the row of %s", name)
			}
		}
		admin.expect("POST /rooms/news/messages", `{"data":{"text":"after"}}`)
		expectTexts(t, "the new member's first message", string(bob.Next().Payload), "after")
		admin.expect("GET /rooms/guild/audit?limit=3", "", `"act":"kick"`, `"act":"role"`, `"reason":"paid"`)
		admin.expect("GET /rooms/news/audit", "", "!bob")
		var events []string
		for _, e := range to.all() {
			if e.Data.Data.User == "bob" {
				events = append(events, e.Type+" in "+e.Data.Room)
			}
		}
		if got := strings.Join(events, ", "); got != "member.invited in guild, member.role in guild" {
			t.Errorf("the webhook gets %s", got)
		}
	})
}

func TestMessageOutlastsAnyNumberOfJoins(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("PUT /rooms/news", `{"members":[{"user":"ann"}]}`)
		admin.expect("POST /rooms/news/messages", `{"data":{"text":"The raid is on Friday"}}`)
		for range 6 {
			admin.expect("POST /rooms/news/invite", withUsers(users(0, 1000)...))
			admin.expect("POST /rooms/news/kick", withUsers(users(0, 1000)...))
		}
		admin.as("ann").expect("GET /rooms", "", `"head":12001`, "Friday")
		admin.as("ann").expect("GET /rooms/news/messages", "", "Friday", `"more":false`)
	})
}

func TestMentionOfTheWholeRoom(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.buildGuild("ann", "bob", "deaf", "blocker")
		mod, ann, bob := admin.as("mod"), admin.as("ann"), admin.as("bob")
		admin.as("deaf").expect("PUT /rooms/news/push", `{"notify":"none"}`)
		admin.as("blocker").expect("PUT /me/blocks/ann", "")
		bob.expect("PUT /rooms/news/push", `{"notify":"mentions"}`)
		rows := admin.listen("bob", "chat/me/rooms")
		ann.expect("POST /rooms/news/messages", `{"data":{"text":"@all @bob"},"mentions":["all~","bob"]}`, `"seq":1`)
		bob.expect("GET /rooms", "", `"mentions":1`, `"badge":1`)
		expectTexts(t, "the row", string(rows.Next().Payload), `"mentions":1`)
		mod.expect("GET /rooms/news/messages?mention=mod", "", "@all")
		for _, user := range []string{"ann", "deaf", "blocker"} {
			admin.as(user).expect("GET /rooms", "", `!"mentions"`)
		}

		edit := func(mentions string) string { return `{"type":"edit","target":1,"data":{"text":"x"}` + mentions + `}` }
		for _, kept := range []string{"", `,"mentions":["all~"]`} {
			ann.expect("POST /rooms/news/messages", edit(kept))
			mod.expect("GET /rooms", "", `"mentions":1`)
		}
		ann.expect("POST /rooms/news/messages", edit(`,"mentions":["bob"]`))
		mod.expect("GET /rooms", "", `!"mentions"`)
		ann.expect("POST /rooms/news/messages", edit(`,"mentions":["all~"]`), code("forbidden"), "An edit cannot")
		ann.expect("POST /rooms/news/messages", `{"thread":1,"data":"x","mentions":["all~"]}`, code("bad_payload"), "thread")
		ann.expect("POST /rooms/news/messages", `{"data":"x","ttl":5,"mentions":["all~"]}`)
		mod.expect("GET /rooms", "", `"mentions":1`)
		sim.Sleep(t, 6*time.Second)
		mod.expect("GET /rooms", "", `!"mentions"`)

		admin.expect("POST /rooms/guild/invite", withUsers(users(0, 96)...))
		ann.expect("POST /rooms/news/messages", toAll, code("forbidden"), "mention_all")
		ann.expect("GET /rooms/news", "", `"mention_all":"operators"`)
		mod.expect("POST /rooms/news/messages", toAll)
		admin.expect("PATCH /rooms/news", `{"mention_all":"members"}`, "!mention_all")
		ann.expect("POST /rooms/news/messages", toAll)
		admin.as("u5").expect("GET /rooms", "", `"mentions":2`, `"badge":2`)

		admin.expect("PUT /rooms/live", `{"kind":"public"}`)
		ann.expect("POST /rooms/live/messages", toAll, code("forbidden"), "Only members")
	})
}

func TestEveryMemberGetsThePushOfTheWholeRoomThroughAnElection(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w, mock := newWorld(t)
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: mock.Set()})
		leader, members := cluster.Leader(), users(0, 150)
		w.node = cluster.Followers()[0]
		caller{t: t, node: w.node}.as("admin").buildGuild(members...)
		for _, user := range members {
			w.setToken(user, w.tokenOf(user))
		}
		w.call("u1", "PUT /rooms/news/push", `{"notify":"none"}`)
		w.call("u2", "PUT /me/blocks/mod", "")
		w.post("mod", "news", `{"data":{"text":"nobody"}}`)
		w.expect(5 * time.Second)
		mock.ReplyWith(func(pushtest.Push) pushtest.Reply {
			sim.Stall(time.Second)
			return pushtest.Reply{}
		})
		w.post("mod", "news", toAll)
		sim.Sleep(t, 100*time.Millisecond)
		cluster.Kill(leader)
		got := map[string]bool{}
		for _, p := range w.take(time.Minute) {
			got[p.Device] = true
		}
		if len(got) != len(members)-2 || got["u1"] || got["u2"] {
			t.Errorf("%d members get a push: %v", len(got), got)
		}
	})
}

func TestWebhooksHearOfEveryMentionedMember(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		hook, take := offlineHook(t)
		n := testcluster.Start(t, testcluster.Options{File: writePushFile(t, hook)})
		fed(t, n)
		admin := caller{t: t, node: n}.as("admin")
		admin.buildGuild(users(0, 1000)...)
		admin.expect("POST /rooms/guild/invite", withUsers(users(1000, 300)...))
		admin.as("mod").expect("POST /rooms/news/messages", toAll)
		sim.Sleep(t, time.Minute)
		if got := len(take()); got != 1300 {
			t.Errorf("message.offline comes for %d members", got)
		}
	})
}

func TestMentionOfTheWholeRoomReminds(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := startReminders(t, remindsSoon)
		r.room("r", "bob", "deaf")
		r.call("ann", "PATCH /rooms/r", `{"notify":"mentions"}`)
		r.call("deaf", "PUT /rooms/r/push", `{"notify":"none"}`)
		r.say("r", "everybody", `"mentions":["all~"]`)
		r.say("r", "nobody")
		r.expect(reminded, "bob r:2:1:everybody")
	})
}

func TestChildFollowsItsParent(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.buildGuild("ann", "bob", "troll")
		mod, ann, troll := admin.as("mod"), admin.as("ann"), admin.as("troll")
		for _, call := range []string{"invite", "kick", "ban", "unban", "mute", "unmute"} {
			admin.expect("POST /rooms/news/"+call, `{"user":"ann"}`, code("conflict"), `room \"guild\"`)
		}
		admin.expect("POST /rooms/news/kick", withUsers("ann"), code("conflict"), "guild")
		admin.expect("POST /rooms/news/join", "", code("conflict"), "guild")
		admin.as("stranger").expect("POST /rooms/news/ban", `{"user":"ann"}`, code("forbidden"), "!guild")
		for room, body := range map[string]string{
			"news": `{"members":[]}`, "guild": `{"members":[]}`, "raids": `{"parent":"news"}`,
			"open": `{"parent":"guild","kind":"public"}`,
		} {
			admin.expect("PUT /rooms/"+room, body, code("conflict"))
		}
		admin.expect("PUT /rooms/news", `{"parent":"guild"}`, `"changed":false`)
		admin.expect("DELETE /rooms/guild", "", code("conflict"), "delete them first")

		mod.expect("POST /rooms/guild/mute", `{"user":"ann","reason":"loud"}`)
		ann.expect("POST /rooms/news/messages", hello, code("muted"))
		ann.expect("GET /rooms/news", "", `"mute_reason":"loud"`)
		mod.expect("POST /rooms/guild/unmute", `{"user":"ann"}`)
		ann.expect("POST /rooms/news/messages", `{"data":{"text":"a dragon"}}`)

		for _, room := range []string{"guild", "news", "raids"} {
			troll.expect("POST /rooms/"+room+"/messages", `{"data":{"text":"cheap dragon watches"}}`)
		}
		found := ann.expect("GET /search?q=dragon&room=guild&children=true", "")
		if n := strings.Count(found, "dragon"); n != 4 {
			t.Errorf("the search finds %d messages: %s", n, found)
		}
		admin.expect("PUT /rooms/raids/hold", `{}`)
		mod.expect("POST /rooms/guild/ban", `{"user":"troll","reason":"spam","delete_messages":60}`, `"held":["raids"]`)
		ann.expect("GET /rooms/news/messages", "", "!watches", "a dragon")
		ann.expect("GET /rooms/raids/messages", "", "watches")
		troll.expect("GET /rooms/news/messages", "", code("banned"), "spam")

		admin.as("bob").expect("POST /rooms/news/messages/1/report", `{"reason":"spam"}`)
		mod.expect("POST /reports/news/1/resolve", `{"action":"ban"}`)
		ann.expect("GET /rooms", "", `"rooms":[]`)
		admin.expect("DELETE /users/bob?mode=erase", "")
		sim.Sleep(t, 5*time.Second)
		admin.expect("GET /rooms/news/members", "", `"total":1`)
		admin.expect("GET /users/bob", "", `"rooms":3`)
	})
}

func TestBanHoldsInAChildThatIsFilledThroughAnElection(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		leader, followers := cluster.Leader(), cluster.Followers()
		admin := caller{t: t, node: followers[0]}.as("admin")
		admin.buildGuild(append(users(0, 997), "a-troll", "z-troll", "z-ann")...)
		var trolls []*mqtttest.Client
		for _, user := range []string{"a-troll", "z-troll"} {
			trolls = append(trolls, admin.on(followers[1]).listen(user, "chat/rooms/+/msg/#"))
		}
		ann := admin.listen("z-ann", "chat/rooms/+/msg/#")
		cluster.MoveAway(leader, 100*time.Millisecond)
		created := make(chan string, 1)
		go func() { created <- admin.ask("PUT /rooms/late", `{"parent":"guild"}`) }()
		late := storage.RoomKey{NS: "chat", Room: "late"}
		isFilling := func() bool {
			is, _ := admin.node.Store().IsFilling(late)
			return is
		}
		sim.Eventually(t, "the child is being filled", isFilling)
		admin.expect("POST /rooms/guild/kick", `{"user":"a-troll"}`)
		admin.expect("POST /rooms/guild/ban", `{"user":"z-troll"}`)
		admin.expect("POST /rooms/late/messages", `{"data":{"text":"early"}}`)
		if !isFilling() {
			t.Fatal("the child was complete too soon")
		}
		cluster.Kill(leader)
		expectTexts(t, "the creation", <-created, `"members":999`, "!filling")
		for _, want := range []string{"banned", "early"} {
			expectTexts(t, "a member of the last page", string(ann.Next().Payload), want)
		}
		for _, user := range []string{"a-troll", "z-troll"} {
			admin.as(user).on(followers[1]).expect("POST /rooms/late/messages", hello, `"status":403`)
		}
		for _, troll := range trolls {
			chat.ExpectNothing(t, troll)
		}
	})
}

func TestCommunityIsExportedAndImported(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.buildGuild("ann", "bob")
		admin.expect("PUT /rooms/guild", `{"history":"joined","mention_all":"operators"}`)
		admin.expect("POST /rooms/guild/messages", `{"data":{"text":"secret"},"mentions":["all~"]}`)
		admin.expect("PUT /rooms/news", `{"history":"joined"}`)
		sim.Sleep(t, time.Second)
		admin.expect("POST /rooms/news/messages", `{"data":{"text":"secret"}}`)
		admin.expect("POST /rooms/guild/invite", `{"user":"cat"}`)
		sim.Sleep(t, time.Second)
		admin.expect("POST /rooms/news/messages", hello)
		admin.expect("PUT /rooms/news/messages/1/annotations", `{"annotations":{"label":"<b>"}}`)
		guild, news := admin.expect("GET /rooms/guild/export", ""), admin.expect("GET /rooms/news/export", "")
		for _, room := range []string{"news", "raids", "guild"} {
			admin.expect("DELETE /rooms/"+room, "")
		}
		admin.expect("POST /rooms/news/import", news, code("not_found"), "import room")
		admin.expect("POST /rooms/guild/import", guild, `"done":true`)
		admin.expect("POST /rooms/guild/kick", `{"user":"bob"}`)
		admin.expect("POST /rooms/news/import", news, `"done":true`)
		sim.Settle()
		admin.expect("GET /rooms/guild", "", `"quiet":true`, `"children":["news"]`, `"mention_all":"operators"`)
		admin.as("ann").expect("GET /rooms", "", `"mentions":1`, `"parent":"guild"`)
		admin.as("ann").expect("GET /rooms/news/messages", "", `"annotations":{"label":"<b>"}`)
		admin.as("bob").expect("GET /rooms/news/messages", "", `"status":403`)
		admin.as("cat").expect("GET /rooms/news/messages", "", "hello", "!secret")
		admin.as("cat").expect("GET /rooms/guild/messages", "", `"messages":[]`)
	})
}

func TestBackendAnnotatesAMessage(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		const put = "PUT /rooms/news/messages/1/annotations"
		admin.buildGuild("ann")
		admin.expect("PUT /rooms/news", `{"history":"joined"}`)
		ann := admin.as("ann")
		ann.expect("POST /rooms/news/messages", hello)
		admin.expect("POST /rooms/guild/invite", `{"user":"late"}`)
		reader, late := admin.listen("ann", "chat/rooms/news/tally"), admin.listen("late", "chat/rooms/news/tally")

		admin.expect(put, `{"annotations":{"poll":[1,2]},"if_ver":1}`, `"ver":1,"changed":true`)
		admin.expect(put, `{"annotations":{"poll":[1,2]}}`, `"changed":false`)
		ann.expect("GET /rooms/news/messages", "", `"annotations":{"poll":[1,2]}`, `"head":1`, "!edited")
		sim.Sleep(t, 2*time.Second)
		expectTexts(t, "the tally", string(reader.Next().Payload), `{"annotations":{"1":{"ver":1,"value":{"poll":[1,2]}}}}`)
		chat.ExpectNothing(t, late)
		admin.as("mod").expect(put, `{"annotations":{}}`, code("forbidden"))
		ann.expect("POST /rooms/news/messages", `{"data":"x","annotations":{"link":1}}`, code("bad_payload"))
		admin.expect(put, `{"annotations":{"a":"`+strings.Repeat("x", 4096)+`"}}`, code("too_large"))

		ann.expect("POST /rooms/news/messages", `{"type":"edit","target":1,"data":{"text":"never mind"}}`)
		ann.expect("GET /rooms/news/messages", "", "!annotations")
		admin.expect(put, `{"annotations":{"a":1},"if_ver":1}`, code("conflict"), "version 2")
		admin.expect("PUT /rooms/news/hold", `{}`)
		admin.expect(put, `{"annotations":{"a":1},"if_ver":2}`, `"changed":true`)
		admin.expect(put, `{"annotations":{}}`, isOnHold)
		admin.expect("DELETE /rooms/news/hold", "")
		admin.expect(put, `{"annotations":{}}`, `"changed":true`)
		ann.expect("GET /rooms/news/messages", "", "!annotations")
		ann.expect("DELETE /rooms/news/messages/1", "")
		admin.expect(put, `{"annotations":{"a":1}}`, code("conflict"), "deleted")
	})
}

func TestCommunitiesWaitForClusterLevel9(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		admin := caller{t: t, node: testcluster.Start(t, testcluster.Options{Level: 8})}.as("admin")
		admin.expect("PUT /rooms/guild", `{}`)
		admin.expect("POST /rooms/guild/messages", hello)
		for _, call := range [][2]string{
			{"PUT /rooms/guild", `{"quiet":true}`},
			{"PUT /rooms/news", `{"parent":"guild"}`},
			{"PATCH /rooms/guild", `{"mention_all":"members"}`},
			{"POST /rooms/guild/invite", withUsers("a")},
			{"POST /rooms/guild/messages", toAll},
			{"PUT /rooms/guild/messages/1/annotations", `{"annotations":{"a":1}}`},
		} {
			admin.expect(call[0], call[1], "cluster upgrade")
		}
	})
}
