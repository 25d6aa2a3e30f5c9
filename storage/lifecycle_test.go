package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// changeOf returns an edit, a reaction or a delete with a word in its data. The user root is an admin.
func changeOf(r RoomKey, user, typ string, target uint64, word string) *command.Append {
	return &command.Append{
		Room: r, From: command.Actor{User: user, Admin: user == "root"}, Type: typ, Target: target, Emoji: word,
		Tail: fmt.Appendf(nil, `,"target":%d,"data":{"emoji":%q}`, target, word),
	}
}

// counted makes a reaction one without an entry.
func counted(c *command.Append) *command.Append {
	c.Many = true
	return c
}

func replyTo(c *command.Append, seq uint64) *command.Append {
	c.ReplyTo, c.Tail = seq, fmt.Appendf(nil, `,"reply_to":%d%s`, seq, c.Tail)
	return c
}

func withTTL(c *command.Append, seconds int64) *command.Append {
	c.TTL = seconds
	return c
}

// atLevels runs f with a new log at level 2, and at level 3.
func atLevels(t *testing.T, f func(l *testLog, level int)) {
	for _, level := range []int{2, 3} {
		l := newTestLog(t)
		l.boot("a")
		l.raise(level)
		f(l, level)
	}
}

func (l *testLog) allEntries(k RoomKey) []*Entry {
	l.t.Helper()
	es, err := l.s.View(k).Page(1, 1<<20, 1<<20, 1<<30)
	if err != nil {
		l.t.Fatalf("entries: %v", err)
	}
	return es
}

func TestEarlyReplyLowersNoCountFromLevel3(t *testing.T) {
	atLevels(t, func(l *testLog, level int) {
		l.as("a", replyTo(say("r", "ann", "early"), 2), say("r", "bob", "target"), replyTo(say("r", "cat", "re"), 2), deleteOf("ann", 1))
		if f, err := l.s.Fold(room("r"), 2); err != nil || f.Replies != countIf(level == 3) {
			t.Errorf("level %d: %d replies, %v", level, f.Replies, err)
		}
	})
}

func TestImportEndsWithItsRoomFromLevel3(t *testing.T) {
	atLevels(t, func(l *testLog, level int) {
		admin := command.Actor{User: "root", Admin: true}
		l.done(&command.Import{Room: room("r"), By: admin, From: 1, Lines: []command.ImportLine{{Room: &command.ImportRoom{Kind: command.Public}}}})
		l.done(&command.RoomDelete{Room: room("r"), By: admin})
		if p, err := l.s.Import(room("r")); err != nil || (p == nil) != (level == 3) {
			t.Errorf("level %d: %+v, %v", level, p, err)
		}
	})
}

// Readers hide edits and reactions at both levels. Only from level 3 on these also expire after retention took their message.
func TestChangesExpireWithTheirMessage(t *testing.T) {
	r := room("r")
	atLevels(t, func(l *testLog, level int) {
		l.as("a", withTTL(say("r", "ann", "x"), 5), changeOf(r, "ann", TypeEdit, 1, "x"), changeOf(r, "bob", TypeReaction, 1, "x"))
		before, after := View{store: l.s, room: r, now: l.now + 4999}, View{store: l.s, room: r, now: l.now + 5000}
		isGone := func(v View, e *Entry) bool {
			got, err := v.Get(e.Seq)
			return got == nil && err == nil
		}
		for _, e := range l.allEntries(r) {
			if isGone(before, e) || !isGone(after, e) {
				t.Errorf("level %d: %s does not expire after 5 s", level, e.JSON)
			}
			if stub, _ := after.Record().Stored(e.Seq); strings.Contains(string(stub.JSON), `"x"`) {
				t.Errorf("level %d: the stub is %s", level, stub.JSON)
			}
		}
		l.done(&command.Trim{Room: r, Upto: 1, MaxCount: 1})
		for _, e := range l.allEntries(r) {
			if got := isGone(after, e); got != (level == 3) {
				t.Errorf("level %d: without its message, %s has expired: %v", level, e.JSON, got)
			}
		}
	})
}

