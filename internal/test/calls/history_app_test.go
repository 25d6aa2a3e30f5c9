package calls

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/protocol/topic"
)

const (
	managed    = `private","managed":true,"name":"Old` // a kind for history
	importR    = "POST /rooms/r/import"
	ownRooms   = "GET /rooms?consistency=strong"
	mentionBob = `,"mentions":["bob"]`
)

func memberLine(user string) string { return fmt.Sprintf(`{"member":{"user":%q}}`, user) }

func markLine(user string, read int) string {
	return fmt.Sprintf(`{"member":{"user":%q,"read":%d}}`, user, read)
}

// expectReceipt checks the last message that clients show as read by a member. They ignore a mark that equals since.
func (c caller) expectReceipt(room, user string, want uint64) {
	c.t.Helper()
	var page struct {
		Members []struct {
			User        string
			Since, Read uint64
		}
	}
	answer := c.expect("GET /rooms/"+room+"/members", "")
	if err := json.Unmarshal([]byte(answer), &page); err != nil {
		c.t.Fatal(err)
	}
	for _, m := range page.Members {
		if m.User == user && m.Read == want && (want == 0 || m.Read > m.Since) {
			return
		}
	}
	c.t.Fatalf("want a receipt of %s for %d in %s", user, want, answer)
}

func TestImportedRoomIsManaged(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		file := history(managed, message(1, "bea", ""), message(2, "svc~shop", ""), memberLine("bea"), memberLine("sam"), end)
		s.admin.expect(importR, file, `"done":true`)
		s.sam.expect("GET /rooms/r", "", `"managed":true`, `"state":"operators"`)
		s.expect("PUT /rooms/r", `{"members":[{"user":"bea"},{"user":"sam"}]}`, `"created":false`, `"changed":false`)
		if rooms := s.sam.expect(ownRooms, ""); strings.Count(rooms, `"peer":{"user":"bea"`) != 2 {
			t.Errorf("the rooms are %s", rooms)
		}
		s.sam.expect("PUT /rooms/r/state/k", `{"data":1}`, code("forbidden"))
		s.sam.expect("POST /rooms/r/leave", "", code("forbidden"))
		s.expect("POST /rooms/r/messages", hello)
		got := s.sam.expect("GET /rooms/r/messages", "")
		if strings.Count(got, `"from":{"user":"svc~shop","name":"shop"}`) != 2 {
			t.Errorf("the messages are %s", got)
		}

		s.expect("PUT /rooms/r", `{"members":[{"user":"bea"},{"user":"kim"}]}`, `"changed":true`)
		s.admin.expect(importR, file, `"skipped":2`, `"done":true`)
		s.bea.expect("GET /rooms/r/members", "", "kim", "!sam")
		s.admin.expect("POST /rooms/order/import", file, code("conflict"), "exists")

		s.admin.expect("POST /rooms/open/import", history(managed+`","state":"members`, memberLine("sam"), end))
		s.sam.expect("PUT /rooms/open/state/k", `{"data":1}`)
		for room, guest := range map[string]string{"none": `","guest":"none`, "read": `","guest":"read`} {
			s.admin.expect("POST /rooms/"+room+"/import", history(`public","managed":true,"name":"Live`+guest, end))
			s.expect("PUT /rooms/"+room, `{}`, `"managed":true`, `"guest":"`+room+`"`)
		}
	})
}

func TestSecondImportKeepsManaged(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		for room, kinds := range map[string][2]string{"false": {"private", managed}, "true": {managed, "private"}} {
			line := "POST /rooms/" + room + "/import"
			admin.expect(line, history(kinds[1], message(1, "ann", "")), code("bad_payload"))
			admin.expect(line, history(kinds[0], message(1, "ann", ""), end), `"done":true`)
			admin.expect(line, history(kinds[1], message(2, "ann", ""), end),
				code("conflict"), `\"managed\":`+room, "delete the room")
			admin.expect("GET /rooms/"+room+"/messages", "", "old 1", "!old 2")
		}
		admin.expect("PUT /rooms/false", `{}`, code("conflict"), "not managed")
	})
}

