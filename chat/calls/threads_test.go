package calls

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// answer posts a message in a thread of the room pub. more has further members of the envelope.
func (r *rig) answer(user string, thread uint64, more string) uint64 {
	r.t.Helper()
	return r.send(user, fmt.Sprintf(`{"data":{"text":"a"},"thread":%d%s}`, thread, more))
}

// expectPage checks a page of the room pub. It has the seq of each message. With answers, count, last, its writer and
// unread follow in parentheses.
func (r *rig) expectPage(user, method, params, want string) {
	r.t.Helper()
	var page struct {
		More     bool
		Messages []struct {
			Seq     uint64
			Answers *struct {
				Count, Unread uint64
				Last          struct {
					Seq  uint64
					From Sender
				}
			}
		}
	}
	if err := json.Unmarshal([]byte(r.must(user, method, `{"room":"pub"`+params+`}`)), &page); err != nil {
		r.t.Fatal(err)
	}
	var got []string
	for _, m := range page.Messages {
		shown := fmt.Sprint(m.Seq)
		if a := m.Answers; a != nil {
			shown += fmt.Sprintf("(%d %d %s %d)", a.Count, a.Last.Seq, a.Last.From.User, a.Unread)
		}
		got = append(got, shown)
	}
	if page.More {
		got = append(got, "more")
	}
	if strings.Join(got, " ") != want {
		r.t.Errorf("%s %s%s: %v, want %s", user, method, params, got, want)
	}
}

func (r *rig) expectTimeline(user, want string) {
	r.t.Helper()
	r.expectPage(user, "history", `,"view":"timeline"`, want)
}

// threadRig returns a rig whose room pub has the message 1 of its owner alice.
func threadRig(t *testing.T) *rig {
	r := newestRig(t).rooms()
	r.post("alice", "pub", "first")
	return r
}

func TestAnswersAreCountedAtTheFirstMessage(t *testing.T) {
	r := threadRig(t)
	r.answer("bob", 1, "")
	r.answer("alice", 1, `,"meta":{"in_room": false}`)
	r.answer("cat", 1, `,"meta":{"in_room" : true}`)
	r.expectTimeline("alice", "1(3 4 cat 2) 4")
	r.expectTimeline("", "1(3 4 cat 0) 4")
	r.expectPage("alice", "history", "", "1(3 4 cat 2) 2 3 4")
	r.expectPage("alice", "history", `,"view":"log"`, "1 2 3 4")
	r.expectPage("alice", "history", `,"view":"timeline","thread":1`, "1(3 4 cat 2) 2 3 4")

	for _, seq := range []string{"2", "1"} { // a mark does not move back
		if got := r.must("alice", "threads.read", `{"room":"pub","thread":1,"seq":`+seq+`}`); got != `{"room":"pub","thread":1,"read":2,"unread":1}` {
			t.Error(got)
		}
	}
	want := `"answers":{"count":3,"last":{"seq":4,"ts":TS,"from":{"user":"cat"}},"unread":1,"read":2}}`
	if got := stamps(r.must("alice", "threads.list", `{"room":"pub"}`)); !strings.Contains(got, want) {
		t.Error(got)
	}
	for _, c := range []struct {
		user, params string
		want         problem.Code
	}{{"eve", `"thread":1,"seq":2`, problem.NotMember}, {"alice", `"thread":0,"seq":2`, problem.BadPayload}} {
		if _, p := r.call(c.user, "threads.read", `{"room":"pub",`+c.params+`}`); p == nil || p.Code != c.want {
			t.Errorf("%+v: %v", c, p)
		}
	}
}

func TestMessagesThatAreNoAnswersStayInTheTimeline(t *testing.T) {
	r := threadRig(t)
	r.answer("bob", 1, "")
	r.must("bob", "room.join", `{"room":"pub"}`)
	for _, thread := range []uint64{2, 3, 6, 8} { // an answer, an event, itself, a later message
		r.answer("bob", thread, "")
	}
	r.post("alice", "pub", "named too early")
	r.answer("cat", 8, "")
	r.expectTimeline("alice", "1(1 2 bob 1) 3 4 5 6 7 8(1 9 cat 1)")
	r.must("alice", "mod.delete", `{"room":"pub","seq":9}`)
	r.expectTimeline("alice", "1(1 2 bob 1) 3 4 5 6 7 8")
}

