package calls

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	end     = `{"end":{}}`
	members = `{"member":{"user":"ann","role":"owner"}}` + "\n" + `{"member":{"user":"bob"}}` + "\n" + `{"member":{"user":"cyd"}}`
	past    = 900_000_000_000 // ms; before simulated time
)

func history(kind string, lines ...string) string {
	return `{"madang":"history","version":1,"source":"old:1","room":{"kind":"` + kind + `"}}` + "\n" + strings.Join(lines, "\n") + "\n"
}

func message(id int, user, more string) string {
	return fmt.Sprintf(`{"message":{"id":%d,"ts":%d,"user":%q,"text":"old %[1]d"%[4]s}}`, id, past+id, user, more)
}

func TestNewerExportAddsNewerMessages(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		first := message(10, "ann", `,"pinned":true,"reactions":[{"emoji":"👍","users":["bob","cyd"]}]`) + "\n" +
			message(20, "ann", `,"thread":"10","mentions":["bob"]`)
		admin.expect("POST /rooms/r/import", history("private", first, members, end), `"added":2`, `"done":true`)
		admin.expect("POST /rooms/r/import", history("private", first, members, end), `!added`, `"skipped":2`)
		admin.expect("POST /rooms/r/import", history("private", first, message(30, "ann", `,"thread":10`), members, end), `"added":1`, "!retimed")
		ann, bob := admin.as("ann"), admin.as("bob")
		bob.expect("GET /rooms", "", `"unread":0`, `!"mentions"`)
		bob.expect("GET /rooms/r", "", `"pinned":[1]`)
		bob.expect("GET /rooms/r/threads", "", `"ts":900000000010`, "👍", `"count":2`, `!"unread":1`, `!"unread":2`)

		// The team has begun to use the room.
		ann.expect("DELETE /rooms/r/messages/3", "")
		ann.expect("POST /rooms/r/kick", `{"user":"cyd"}`)
		ann.expect("POST /rooms/r/messages", `{"data":{"text":"live"}}`)
		newer := history("public", first, message(30, "ann", ""), message(40, "dan", `,"reply_to":20`), members, `{"member":{"user":"dan"}}`, end)
		admin.expect("POST /rooms/r/import", newer, `"added":1`, `"retimed":1`)
		ann.expect("GET /rooms/r/messages", "", "!old 30", "old 40", `"reply_to":2`)
		ann.expect("GET /rooms/r/members", "", "dan", "!cyd")
		ann.expect("GET /rooms", "", `"unread":0`, `"kind":"private"`)
		bob.expect("GET /rooms", "", `"unread":2`)
		admin.expect("GET /imports", "", `{"room":"r","source":"old:1","last_id":"40","done":true}`)
		admin.expect("GET /imports?after=r", "", `"rooms":[]`)
		admin.expect("POST /rooms/r/import", strings.Replace(newer, "old:1", "old:2", 1), code("conflict"))
	})
}

func TestHalfImportedRoomIsInvisible(t *testing.T) {
	export := `{"madang":"room","version":1,"room":{"kind":"public"}}` + "\n" +
		`{"entry":{"ts":900000000000,"from":{"user":"ann"},"data":{"text":"old 1"}}}` + "\n" + `{"member":{"user":"ann","role":"owner"}}` + "\n"
	asAdmin(t, func(t *testing.T, admin caller) {
		ann := admin.as("ann")
		for room, start := range map[string]string{"exported": export, "converted": history("public", members, message(1, "ann", ""))} {
			for _, damage := range []string{"", `{"member":{"user":"b\n"}}` + "\n" + end} {
				admin.expect("POST /rooms/"+room+"/import", start+damage, code("bad_payload"), "line ")
				sim.Settle()
				ann.expect("GET /rooms", "", "!"+room)
				ann.expect("GET /rooms/"+room+"/messages", "", `"code"`, "!old")
			}
			admin.expect("POST /rooms/"+room+"/import", start+end, `"done":true`)
			ann.expect("GET /rooms/"+room+"/messages", "", "old 1", `"head":1`)
		}
	})
}