func TestWrongFieldOfAHistoryChangesNothing(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect(importR, history(managed+`","owner":"ann`, end), code("bad_payload"), "line 1", "remove owner")
		admin.expect("POST /rooms/dm~ann~bob/import", history(`direct","managed":true,"name":"`, end), "A managed room")
		admin.expect("GET /imports", "", `"rooms":[]`)

		admin.expect(importR, history(managed, message(1, "ann", ""), markLine("bob", 0), end))
		state := func() string { return admin.expect("GET /rooms/r/members", "") + admin.expect("GET /rooms/r", "") }
		before := state()
		for _, c := range [][2]string{
			{`{"member":{"user":"ann","role":"owner"}}`, "role: a managed room has no owner"},
			{`{"member":{"user":"ann","read":"last"}}`, "read must be"},
			{markLine("ann", -1), "read must be"},
			{memberLine("svc~shop"), "user: "},
			{memberLine("deleted~"), "user: "},
			{memberLine("shop/ann"), "namespace shop"},
			{message(2, "svc~madang", ""), "user: svc~madang is reserved"},
			{message(2, "svc~support", ""), "user: svc~support is reserved"},
			{message(2, strings.Repeat("a", 256), ""), "user: "},
			{message(2, "ann", `,"mentions":[""]`), "mentions: "},
			{message(2, "ann", `,"reactions":[{"emoji":"x","users":["guest~a"]}]`), "reactions: "},
			{message(2, "ann", `,"meta":[]`), "meta must be a JSON object"},
			{message(2, "ann", `,"meta":{"a":"`+strings.Repeat("a", 4096)+`"}`), "meta must be"},
			{message(2, "ann", `,"meta":{"import_id":null}`), "meta: import_id"},
			{message(2, "ann", `,"meta":{"in\u005froom":true}`), "meta: in_room"},
		} {
			admin.expect(importR, history(managed, markLine("bob", 1), c[0], end), code("bad_payload"), "line 3", c[1])
		}
		if after := state(); after != before {
			t.Errorf("the room was %s, and is %s", before, after)
		}
	})
}

func TestHistoryKeepsMeta(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect(importR, history("public", message(1, "ann", `,"meta":{"user":7,"IMPORT_ID":"9"}`), end))
		admin.expect(importR, history("public", message(2, "ann", `,"thread":1,"in_room":true,"meta":{"uuid":"b"}`), end))
		admin.expect("GET /rooms/r/messages", "", `"meta":{"import_id":"1","user":7,"IMPORT_ID":"9"}`,
			`"thread":1,"meta":{"import_id":"2","in_room":true,"uuid":"b"}`)
	})
}

func TestHistoryKeepsReadMarks(t *testing.T) {
	for room, kind := range map[string]string{"private": "private", "managed": managed, "dm~ann~bob": "direct"} {
		t.Run(room, func(t *testing.T) {
			asAdmin(t, func(t *testing.T, admin caller) {
				ann, bob, path := admin.as("ann"), admin.as("bob"), "/rooms/"+room
				messages := strings.Join([]string{
					message(10, "ann", mentionBob), message(20, "ann", `,"thread":10`), message(30, "ann", `,"thread":10`),
					message(40, "bob", ""), message(50, "ann", mentionBob),
				}, "\n")
				run := func(lines ...string) {
					t.Helper()
					admin.expect("POST "+path+"/import", history(kind, messages, strings.Join(lines, "\n"), end), `"done":true`)
				}
				run(markLine("ann", 99), markLine("bob", 0))
				ann.expect(ownRooms, "", `"read":5,"unread":0`)
				bob.expect(ownRooms, "", `"read":0,"unread":4`, `"mentions":2`)
				bob.expect("GET "+path+"/threads", "", `"unread":2`)
				bob.expectReceipt(room, "ann", 5)
				ann.expectReceipt(room, "bob", 0)

				for _, line := range []string{markLine("bob", 25), markLine("bob", 10), memberLine("bob")} {
					run(line)
					bob.expect(ownRooms, "", `"read":2,"unread":2`, `"mentions":1`)
					bob.expect("GET "+path+"/threads", "", `"unread":1`)
					ann.expectReceipt(room, "bob", 2)
				}

				run(message(60, "ann", mentionBob), message(70, "bob", ""), markLine("ann", 60), markLine("bob", 50))
				ann.expect(ownRooms, "", `"read":6,"unread":1`)
				bob.expect(ownRooms, "", `"read":5,"unread":1`, `"mentions":1`)
				bob.expect("POST "+path+"/read", `{"seq":7}`)
				bob.expect(ownRooms, "", `"unread":0`, `!"mentions"`)
				ann.expectReceipt(room, "bob", 7)
			})
		})
	}
}