func TestAnswersEnd(t *testing.T) {
	r := threadRig(t)
	r.answer("bob", 1, "")
	r.answer("cat", 1, `,"collapse_key":"k"`)
	r.answer("cat", 1, `,"collapse_key":"k"`)
	r.answer("dan", 1, `,"ttl":5`)
	r.answer("eve", 1, "")
	r.expectTimeline("alice", "1(4 6 eve 4)")
	r.must("alice", "mod.delete", `{"room":"pub","seq":6}`)
	r.expectTimeline("alice", "1(3 5 dan 3)")
	r.log.Now += 10_000
	r.log.Apply(&command.Marks{})
	r.expectTimeline("alice", "1(2 4 cat 2)")
	r.log.Apply(&command.ExpireMessages{Room: key("pub"), Seqs: []uint64{5}})
	r.expectTimeline("alice", "1(2 4 cat 2)")
	for user, mode := range map[string]command.DeleteMode{"cat": command.Erase, "bob": command.Anonymise} {
		account := storage.UserKey{NS: "chat", User: user}
		r.log.Apply(&command.DeleteUser{Key: account, By: command.Actor{User: "admin", Admin: true}, Mode: mode})
		r.log.Apply(&command.DeletePage{Key: account, Run: 1, Room: "pub", Entries: []uint64{2, 3, 4}, Done: true})
	}
	r.expectTimeline("alice", "1(1 2 deleted~ 1)")
	r.must("alice", "mod.delete", `{"room":"pub","seq":2}`)
	r.expectTimeline("alice", "1")
	r.expectPage("alice", "threads.list", "", "")
}

func TestAnswersOutliveTheirFirstMessage(t *testing.T) {
	r := threadRig(t)
	r.send("alice", `{"data":{},"type":"note","ttl":5}`)
	r.send("alice", `{"data":{},"type":"note","collapse_key":"k"}`)
	for thread := range uint64(3) {
		r.answer("bob", thread+1, "")
	}
	r.expectPage("alice", "threads.list", `,"limit":2`, "3(1 6 bob 1) 2(1 5 bob 1) more")
	r.expectPage("alice", "threads.list", `,"after":5`, "1(1 4 bob 1)")

	r.must("alice", "mod.delete", `{"room":"pub","seq":1}`)
	r.answer("cat", 1, "")
	r.log.Now += 10_000
	r.send("alice", `{"data":{},"type":"note","collapse_key":"k"}`)
	r.expectTimeline("alice", "1(2 8 cat 2) 5 6 9")
	r.expectPage("alice", "threads.list", "", "1(2 8 cat 2)")

	r.log.Apply(&command.Trim{Room: key("pub"), Upto: 4, MaxCount: 1})
	r.answer("cat", 1, "")
	r.expectTimeline("alice", "5 6 8 9 10")
	r.expectPage("alice", "history", `,"thread":1`, "8 10")
	r.expectPage("alice", "threads.list", "", "")
}

func TestAnswersToAHiddenMessageAreInTheTimeline(t *testing.T) {
	r := threadRig(t)
	r.answer("bob", 1, "")
	r.must("alice", "room.clear", `{"room":"pub"}`)
	r.answer("bob", 1, "")
	r.expectTimeline("alice", "3")
	r.expectPage("alice", "history", `,"thread":1`, "3")
	r.expectPage("alice", "history", `,"thread":1,"after":0`, "3")
	r.expectPage("alice", "threads.list", "", "")
	r.expectTimeline("bob", "1(2 3 bob 0)")
}

func TestAnswersFromLevel2(t *testing.T) {
	r := newRigAt(t, 2, nil).rooms()
	r.post("alice", "pub", "first")
	r.answer("bob", 1, "")
	r.log.Apply(&command.RaiseLevel{Level: since.Floor})
	r.expectTimeline("alice", "1 2")
	r.answer("cat", 1, "")
	r.expectTimeline("alice", "1(1 3 cat 1) 2")
	r.expectPage("alice", "history", `,"thread":1`, "1(1 3 cat 1) 2 3")
	r.must("alice", "mod.delete", `{"room":"pub","seq":2}`)
	r.expectTimeline("alice", "1(1 3 cat 1) 2")
}