func TestCorrectedHistoryReplacesTheSettings(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("POST /rooms/r/import", history(`public","name":"Tpyo`, members, message(1, "ann", "")), code("bad_payload"), "1 new messages")
		admin.expect("POST /rooms/r/import", history("direct", end), code("conflict"))
		admin.expect("POST /rooms/r/import", history(`private","name":"Typo`, members, message(1, "ann", ""), end), `"done":true`)
		admin.as("ann").expect("GET /rooms/r", "", `"name":"Typo"`, `"kind":"private"`)
	})
}

func TestBadLinesOfAHistory(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		for line, why := range map[string]string{
			message(1, "ann", ""): "must be above", message(2, "a\n", ""): "valid user",
			message(2, "ann", `,"type":"system"`):             "not a type",
			`{"message":{"id":2,"user":"a","ts":1600000000}}`: "in seconds", `{"message":{"id":2,"user":"a","ts":9600000000000}}`: "future",
			`{"bytes":"AA=="}`:                 "no file",
			message(2, "ann", `,"thread":"x"`): "whole number", message(2, "ann", `,"colour":1`): "colour", "{}": "exactly one",
			message(2, "ann", `,"files":[{"name":"a","size":1,"sha256":"00"}]`): "sha256",
		} {
			admin.expect("POST /rooms/r/import", history("public", message(1, "ann", ""), line, end), code("bad_payload"), "line 3", why)
		}
	})
}

func TestImportDoesNotUndoADeletion(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		file := history("public", message(1, "ann", `,"mentions":["bob"],"reactions":[{"emoji":"x","users":["bob"]}]`),
			message(2, "bob", ""), message(3, "cyd", `,"name":"cyd","thread":1`), members, end)
		admin.expect("POST /rooms/r/import", file)
		admin.expect("DELETE /users/bob?mode=erase", "")
		admin.expect("DELETE /users/cyd?mode=anonymise", "")
		sim.Sleep(t, 5*time.Second)
		admin.expect("GET /rooms/r/messages", "", "!old 2", "!cyd")
		admin.expect("DELETE /rooms/r", "")
		admin.expect("GET /imports", "", `"rooms":[]`)
		admin.expect("POST /rooms/r/import", file, `"added":2`, "!retimed")
		admin.expect("GET /rooms/r/export", "", `"ts":900000000001`, "!old 2", "old 3", "!bob", "!cyd", `!"seq":1,`)
	})
}

func TestOlderExportDoesNotUndoADeletion(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		lines := []string{message(1, "ann", `,"mentions":["dan"]`), message(2, "bob", ""), message(3, "cyd", "")}
		admin.expect("POST /rooms/r/import", history("private", append(lines, members, end)...))
		export := admin.expect("GET /rooms/r/export", "")
		for _, deletion := range []string{"bob?mode=erase", "cyd?mode=anonymise", "dan?mode=anonymise"} {
			admin.expect("DELETE /users/"+deletion, "")
		}
		admin.expect("POST /rooms/again/import", export, `"done":true`)
		admin.expect("GET /rooms/again/export", "", "old 1", "!old 2", "old 3", "!bob", "!cyd", `!"dan"`)
	})
}

func TestPrivateHistoryStaysOutOfAPublicRoom(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("POST /rooms/r/import", history("public", message(1, "ann", ""), end))
		newer := history("private", message(2, "ann", ""), end)
		admin.expect("POST /rooms/r/import", newer, code("conflict"), "widen")
		admin.expect("GET /rooms/r/messages", "", "old 1", "!old 2")
		admin.expect("POST /rooms/r/import", strings.Replace(newer, "{", `{"readers":"widen",`, 1), `"added":1`)
	})
}

