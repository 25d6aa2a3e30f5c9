package storage

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// A deletion removes the name from all entries of a room; with Erase it removes the content too. Numbers and positions
// stay.
func TestDeletion(t *testing.T) {
	for _, mode := range []command.DeleteMode{command.Anonymise, command.Erase} {
		t.Run(string(mode), func(t *testing.T) {
			fs := vfs.NewMem()
			l := newLog(t, openOn(t, fs))
			l.done(say("r", "olga", "hello ann"))                                                       // 1
			l.done(&command.Join{Room: room("r"), By: from("ann")})                                     // 2
			first := say("r", "ann", `br}ace "quoted"`)                                                 //
			first.From.Name, first.Device, first.Collapse, first.CID = `A "}" nn`, "phone", "key", "c1" //
			l.done(first)                                                                               // 3
			l.done(&command.Append{
				Room: room("r"), From: from("ann"), Type: TypeEdit, Target: 3, Tail: []byte(`,"target":3,"data":{"text":"edited"}`),
			}) // 4
			l.done(&command.Append{
				Room: room("r"), From: from("ann"), Type: TypeReaction, Target: 1, Emoji: "x", Tail: []byte(`,"target":1,"data":{"emoji":"x"}`),
			}) // 5
			for _, key := range []string{"set", "gone"} {
				l.done(&command.SetState{Room: room("r"), From: from("ann"), Key: key, Data: []byte(`{"from":{"user":"ann"}}`)})
			}
			l.done(&command.SetState{Room: room("r"), From: from("ann"), Key: "gone"})
			l.done(&command.SetState{Room: room("r"), From: from("olga"), Key: "other", Data: []byte(`{"from":{"user":"ann"}}`)})
			l.done(&command.Moderate{Room: room("r"), By: from("olga"), Act: command.ActMute, User: "ann", Seconds: 1, Reason: `"user":"ann"`}) // 6
			l.done(&command.Moderate{Room: room("r"), By: from("olga"), Act: command.ActAnnounce, Data: []byte(`{"user":"ann"}`)})              // 7
			l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: mode})
			all, err := l.s.Deletions(9)
			if err != nil || len(all) != 1 || all[0].Mode != mode || all[0].Run != 1 {
				t.Fatalf("%+v, %v", all, err)
			}
			l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Leave: []string{"r", "none"}, To: command.DeletedTo{Room: "q"}}) // 8: left
			page := &command.DeletePage{
				Key: someone("ann"), Run: 1, Room: "r", Entries: []uint64{1, 2, 3, 4, 5, 6, 7, 8, 99}, To: command.DeletedTo{Room: "r", Seq: 9},
				States: []string{"set", "gone", "other", "none"},
			}
			l.done(page)
			l.done(page) // as another leader would
			if all, _ := l.s.Deletions(9); len(all) != 1 || all[0].To != page.To {
				t.Errorf("how far it is: %+v", all)
			}
			l.done(&command.DeletePage{Key: someone("ann"), Run: 1, Done: true})
			del := l.do(&command.Append{Room: room("r"), From: from("olga"), Type: TypeDelete, Target: 3, Tail: []byte(`,"target":3,"data":{}`)})
			if (del.Outcome == command.Conflict) != (mode == command.Erase) {
				t.Errorf("a message of one who is gone is deleted: %v", del.Outcome)
			}
			check := func() {
				t.Helper()
				entries, err := l.s.View(room("r")).Page(1, 8, 99, 1<<20)
				if err != nil || len(entries) != 8 {
					t.Fatalf("%d, %v", len(entries), err)
				}
				for _, e := range entries {
					named := strings.Contains(string(e.JSON), `"ann"`) || strings.Contains(string(e.JSON), `\" nn`)
					if quoted := e.Seq == 7; e.User == "ann" || named != quoted && e.Seq != 1 {
						t.Errorf("%d still has the name: %s", e.Seq, e.JSON)
					}
				}
				if got := string(entries[1].JSON); !strings.HasSuffix(got, `"from":{"user":"deleted~","deleted":true},"data":{"event":"joined","user":"deleted~"}}`) {
					t.Error(got)
				}
				if mode == command.Anonymise {
					if got := string(entries[3].JSON); !strings.Contains(got, "target") {
						t.Error(got)
					}
				} else if got := string(entries[3].JSON); !strings.HasSuffix(got, `,"target":3,"data":{},"deleted":true}`) {
					t.Error(got)
				}
				for key, want := range map[string]string{
					"set":   map[command.DeleteMode]string{command.Anonymise: `"ver":1,"seq":5,"ts":1000000,"from":{"user":"deleted~","deleted":true},"data":{"from":{"user":"ann"}}}`, command.Erase: `"ver":2,"seq":8,"ts":1000000,"from":{"user":"deleted~","deleted":true},"deleted":true}`}[mode],
					"gone":  `"ver":2,"seq":5,"ts":1000000,"from":{"user":"deleted~","deleted":true},"deleted":true}`,
					"other": `"ver":1,"seq":5,"ts":1000000,"from":{"user":"olga","role":"owner"},"data":{"from":{"user":"ann"}}}`,
				} {
					if v, err := l.s.State(room("r"), key); err != nil || !strings.HasSuffix(string(v.JSON), want) {
						t.Errorf("state %s is %s, %v, want %s", key, v.JSON, err, want)
					}
				}
				if f, err := l.s.Fold(room("r"), 1); err != nil || len(f.Reactions) > 0 {
					t.Errorf("a reaction is left: %+v, %v", f, err)
				}
				if ms, err := l.s.Members(room("r"), "", 9); err != nil || len(ms) != 1 {
					t.Errorf("members: %v, %v", ms, err)
				}
			}
			check()
			if err := l.s.Close(); err != nil {
				t.Fatal(err)
			}
			if _, found := faults(t, fs); len(found) > 0 {
				t.Error(errors.Join(found...))
			}
			l.s = openOn(t, fs)
			check()
			if err := l.s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// A deleted user has no inbox, is not a contact of anyone, and gets no notifications.