func TestThreadsAfterImportAndNewEra(t *testing.T) {
	r := threadRig(t)
	for _, user := range []string{"bob", "alice", "cat", "dan"} {
		r.answer(user, 1, "")
	}
	r.must("alice", "threads.read", `{"room":"pub","thread":1,"seq":2}`)
	r.must("alice", "mod.delete", `{"room":"pub","seq":5}`)
	other := newestRig(t)
	other.importFrom(r, "pub")
	other.expectTimeline("alice", "1(3 4 cat 1)")

	if err := r.log.Store.NewEra(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)); err != nil {
		t.Fatal(err)
	}
	r.answer("bob", 1, "")
	r.answer("bob", 50, "") // a skipped number
	r.expectTimeline("alice", "1(4 252460800000002 bob 2) 252460800000001 252460800000003")
	r.expectPage("alice", "history", `,"thread":1,"after":3`, "4 252460800000002")
	r.expectPage("alice", "history", `,"thread":50,"after":0`, "252460800000003")
}

func TestThreadMarksEndWithTheMembership(t *testing.T) {
	r := threadRig(t)
	r.answer("cat", 1, "")
	r.must("bob", "room.join", `{"room":"pub"}`)
	r.answer("cat", 1, "")
	r.expectTimeline("bob", "1(2 4 cat 1) 3")
	r.must("bob", "threads.read", `{"room":"pub","thread":1,"seq":99}`)
	r.answer("cat", 1, "")
	r.expectTimeline("bob", "1(3 5 cat 1) 3")
	r.must("bob", "room.leave", `{"room":"pub"}`)
	if marks, err := r.log.Store.ThreadMarks(key("pub"), "bob"); err != nil || marks.ReadIn(1) != 0 {
		t.Error(marks, err)
	}
	r.must("alice", "room.delete", `{"room":"pub"}`)
	r.must("alice", "room.create", `{"room":"pub","kind":"public"}`)
	r.answer("cat", 1, "")
	r.expectTimeline("alice", "7")
	r.expectPage("alice", "threads.list", "", "")
}

func TestWorkForAThreadIsBounded(t *testing.T) {
	r := threadRig(t)
	r.post("alice", "pub", "second")
	for range 150 {
		r.answer("bob", 1, "")
	}
	r.answer("bob", 2, "")
	read := 0
	r.readEntries = func(v storage.View, from, to uint64, limit, maxBytes int) ([]*storage.Entry, error) {
		es, err := v.Page(from, to, limit, maxBytes)
		read += len(es)
		return es, err
	}
	r.expectPage("alice", "threads.list", "", "2(1 153 bob 1) 1(150 152 bob 100)")
	r.expectPage("alice", "history", `,"thread":2`, "2(1 153 bob 1) 153")
	if read == 0 || read > 7 {
		t.Errorf("%d entries were read", read)
	}
}

// The filter thread finds by the index what it finds in the log, wherever level 3 began.
func TestThreadIndexMatchesTheLog(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := newRigAt(t, 2, nil).rooms()
		defer r.log.Store.Close()
		threads := rapid.SliceOfN(rapid.Uint64Range(0, 3), 1, 20).Draw(rt, "threads")
		raise := rapid.IntRange(0, len(threads)).Draw(rt, "raise")
		for i, thread := range threads {
			if i == raise {
				r.log.Apply(&command.RaiseLevel{Level: 3})
			}
			if thread == 0 || i < raise && thread > uint64(i) {
				r.post("bob", "pub", "x")
			} else {
				r.answer("bob", thread, "")
			}
		}
		r.log.Apply(&command.RaiseLevel{Level: since.Floor})
		in := HistoryInput{Room: "pub", Limit: rapid.IntRange(1, 5).Draw(rt, "limit")}
		in.Thread = rapid.Uint64Range(1, 3).Draw(rt, "thread")
		for _, back := range []bool{false, true} {
			in.View = ViewLog
			want := pages(rt, r.Calls, in, back)
			in.View = ViewChat
			if got := pages(rt, r.Calls, in, back); !slices.Equal(got, want) {
				rt.Fatalf("backwards %v: %v, want %v", back, got, want)
			}
		}
	})
}