// The leader finds each expired message once, among other entries and in several blocks. Unread counts do not change by it.
func TestExpiredMessagesAreFound(t *testing.T) {
	atLevels(t, func(l *testLog, level int) {
		r := room("r")
		l.as("a", say("r", "ann", "first"), &command.Join{Room: r, By: from("bob")})
		var cmds []command.Command
		for i := range 2*removedBlock + 9 {
			m := withTTL(say("r", "ann", "x"), []int64{0, 5, 5, 9}[i%4])
			if i%4 == 1 && level == 3 {
				m.Collapse = "k"
			}
			cmds = append(cmds, m, changeOf(r, "bob", TypeReaction, 1, "x"))
			cmds[len(cmds)-1].(*command.Append).Off = i%3 == 0
		}
		l.as("a", cmds...)
		l.done(&command.Trim{Room: r, Upto: 9, MaxCount: 1})
		l.raise(3)
		l.now += 5000
		l.done(&command.Marks{})
		_, before := l.unread("bob")
		var want []uint64
		for _, e := range l.allEntries(r) {
			if e.Expiry == l.now {
				want = append(want, e.Seq)
			}
		}
		for _, want := range [][]uint64{want, nil} {
			var got []uint64
			now, _ := l.s.Room(r)
			if err := l.s.ExpiredMessages(now, l.now, func(seqs []uint64) bool {
				got = append(got, seqs...)
				l.done(&command.ExpireMessages{Room: r, Seqs: seqs})
				return true
			}); err != nil || !slices.Equal(got, want) {
				t.Errorf("written at level %d: found %v, want %v: %v", level, got, want, err)
			}
		}
		l.done(&command.ExpireMessages{Room: r, Seqs: []uint64{0, 10, 11, 12, 13, 14, 15, 16, 17, 1 << 40}})
		for _, e := range l.allEntries(r) {
			if (e.Erased > 0) != slices.Contains(want, e.Seq) {
				t.Errorf("written at level %d: %s", level, e.JSON)
			}
		}
		if _, after := l.unread("bob"); after != before || after == 0 {
			t.Errorf("written at level %d: %d unread, then %d", level, before, after)
		}
	})
}