func TestPicturesOfAHistoryGetPreviews(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		picture := []byte(chat.Picture(t, 64, 32))
		withFile := func(id int) string {
			return message(id, "ann", fmt.Sprintf(`,"files":[{"name":"a.png","size":%d,"sha256":"%x"}]`, len(picture), sha256.Sum256(picture))) +
				"\n" + `{"bytes":"` + base64.StdEncoding.EncodeToString(picture) + `"}`
		}
		admin.expect("POST /rooms/dm~ann~bob/import", history("direct", withFile(1), end))
		admin.expect("POST /rooms/dm~ann~bob/import", history("direct", withFile(1), withFile(2), end), `"added":1`)
		if got := admin.as("bob").expect("GET /rooms/dm~ann~bob/files", "", `"width":64`); strings.Count(got, "blurhash") != 2 {
			t.Errorf("the files are %s", got)
		}
	})
}

func TestUserWritesDuringAnImport(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("POST /rooms/r/import", history("public", members, end))
		ann := admin.as("ann")
		r, w := io.Pipe()
		go func() {
			defer w.Close()
			fmt.Fprint(w, history("public", message(1, "bob", ""), message(2, "bob", `,"thread":1`), strings.Repeat(" ", 1<<16)))
			sim.Stall(time.Second)
			chat.Request(t, ann.node, ann.token, "POST /rooms/r/messages", `{"data":{"text":"live"}}`)
			fmt.Fprint(w, end)
		}()
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+admin.node.At().Web+"/api/v1/rooms/r/import", r)
		request.Header.Set("Authorization", "Bearer "+admin.token)
		answer, err := webtest.Client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		ann.expect("GET /rooms/r/export", "", "live", `"thread":2,"meta":{"import_id":"2"}`)
	})
}

func TestExportReturnsToItsDeletedRoom(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann, bob := admin.as("ann"), admin.as("bob")
		ann.expect("POST /rooms", `{"room":"r","kind":"public"}`)
		bob.expect("POST /rooms/r/join", "")
		ann.expect("POST /rooms/r/messages", `{"data":{"text":"root","thread":2}}`)
		ann.expect("POST /rooms/r/messages", `{"thread":2,"reply_to":2,"data":{"text":"answer"}}`)
		ann.expect("POST /rooms/r/messages?type=edit", `{"target":3,"data":{"text":"better"}}`)
		ann.expect("POST /rooms/r/pin", `{"seq":2}`)
		ann.expect("PUT /rooms/r/state/k", `{"data":1}`)
		bob.expect("POST /rooms/r/read", `{"seq":2}`)
		export := admin.expect("GET /rooms/r/export", "", `"head":5`)
		sim.Sleep(t, time.Second)
		admin.expect("DELETE /rooms/r", "")
		admin.expect("POST /rooms/r/import", export)
		admin.expect("GET /rooms/r/export", "", `"pinned":[7]`, `"head":10`, `"reply_to":7,"thread":7`, `"target":8`, `"target":7`, `"root","thread":2`, `!"seq":5`)
		bob.expect("GET /rooms?consistency=strong", "", `"read":7,"unread":1`)
		bob.expect("GET /rooms/r/messages?thread=7", "", "better")
	})
}

// The imported rooms have the newest positions, and times between those of the other messages.
func TestSearchIsNewestFirstInManyRooms(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann := admin.as("ann")
		ann.expect("POST /rooms/live/messages", `{"data":{"text":"a dragon"}}`)
		want := []string{"live"}
		for i := range 60 {
			room, lines := fmt.Sprint("r", i*7%60), []string{}
			for id := 1; id <= 200; id++ {
				lines = append(lines, message(1000*id+60-i, "bob", ""))
			}
			if i%10 == 0 {
				lines[0], want = strings.Replace(lines[0], "old", "dragon", 1), append(want, room)
			}
			admin.expect("POST /rooms/"+room+"/import", history("private", append(lines, members, end)...), `"done":true`)
		}
		sim.Settle()
		var got []string
		for cursor, more := "", true; more; {
			var page struct {
				Messages []struct{ Room string }
				Next     string
			}
			if err := json.Unmarshal([]byte(ann.expect("GET /search?q=dragon&limit=3&cursor="+cursor, "")), &page); err != nil {
				t.Fatal(err)
			}
			if len(page.Messages) != min(3, len(want)-len(got)) {
				t.Fatalf("after %v, a page has %v", got, page.Messages)
			}
			for _, m := range page.Messages {
				got = append(got, m.Room)
			}
			cursor, more = page.Next, page.Next != ""
		}
		if !slices.Equal(got, want) {
			t.Errorf("found %v, want %v", got, want)
		}
	})
}

