package calls

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	holdR    = "PUT /rooms/r/hold"
	releaseR = "DELETE /rooms/r/hold"
	isOnHold = "is on hold"
)

func editOf(seq int) string {
	return fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"changed"}}`, seq)
}

// heldRecords returns the lines of the room r's export that a hold keeps.
func (c caller) heldRecords() (lines []string) {
	c.t.Helper()
	for line := range strings.Lines(c.expect("GET /rooms/r/export?consistency=strong", "")) {
		kind, _, _ := strings.Cut(strings.TrimPrefix(line, `{"`), `"`)
		if slices.Contains([]string{"entry", "state", "file", "bytes"}, kind) {
			lines = append(lines, line)
		}
	}
	return lines
}

func (c caller) expectHeldRecords(after string, want []string) {
	c.t.Helper()
	got := c.heldRecords()
	for _, line := range want {
		if !slices.Contains(got, line) {
			c.t.Fatalf("after %s, the held room has lost %s", after, line)
		}
	}
}

// fillRoomToHold gives the room r an entry, a file and a state value of ann, a message with a ttl, and an avatar.
func fillRoomToHold(ann caller) (expiringFile string) {
	t := ann.t
	ann.expect("POST /rooms", `{"room":"r","kind":"public"}`)
	chat.SendFile(t, ann.node, ann.token, "r", "the contract")
	expiringFile = chat.Upload(t, ann.node, ann.token, "r", "the draft")
	ann.expect("POST /rooms/r/messages",
		fmt.Sprintf(`{"ttl":600,"files":[%q],"data":{"text":"for your eyes"}}`, expiringFile))
	ann.expect("PUT /rooms/r/state/k", `{"data":"signed"}`)
	ann.expect("PUT /rooms/r/avatar", chat.Picture(t, 8, 8))
	return expiringFile
}

// takingBodies are the attempts of the calls whose params do not say what they take away.
var takingBodies = map[string][]string{
	"message.post": {
		editOf(1), `{"type":"delete","target":1}`, `{"ttl":1,"data":{"text":"brief"}}`,
		`{"type":"reaction","target":1,"data":{"emoji":"x"}}`,
	},
	"publish":      {`{"topic":"chat/rooms/r/send/delete","payload":"{\"target\":1,\"data\":{}}"}`},
	"publish.bulk": {`[{"topic":"chat/rooms/r/state/k","payload":""}]`},
	"state.set":    {`{"data":"torn up"}`, `{"data":null}`},
	"room.set":     {`{"attributes":{"picture":null}}`, `{"history":"all","name":"Other"}`},
	"mod.mute":     {`{"user":"bob","delete_messages":600}`},
	"mod.ban":      {`{"user":"bob","delete_messages":600}`},

	"reports.resolve": {`{"action":"delete"}`},
}

// attemptsOf returns requests that aim a call at the records of fillRoomToHold.
func attemptsOf(t *testing.T, row *rpc.Call) (line string, all []string) {
	values := object{
		"room": "r", "seq": 1, "user": "ann", "key": "k", "mode": "erase", "seconds": 600, "action": "delete",
		"namespace": "chat", "state": "deleted", "confirm": "chat", "device": "phone", "thread": 1, "id": "1", "name": "x",
		"desk": "shop", "upload": "1", "reason": "spam",
	}
	path, query, body := row.Path, url.Values{}, object{}
	for name, value := range values {
		switch inPath := "{" + name + "}"; {
		case strings.Contains(path, inPath):
			path = strings.Replace(path, inPath, fmt.Sprint(value), 1)
		case !slices.Contains(row.ParamNames(), name):
		case row.Method == "DELETE":
			query.Set(name, fmt.Sprint(value))
		default:
			body[name] = value
		}
	}
	if strings.Contains(path, "{") {
		t.Fatalf("%s needs a value for its path %s", row.Name, path)
	}
	switch row.Name {
	case "room.avatar.set":
		all = []string{chat.Picture(t, 9, 9)}
	case "retention.set":
		all = []string{`{"count":1,"confirm":true}`}
	case "user.delete": // It comes last, so that ann can make the other calls.
		return "", nil
	}
	if row.Method != "DELETE" {
		all = append(all, string(encode(body)))
	} else {
		all = append(all, "")
	}
	return row.Method + " " + path + "?" + query.Encode(), append(all, takingBodies[row.Name]...)
}

func TestNoCallOrTimerLosesARecordOfAHeldRoom(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann, bob := admin.as("ann"), admin.as("bob")
		draft := fillRoomToHold(ann)
		link := chat.Link(t, bob.node, bob.token, "r", draft)
		bob.expect("POST /rooms/r/messages", hello)
		bob.expect("POST /rooms/r/messages/1/report", `{"reason":"spam"}`)
		admin.expect(holdR, `{"reason":"Case 17"}`, `"hold":true,"changed":true`)
		held := admin.heldRecords()

		var refused []string
		for _, row := range admin.node.Calls().Rows() {
			if row.Path == "" || row.Method == "GET" || row.Name == "room.release" {
				continue
			}
			line, attempts := attemptsOf(t, row)
			for _, body := range attempts {
				for _, user := range []string{"ann", "admin"} {
					if strings.Contains(admin.as(user).ask(line, body), isOnHold) {
						refused = append(refused, row.Name)
					}
				}
			}
			admin = admin.as("admin") // The call may have been a logout.
			admin.expectHeldRecords(row.Name, held)
		}
		slices.Sort(refused)
		const want = "message.post mod.ban mod.clear mod.delete mod.mute publish publish.bulk reports.resolve " +
			"room.avatar.remove room.avatar.set room.delete room.set state.set"
		if got := strings.Join(slices.Compact(refused), " "); got != want {
			t.Errorf("the hold has refused %s\nwant %s", got, want)
		}

		admin.expect("DELETE /users/ann?mode=erase", "")
		sim.Sleep(t, 20*time.Minute)
		admin.node.Restart()
		sim.Sleep(t, 3*time.Minute)
		admin.expectHeldRecords("retention, expiry and an erasure", held)
		bob.expect("GET /rooms/r/messages", "", "!for your eyes")
		bob.with("").expect(link, "", code("not_found"))

		admin.expect(releaseR, "", `"hold":false,"changed":true`)
		sim.Sleep(t, 2*time.Minute)
		admin.expect("GET /rooms/r/export", "", `!"ann"`, "!for your eyes", "!signed", "!"+draft)
		admin.expect("GET /rooms/r/audit", "", `"act":"hold"`, "Case 17", `"act":"release"`)
		if room, _ := admin.node.Store().Room(chat.RoomKey("r")); room.Head.Kept() != 1 {
			t.Errorf("after the hold, retention leaves %d entries", room.Head.Kept())
		}
	})
}

func TestHeldRoomStaysInUse(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		const hold = "PUT /rooms/order/hold"
		s.bea.expect("POST /rooms/order/messages", hello)
		s.bea.expect("POST /rooms/order/streams", `{}`, `"seq":2`)
		s.expect(hold, `{}`, code("forbidden"), "scope admin")
		s.bea.expect(hold, `{}`, code("forbidden"), "Only admins")
		s.admin.expect("PUT /rooms/nowhere/hold", `{}`, code("not_found"))
		s.admin.expect(hold, "", `"changed":true`)
		s.admin.expect(hold, `{}`, `"hold":true,"changed":false`)
		s.sam.expect(ownRooms, "", `"hold":true`)
		s.sam.expect("GET /rooms/order", "", `"hold":true`)

		s.bea.expect("POST /rooms/order/messages", editOf(2))
		s.bea.expect("POST /rooms/order/messages", editOf(2), isOnHold)
		s.sam.expect("POST /rooms/order/messages", hello)
		s.sam.expect("POST /rooms/order/read", `{"seq":1}`)
		s.admin.expect("PUT /rooms/order/state/new", `{"data":1}`)
		s.admin.expect("POST /rooms/order/ban", `{"user":"sam"}`)
		s.expect("PUT /rooms/order", `{"name":"Closed","members":[{"user":"kim"}]}`, `"changed":true`, `"hold":true`)

		s.admin.expect("PUT /rooms/zebra", `{}`)
		s.admin.expect("PUT /rooms/zebra/hold", `{}`)
		s.expect("GET /holds?limit=1", "", `{"rooms":["order"],"next":"order","more":true}`)
		s.expect("GET /holds?after=order", "", `{"rooms":["zebra"],"more":false}`)
	})
}

func TestErasureWaitsForEachHold(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		cluster := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		admin := caller{t: t, node: cluster.Followers()[0]}.as("admin")
		ann, rooms := admin.as("ann"), []string{"dm~ann~ann", "free", "r", "s"}
		fillRoomToHold(ann)
		for _, room := range rooms {
			ann.expect("POST /rooms/"+room+"/messages", `{"data":{"text":"my words"}}`)
			if room != "free" {
				admin.expect("PUT /rooms/"+room+"/hold", `{}`)
			}
		}
		admin.expect("POST /rooms/untouched/messages", hello)
		admin.expect("PUT /rooms/untouched/hold", `{}`)
		admin.expect("DELETE /users/ann?mode=erase", "")
		expectWaiting := func(rooms ...string) {
			t.Helper()
			sim.Sleep(t, 10*time.Second)
			list, _ := json.Marshal(rooms)
			admin.expect("GET /users/ann", "", `"deleting":true`, `"held_rooms":`+string(list))
			admin.expect("POST /users", `{"user":"ann"}`, code("conflict"))
			for _, room := range rooms {
				admin.expect("GET /rooms/"+room+"/export", "", "my words", `"user":"ann"`)
			}
		}
		expectWaiting("dm~ann~ann", "r", "s")
		admin.expect("GET /rooms/free/export", "", "!my words", `!"ann"`)
		ann.expect("GET /whoami", "", code("unauthenticated"))

		admin.expect(releaseR, "")
		cluster.Kill(cluster.Leader())
		expectWaiting("dm~ann~ann", "s")
		admin.expect("GET /rooms/r/export", "", "!my words", `!"ann"`, "!signed", `!"size":12`)
		admin.expect("DELETE /rooms/s/hold", "")
		admin.expect("PUT /rooms/free/hold", `{}`) // The erasure has finished with that room.
		admin.expect("DELETE /rooms/dm~ann~ann/hold", "")
		sim.Sleep(t, 10*time.Second)
		admin.expect("GET /users/ann", "", "!deleting", "!held_rooms", `"done_at"`)
		admin.expect("GET /rooms/s/export", "", "!my words", `!"ann"`)
		admin.expect("GET /rooms/dm~ann~ann/export", "", code("not_found"))
		admin.expect("POST /users", `{"user":"ann"}`)
	})
}

func TestNamespaceWithAHeldRoomCannotBeDeleted(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		const drop, confirmed = "PUT /cluster/namespaces/birch", `{"state":"deleted","confirm":"birch"}`
		s.birchKey.expect("PUT /rooms/r", `{}`)
		s.birchKey.expect(holdR, `{}`)
		s.operator.expect(drop, confirmed, code("forbidden"), `Room \"r\" is on hold`)
		s.birchKey.expect(releaseR, "")
		s.operator.expect(drop, confirmed)
		s.expect(putBirch, `{}`, "was deleted")
	})
}