func TestMarksOfALaterImport(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann, bob, cyd := admin.as("ann"), admin.as("bob"), admin.as("cyd")
		admin.expect("POST /users", `{"user":"gone"}`)
		admin.expect("DELETE /users/gone?mode=erase", "")
		first := strings.Join([]string{
			message(1, "ann", ""), message(2, "gone", ""), message(3, "ann", ""), message(4, "ann", `,"thread":1`+mentionBob),
			message(5, "ann", `,"mentions":["cyd"]`), message(6, "cyd", ""), memberLine("ann"), markLine("gone", 1),
		}, "\n")
		admin.expect(importR, history("private", first, markLine("bob", 2), end), `"added":5`)
		bob.expect(ownRooms, "", `"read":1,"unread":4`, `"mentions":1`)
		ann.expect("GET /rooms/r/members", "", "!gone")
		bob.expect("POST /rooms/r/threads/1/read", `{"seq":3}`)
		bob.expect(ownRooms, "", `"read":1`, `!"mentions"`)

		// The new member's mark names a message that was deleted meanwhile.
		ann.expect("DELETE /rooms/r/messages/2", "")
		admin.expect(importR, history("private", first, markLine("bob", 2), markLine("cyd", 3), end))
		cyd.expect(ownRooms, "", `"read":1,"unread":2`, `"mentions":1`)
		bob.expect(ownRooms, "", `"read":1`, `!"mentions"`)

		// The other system never showed the message that ann writes in Madang.
		ann.expect("POST /rooms/r/messages", hello)
		admin.expect(importR, history("private", message(7, "bob", ""), markLine("ann", 7), markLine("cyd", 7), end))
		ann.expect(ownRooms, "", `"read":8,"unread":0`)
		cyd.expect(ownRooms, "", `"read":6,"unread":2`)

		admin.expect("PATCH /rooms/r", `{"history":"joined"}`)
		admin.expect(importR, history("private", markLine("dan", 1), end))
		admin.as("dan").expect(ownRooms, "", `"unread":0`)
		admin.as("dan").expect("GET /rooms/r/messages", "", "!old")
	})
}

func TestUnreadHistoryIsNotDelivered(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		dial := func(device string) *mqtttest.Client {
			return mqtttest.Dial(t, admin.node.At(), mqtttest.Options{Flavour: v5, User: "bob", ClientID: device, Keep: true})
		}
		connected, stored := dial("laptop"), dial("phone")
		connected.Subscribe(chat.MsgFilter("+"))
		stored.Subscribe(chat.MsgFilter("+"))
		stored.Disconnect()
		admin.expect(importR, history(managed,
			message(1, "ann", ""), message(2, "ann", ""), message(3, "ann", ""), markLine("bob", 0), end))
		admin.expect("PUT /rooms/r", `{"members":[{"user":"bob","role":"member"}]}`, `"changed":false`)
		admin.as("bob").expect(ownRooms, "", `"unread":3`)
		for _, device := range []*mqtttest.Client{connected, dial("phone")} {
			expectText(t, string(device.Next().Payload), "old 3") // A membership's delivery begins with the newest entry.
			chat.ExpectNothing(t, device)
		}
	})
}

// tokenFor signs a token with any subject, which auth.IssueToken does not.
func tokenFor(subject string) string {
	encode, now := base64.RawURLEncoding.EncodeToString, time.Now().Unix()
	claims := fmt.Appendf(nil, `{"sub":%q,"iat":%d,"exp":%d}`, subject, now, now+600)
	signed, mac := encode([]byte(`{"alg":"HS256"}`))+"."+encode(claims), hmac.New(sha256.New, issuerSecret)
	mac.Write([]byte(signed))
	return signed + "." + encode(mac.Sum(nil))
}

func TestHistoryNamesUsersAsALoginDoes(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		set := []string{"auth.jwt.hmac_secret_file=" + writeFile(t, issuerSecret)}
		node := caller{t: t, node: testcluster.Start(t, testcluster.Options{Set: set})}
		for _, prefix := range []string{"", "shop/"} {
			admin := node.byIssuer(prefix+"boss", "admin")
			subjects := []string{prefix + "ann+tag@example.com", prefix + "박 미아", prefix + strings.Repeat("a", 200)}
			if prefix == "" {
				subjects = append(subjects, "https://id.example/users/7")
			}
			for i, subject := range subjects {
				user := node.with(tokenFor(subject))
				bare := strings.TrimPrefix(subject, prefix)
				id := fmt.Sprintf("id=%.16x", sha256.Sum256([]byte(bare)))
				user.expect("GET /whoami", "", `"user":"`+id+`"`)
				about := fmt.Sprintf(`,"mentions":[%q],"reactions":[{"emoji":"x","users":[%[1]q]}]`, bare)
				lines := []string{message(1, subject, ""), message(2, "auth0|64f1c2", about), markLine(bare, 1), end}
				room, direct := fmt.Sprintf("/rooms/r%d", i), "/rooms/"+topic.DirectRoom(id, "auth0%7C64f1c2")
				admin.expect("POST "+room+"/import", history(managed, lines...), `"added":2`)
				admin.expect("POST "+direct+"/import", history("direct", lines...), `"added":2`)
				user.expect(ownRooms, "", `"read":1,"unread":1`, `"mentions":1`, `"peer":{"user":"auth0|64f1c2"`)
				admin.expect("GET "+room+"/export", "", `"from":{"user":"`+id, `"mentions":["`+id, `"user":"`+id+`","emoji"`)

				admin.expect("DELETE /users/"+id+"?mode=erase", "")
				sim.Sleep(t, 5*time.Second)
				admin.expect("POST "+room+"-again/import", history(managed, lines...), `"added":1`)
				admin.expect("GET "+room+"-again/export", "", "!"+id)
			}
		}
	})
}