func TestOlderFileIsNotDroppedInSilence(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		file := func(ids ...int) string {
			var lines []string
			for _, id := range ids {
				lines = append(lines, message(id, "ann", ""))
			}
			return history("private", append(lines, members, end)...)
		}
		admin.expect("POST /rooms/r/import", file(10, 11, 30, 31), `"added":4`)
		for _, older := range []string{file(1, 2), file(20, 21), file(11, 20, 40)} {
			admin.expect("POST /rooms/r/import", older, code("conflict"), "merge the files")
		}
		admin.expect("POST /rooms/r/import", file(30, 31, 40), `"skipped":2`, `"added":1`)
		admin.expect("DELETE /rooms/r/messages/1", "")
		admin.expect("DELETE /rooms/r/messages/5", "")
		admin.expect("POST /rooms/r/import", file(10, 11, 30, 31, 40), `"skipped":5`, `"done":true`)
		admin.expect("POST /rooms/r/import", file(20), code("conflict"))
		admin.expect("POST /rooms/r/import", file(1, 2), code("conflict"))
	})
}

func TestHistoryKeepsBansAndMutes(t *testing.T) {
	const forever = `9007199254740991}}`
	file := history("public", message(1, "ann", ""), members, `{"member":{"user":"troll","banned_until":`+forever,
		`{"member":{"user":"loud","muted_until":`+forever,
		fmt.Sprintf(`{"member":{"user":"free","banned_until":%d}}`, past), end)
	asAdmin(t, func(t *testing.T, admin caller) {
		negative := history("public", `{"member":{"user":"troll","banned_until":-1}}`, end)
		admin.expect("POST /rooms/r/import", negative, code("bad_payload"), "9007199254740991")
		admin.expect("POST /rooms/r/import", file, `"done":true`)
		admin.expect("GET /rooms/r/members", "", "loud", "free", "!troll")
		admin.expect("GET /rooms/r/bans", "", "troll", "!free")
		troll, loud := admin.as("troll"), admin.as("loud")
		troll.expect("POST /rooms/r/messages", hello, code("banned"))
		loud.expect("POST /rooms/r/messages", hello, code("muted"))
		loud.expect("GET /rooms/r/messages", "", "old 1")

		admin.expect("POST /rooms/r/unban", `{"user":"troll"}`)
		admin.expect("POST /rooms/r/unmute", `{"user":"loud"}`)
		admin.expect("POST /rooms/r/import", file, `"done":true`)
		admin.expect("GET /rooms/r/bans", "", "!troll")
		admin.expect("GET /rooms/r/members", "", "!troll")
		loud.expect("POST /rooms/r/messages", hello, `"seq"`)
	})
}

// Older nodes would take the muted user for an ordinary member.
func TestImportedMutesFromLevel9(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		admin := caller{t: t, node: testcluster.Start(t, testcluster.Options{Level: 8})}.as("admin")
		file := history("private", message(1, "ann", ""), `{"member":{"user":"loud","muted_until":9007199254740991}}`, end)
		admin.expect("POST /rooms/r/import", file, `"code"`, "upgrade")
		admin.as("loud").expect("POST /rooms/r/messages", hello, `"code"`)
	})
}

func TestHistoryCleansNamesAsRoomPutDoes(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		long := strings.Repeat("x", 300)
		file := history(`private","name":"Red\nbike `+long, message(1, "ann", `,"name":"Ann\u202e `+long+`"`),
			message(2, "bob", `,"name":" "`), members, end)
		admin.expect("POST /rooms/r/import", file, `"added":2`)
		admin.expect("GET /rooms/r", "", `"name":"Red bike xxx`)
		admin.expect("GET /rooms/r/messages", "", `"name":"Ann xxx`, `!"name":" "`)
	})
}