func TestDeletedUserLeavesContacts(t *testing.T) {
	l := newTestLog(t)
	ann, bob := someone("ann"), someone("bob")
	for _, k := range []UserKey{ann, bob} {
		l.done(&command.PutUser{Key: k, By: from(k.User), Register: true, Name: new(k.User), Fold: k.User})
	}
	for _, c := range []*command.Contact{{NS: ann.NS, User: "ann", Other: "bob", On: true}, {NS: ann.NS, User: "bob", Other: "ann", On: true}} {
		l.done(c)
		l.carry()
	}
	l.done(&command.Block{NS: ann.NS, User: "ann", Other: "eve", On: true})
	l.done(&command.Contact{NS: ann.NS, User: "cat", Name: "Cat", Other: "ann", On: true}) // an unanswered request
	l.done(&command.Contact{NS: ann.NS, User: "ann", Name: "Ann", Other: "dan", On: true})
	l.carry()
	l.done(&command.DeleteUser{Key: ann, By: from("ann"), Mode: command.Erase})
	l.carry()
	if mutual, err := l.s.MutualContacts(ann.NS, "ann", "bob"); err != nil || mutual {
		t.Errorf("still contacts: %v", err)
	}
	for _, other := range []string{"bob", "cat", "dan"} {
		if st, err := l.s.ContactStatus(ann.NS, other, "ann"); err != nil || st != ContactNone {
			t.Errorf("%s and the deleted one: %s, %v", other, st, err)
		}
		k := command.InboxLog(ann.NS, other)
		r, err := l.s.Room(k)
		if err != nil {
			t.Fatal(err)
		}
		page := &command.DeletePage{Key: ann, Run: 1, Room: k.Room, To: command.DeletedTo{Room: k.Room, Seq: r.Head.Seq}}
		for seq := r.Head.First; seq <= r.Head.Seq; seq++ {
			page.Entries = append(page.Entries, seq)
		}
		l.done(page)
		l.done(page)
		all, err := l.s.View(k).Page(1, r.Head.Seq, 99, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range all {
			gone := e.Seq == r.Head.Seq
			if named := strings.Contains(string(e.JSON), `"user":"ann"`); named != gone || strings.Contains(string(e.JSON), "Ann") || !json.Valid(e.JSON) {
				t.Errorf("%s is told: %s", other, e.JSON)
			}
			if want := `"data":{"user":"ann","event":"withdrawn","status":"none"}`; gone && !strings.Contains(string(e.JSON), want) {
				t.Errorf("%s is told at last: %s", other, e.JSON)
			}
		}
	}
	if r := l.do(&command.DeleteUser{Key: ann, By: from("ann"), Mode: command.Anonymise}); !r.Present {
		t.Errorf("anonymise after erase: %+v", r)
	}
	l.done(&command.DeleteUser{Key: bob, By: from("bob"), Mode: command.Anonymise})
	if r := l.do(&command.DeleteUser{Key: bob, By: from("bob"), Mode: command.Erase}); r.Outcome != command.Conflict || !strings.Contains(r.Detail, "anonymise") {
		t.Errorf("erase after anonymise: %+v", r)
	}
	if blocked, err := l.s.Blocked(ann.NS, "ann", "eve"); err != nil || blocked {
		t.Errorf("still blocks: %v", err)
	}
	if r, err := l.s.Room(command.InboxLog(ann.NS, "ann")); err != nil || r != nil {
		t.Errorf("the inbox is there: %+v, %v", r, err)
	}
	if r := l.do(&command.Contact{NS: ann.NS, User: "ann", Other: "bob", On: true}); r.Outcome != command.Forbidden {
		t.Errorf("a deleted user adds a contact: %+v", r)
	}
	l.done(&command.Contact{NS: ann.NS, User: "cat", Other: "ann"})
	l.done(&command.Contact{NS: ann.NS, User: "cat", Other: "ann", On: true})
	l.carry()
	if r, err := l.s.Room(command.InboxLog(ann.NS, "ann")); err != nil || r != nil {
		t.Errorf("a deleted user is told: %+v, %v", r, err)
	}
}

func TestNamespacesTakeTurnsWithDeletions(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Newest)
	for login := range strings.FieldsSeq("a/u1 a/u2 a/u3 a-b/u1 b/u1 b/u2 b/u3") {
		ns, user, _ := strings.Cut(login, "/")
		l.done(&command.DeleteUser{Key: UserKey{NS: ns, User: user}, By: from(user), Mode: command.Erase})
	}
	var next []string
	for _, d := range noError(l.s.Deletions(2)) {
		next = append(next, d.Key.NS+"/"+d.Key.User)
	}
	if got := strings.Join(next, " "); got != "a/u1 a/u2 a-b/u1 b/u1 b/u2" {
		t.Errorf("the next deletions are %s", got)
	}
}