func TestHeldConversationIsServedAndErasedLater(t *testing.T) {
	inShop(t, func(t *testing.T, s *deskShop) {
		c := s.waitingTalk()
		hold := "/rooms/" + c.room.Room + "/hold"
		c.call("admin", "PUT "+hold, object{})
		c.claim("ann")
		c.change("ann", object{"status": "closed"})
		c.await(nil, object{"status": "closed"})
		c.change("ann", object{"status": "erase"})
		sim.Sleep(t, 5*time.Minute)
		admin := caller{t, s.node, s.token("admin")}
		admin.expect("GET /rooms/"+c.room.Room+"/export", "", `"user":"`+c.visitor+`"`)
		admin.expect("PUT /rooms/desk/hold", `{}`, code("forbidden"), "conversations")
		c.call("admin", "DELETE "+hold, nil)
		sim.Sleep(t, time.Minute)
		c.awaitErased()
	})
}

func TestAuthorsEditAndDeleteOnlyWithinTheWindow(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		const post, isLate = "POST /rooms/r/messages", "within 60 seconds (the rule edit_window)"
		s.bea.expect("PATCH /namespace", `{"edit_window":60}`, code("forbidden"))
		s.admin.expect("PATCH /namespace", `{"edit_window":60}`, `"edit_window":60`)
		s.bea.expect("POST /rooms", `{"room":"r","kind":"public"}`)
		for _, writer := range []caller{s.bea, s.sam, s.admin, s.caller} {
			writer.expect(post, hello)
		}
		sim.Sleep(t, 50*time.Second)
		s.sam.expect(post, editOf(2))
		s.sam.expect("POST /rooms/r/streams", `{}`, `"seq":6`)
		s.admin.expect("PATCH /namespace", `{"edit_window":5}`)
		sim.Sleep(t, 11*time.Second)
		s.sam.expect(post, editOf(6)) // It ends the stream.
		s.admin.expect("PATCH /namespace", `{"edit_window":60}`)

		s.sam.expect(post, editOf(2), code("forbidden"), isLate) // The edit has not extended the time.
		s.sam.expect("DELETE /rooms/r/messages/2", "", isLate)
		s.bea.expect("DELETE /rooms/r/messages/1", "", isLate) // The owner is an author too.
		expectTexts(t, "a key as sam", s.ask(post, editOf(2), "Madang-As: sam"), isLate)
		s.sam.expect(post, `{"type":"reaction","target":2,"data":{"emoji":"x"}}`)
		s.admin.expect(post, editOf(3))
		s.expect(post, editOf(4))
		s.bea.expect("DELETE /rooms/r/messages/2", "")
		s.admin.expect("PATCH /namespace", `{"edit_window":0}`, "!edit_window")
		s.bea.expect("DELETE /rooms/r/messages/1", "")
	})
}