// finishDeletion does the leader's part in the deletion of a user, for the entries of some logs.
func (l *testLog) finishDeletion(t *testing.T, logs ...RoomKey) {
	all, err := l.s.Deletions(1)
	if err != nil || len(all) != 1 {
		t.Fatalf("deletions %v, %v", all, err)
	}
	del := all[0]
	for _, k := range logs {
		l.done(&command.DeletePage{Key: del.Key, Run: del.Run, Room: k.Room, Entries: []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9}})
	}
	if err := l.s.RecordsNaming(t.Context(), del.Key, func(keys [][]byte) error {
		if l.s.Has(since.ThoroughErasure) { // an older leader had no such command
			l.done(&command.ForgetUser{Key: del.Key, Run: del.Run, Keys: keys})
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	l.done(&command.DeletePage{Key: del.Key, Run: del.Run, Done: true})
}

func TestErasureTakesAllWordsFromLevel3(t *testing.T) {
	r, inbox, ann := room("r"), command.InboxLog("chat", "cat"), from("ann")
	words := []string{"announcement!", "reason!", "reaction!", "delete!", `["ann"]`, "counted!", "retained!", "memory!", "will!"}
	left := func(l *testLog) []string {
		all := ""
		for _, e := range append(l.allEntries(r), l.allEntries(inbox)...) {
			all += string(e.JSON)
		}
		recent, _ := l.s.PlainRecent(nil, 1, 9)
		retained, _, _ := l.s.Retained("#", "")
		for _, m := range append(recent, retained...) {
			all += string(m.Payload)
		}
		f, _ := l.s.Fold(r, 1)
		all += fmt.Sprint(f.Reactions)
		return slices.DeleteFunc(slices.Clone(words), func(w string) bool { return !strings.Contains(all, w) })
	}
	for _, mode := range []command.DeleteMode{command.Erase, command.Anonymise} {
		atLevels(t, func(l *testLog, level int) {
			mention := say("r", "bob", "hi")
			mention.Tail = append([]byte(`,"mentions":["ann"]`), mention.Tail...)
			device := SessionID{NS: "chat", User: command.PlainUser + "ann", Client: "c"}
			deletion := &command.DeleteUser{Key: someone("ann"), By: ann, Mode: mode}
			for _, c := range []command.Command{
				&command.RoomCreate{Room: r, By: ann, Kind: command.Public}, mention, say("r", "ann", "hi"),
				&command.Moderate{Room: r, By: ann, Act: command.ActAnnounce, Data: []byte(`"announcement!"`)},
				&command.Moderate{Room: r, By: ann, Act: command.ActInvite, User: "cat", Reason: "reason!"},
				changeOf(r, "ann", TypeReaction, 1, "reaction!"), counted(changeOf(r, "ann", TypeReaction, 1, "counted!")),
				changeOf(r, "ann", TypeDelete, 2, "delete!"),
				&command.PlainPublish{Topic: "t", Payload: []byte("retained!"), Retain: true, Origin: "ann/c"},
				&command.PlainPublish{Topic: "t", Payload: []byte("memory!"), Origin: "ann/c"},
				&command.PlainPublish{Topic: "u", Payload: []byte("stays"), Retain: true, Origin: "anna/c"},
				&command.Take{Session: device, Node: "a", Boot: 1, PlainWill: &command.PlainPublish{Topic: "t", Payload: []byte("will!"), Origin: "ann/c"}},
				deletion, &command.Drop{Session: device},
			} {
				l.done(c)
				l.carry()
			}
			l.finishDeletion(t, r, inbox)
			want := words
			if level == 3 && mode == command.Erase {
				want = nil
			} else if level == 3 {
				want = slices.Concat(words[:4], words[6:8])
			}
			if got := left(l); !slices.Equal(got, want) {
				t.Errorf("%s at level %d leaves %q, want %q", mode, level, got, want)
			}
			if m, err := l.s.PlainAt(3, "u"); err != nil || m == nil {
				t.Errorf("%s at level %d takes the value of another user: %v", mode, level, err)
			}
			if level == 3 {
				return
			}
			l.done(deletion)
			if all, _ := l.s.Deletions(1); len(all) > 0 {
				t.Errorf("%s is repeated at level 2", mode)
			}
			l.raise(3)
			l.done(deletion)
			l.finishDeletion(t, r, inbox)
			if got := left(l); slices.Contains(got, "counted!") || slices.Contains(got, "retained!") != (mode == command.Anonymise) {
				t.Errorf("the repeated %s leaves %q", mode, got)
			}
		})
	}
}

// drawLifeLog generates a log at level 3 in which messages expire and the user a is deleted. Most commands take effect.
func drawLifeLog(t *rapid.T) []logentry.Entry {
	l, r, a := newLog(t, nil), room("r"), someone("a")
	entries := []logentry.Entry{l.entry(l.group("n1", &command.RaiseLevel{Level: 3}))}
	add := func(c command.Command) {
		l.now += 400
		entries = append(entries, l.entry(l.group("n1", c)))
	}
	small := func(name string, most uint64) uint64 { return rapid.Uint64Range(1, most).Draw(t, name) }
	keys := [][]byte{
		lastMessageKey(r, "a"), key(prefixRoom, "chat", "r"), cidKey(r, "a", "c1"), cidKey(r, "a", "c2"), cidKey(r, "b", "c1"),
		feedItemKey(1), letterKey("h", 1), plainKey(plainKindRetained, "t"),
		{prefixReaction},
		plainKey(plainKindLog, ""),
		{prefixMeta},
	}
	seqs := []uint64{1, 2, 3, 4, 5, 6, 7, 8}
	for _, seq := range seqs {
		keys = append(keys, plainLogKey(seq), reactionKey(r, seq, "a", "x"))
	}
	add(&command.FeedHooks{Names: []string{"h"}})
	add(&command.RoomCreate{Room: r, By: from("a"), Kind: command.Public})
	add(&command.FeedDead{Hook: "h", ID: 1})
	deletion := &command.DeleteUser{Key: a, By: from("a"), Mode: []command.DeleteMode{command.Erase, command.Anonymise}[small("mode", 2)-1]}
	for _, isDeleted := range []bool{false, true} {
		for range rapid.IntRange(8, 20).Draw(t, "commands") {
			user, target := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "user"), small("target", 4)
			m := withTTL(sayAs("r", user, "x", fmt.Sprint("c", small("cid", 5))), int64(small("ttl", 3)-1))
			m.Collapse, m.Tail = []string{"", "k"}[small("collapse", 2)-1], append([]byte(`,"mentions":["a"]`), m.Tail...)
			choices := []command.Command{
				replyTo(m, target), changeOf(r, user, TypeEdit, target, "x"), changeOf(r, user, TypeReaction, target, "x"),
				counted(changeOf(r, user, TypeReaction, target, "x")), changeOf(r, user, TypeDelete, target, "x"),
				&command.Moderate{Room: r, By: from("a"), Act: command.ActAnnounce, Data: []byte("1"), Reason: "x"},
				&command.PlainPublish{Topic: "t", Payload: []byte("x"), QoS: 1, Retain: target > 2, Origin: user + "/c"},
				&command.PlainTrim{Upto: target}, &command.ForgetCIDs{Room: r, Upto: target}, &command.ExpireMessages{Room: r, Seqs: seqs},
			}
			if isDeleted {
				forget := &command.ForgetUser{Key: a, Run: 1, Keys: keys}
				choices = append([]command.Command{forget, &command.DeletePage{Key: a, Run: 1, Room: "r", Entries: seqs}}, choices...)
			}
			add(choices[small("kind", uint64(len(choices)))-1])
		}
		add(deletion)
	}
	return entries
}

func TestEndsAreDeterministic(t *testing.T) { checkDeterministic(t, drawLifeLog) }
