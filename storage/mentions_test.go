package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

// mentioning gives a message or an edit the key mentions.
func mentioning(c *command.Append, users ...string) *command.Append {
	list := strings.ReplaceAll(fmt.Sprintf("%q", users), " ", ",")
	c.Mentions, c.Tail = users, fmt.Appendf(nil, `,"mentions":%s%s`, list, c.Tail)
	return c
}

// wantMentions applies the follow-ups, and checks the unread mentions of a user in room r and in the inbox.
func (l *testLog) wantMentions(t *testing.T, what, user string, inRoom, inInbox uint64) {
	t.Helper()
	l.carry()
	r := l.ownRoom(t, "r", user)
	_, unread, err := l.s.Unread(command.InboxLog("chat", user), user)
	if got := r.Mark.Mentions(r.Room, l.now); got != inRoom || unread != inInbox || err != nil {
		t.Errorf("%s: %s has %d mentions in the room and %d in the inbox, want %d and %d; %v", what, user, got, unread, inRoom, inInbox, err)
	}
}

func editByAnn(seq uint64) *command.Append { return changeOf(room("r"), "ann", TypeEdit, seq, "new") }

func TestMentionEnds(t *testing.T) {
	for what, end := range map[string]func(l *testLog, seq uint64){
		"read":    func(l *testLog, seq uint64) { l.read("r", "bob", seq, 0) },
		"deleted": func(l *testLog, seq uint64) { l.done(changeOf(room("r"), "ann", TypeDelete, seq, "")) },
		"edited":  func(l *testLog, seq uint64) { l.done(mentioning(editByAnn(seq))) },
		"trimmed": func(l *testLog, seq uint64) {
			l.done(say("r", "ann", "later"))
			l.done(&command.Trim{Room: room("r"), Upto: seq, MaxCount: 1})
		},
		"expired": func(l *testLog, _ uint64) {
			l.now += 61_000
			l.done(say("r", "ann", "later"))
		},
		"replaced": func(l *testLog, _ uint64) {
			next := say("r", "ann", "later")
			next.Collapse = "k"
			l.done(next)
		},
		"joined again": func(l *testLog, _ uint64) {
			l.as("a", &command.Leave{Room: room("r"), By: from("bob")}, &command.Join{Room: room("r"), By: from("bob")})
		},
	} {
		l := newListLog(t, 3)
		message := mentioning(say("r", "ann", "you"), "bob", "ann", "stranger")
		message.TTL, message.Collapse = 60, "k"
		seq := l.done(message).Seq
		l.done(editByAnn(seq))
		l.wantMentions(t, "before it is "+what, "bob", 1, 1)
		l.wantMentions(t, "the writer", "ann", 0, 0)
		end(l, seq)
		l.wantMentions(t, what, "bob", 0, 0)
	}
}

func TestEditMovesMentions(t *testing.T) {
	l := newListLog(t, 3)
	seq := l.done(mentioning(say("r", "ann", "you"), "bob")).Seq
	l.read("r", "cat", seq, 0)
	edit := l.done(mentioning(editByAnn(seq), "cat")).Seq
	l.wantMentions(t, "no longer named", "bob", 0, 0)
	l.wantMentions(t, "named after reading", "cat", 1, 1)
	l.done(mentioning(editByAnn(seq), "cat", "bob"))
	l.wantMentions(t, "named again", "bob", 1, 1)
	l.wantMentions(t, "still named", "cat", 1, 1)
	l.read("r", "cat", edit, 0)
	l.wantMentions(t, "the edit is read", "cat", 0, 0)
	l.done(changeOf(room("r"), "ann", TypeDelete, seq, ""))
	l.wantMentions(t, "deleted", "bob", 0, 0)
}

func TestEditOfHiddenMessageMentionsNobody(t *testing.T) {
	l := newListLog(t, 3)
	l.done(&command.RoomSet{Room: room("r"), By: from("ann"), Kind: new(command.Private), HideHistory: new(true)})
	seq := l.done(say("r", "ann", "early")).Seq
	l.done(&command.Clear{Room: room("r"), By: from("bob"), Seq: seq})
	l.done(&command.Join{Room: room("r"), By: command.Actor{User: "dan", Admin: true}})
	l.done(mentioning(editByAnn(seq), "bob", "cat", "dan"))
	l.wantMentions(t, "cleared", "bob", 0, 0)
	l.wantMentions(t, "joined later", "dan", 0, 0)
	l.wantMentions(t, "visible", "cat", 1, 1)
}

func TestBlockedSenderMentionsNobody(t *testing.T) {
	l := newListLog(t, 3)
	l.block("bob", "ann", true)
	l.done(mentioning(say("r", "ann", "you"), "bob", "cat"))
	l.wantMentions(t, "blocked", "bob", 0, 0)
	l.wantMentions(t, "not blocked", "cat", 1, 1)
}

func TestMarkKeepsTheNewestMentions(t *testing.T) {
	l := newListLog(t, 3)
	var seq uint64
	for range maxUnreadMentions + 5 {
		seq = l.done(mentioning(say("r", "ann", "you"), "bob")).Seq
	}
	l.wantMentions(t, "many", "bob", maxUnreadMentions, maxUnreadMentions+5)
	l.read("r", "bob", seq-3, 0)
	l.wantMentions(t, "most are read", "bob", 3, 3)
}

func TestMentionsBeginAtLevel3(t *testing.T) {
	for level, from3 := range map[int]uint64{2: 0, 3: 1} {
		l := newListLog(t, level)
		seq := l.done(mentioning(say("r", "ann", "you"), "bob")).Seq
		l.wantMentions(t, "mentioned", "bob", from3, 1)

		edit := mentioning(editByAnn(seq), "cat")
		edit.Tail = append([]byte(`,"meta":{"a":1}`), edit.Tail...)
		l.done(edit)
		l.wantMentions(t, "no longer named", "bob", 0, 1-from3)
		l.wantMentions(t, "newly named", "cat", from3, from3)
		for range 2 { // also after an edit without these keys
			got, err := l.s.EditOf(room("r"), &l.folds()[0])
			if err != nil {
				t.Fatal(err)
			}
			if keys := string(text.Member(got.JSON, "mentions")) + string(text.Member(got.JSON, "meta")); keys != []string{"", `["cat"]{"a":1}`}[from3] {
				t.Errorf("level %d: the edit is %s", level, got.JSON)
			}
			l.done(editByAnn(seq))
		}

		late := l.done(mentioning(say("r", "ann", "you"), "bob")).Seq
		l.read("r", "bob", late, 0)
		w := l.s.Watch()
		l.wantMentions(t, "read before its follow-up", "bob", 0, 0)
		if marks := w.Take().Marks; uint64(len(marks)) != from3 {
			t.Errorf("level %d: the follow-up sends the marks %+v", level, marks)
		}
		w.Close()
	}
}

func TestImportHasMentionsFromLevel3(t *testing.T) {
	atLevels(t, func(l *testLog, level int) {
		l.done(&command.Import{Room: room("r"), By: command.Actor{User: "root", Admin: true}, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Public}},
			{Entry: &command.ImportEntry{TS: 1, Type: TypeText, From: command.Actor{User: "ann"}, Tail: []byte(`,"mentions":["bob"],"data":1`)}},
			{Member: &command.ImportMember{User: "bob", Member: command.Member{Role: command.RoleMember}}},
			{End: true},
		}})
		if m, _, err := l.s.storedMark(room("r"), "bob"); err != nil || m.hasMention(1) != (level == 3) {
			t.Errorf("level %d: %+v, %v", level, m, err)
		}
	})
}

func TestMentionFollowsItsThreadFromLevel4(t *testing.T) {
	for level, inThread4 := range map[int]uint64{3: 0, 4: 1} {
		l := newListLog(t, level)
		root := l.done(say("r", "ann", "where?")).Seq
		answer := func() uint64 { return l.done(mentioning(inThread(say("r", "ann", "you"), root), "bob")).Seq }
		readThread := func(seq uint64) { l.done(&command.ReadThread{Room: room("r"), User: "bob", Thread: root, Seq: seq}) }
		seq := answer()
		l.read("r", "bob", seq, 0)
		l.wantMentions(t, "the room is read", "bob", inThread4, inThread4)
		readThread(seq)
		l.wantMentions(t, "both are read", "bob", 0, 0)

		seq = answer()
		other := l.done(say("r", "ann", "another matter")).Seq
		readThread(answer())
		if r := l.ownRoom(t, "r", "bob"); level == 4 && (r.Mark.Read != seq || r.Mark.Mentions(r.Room, l.now) != 0) || level == 3 && r.Unread != 3 {
			t.Errorf("level %d: after the thread is read, the mark is %d before message %d, with %d unread", level, r.Mark.Read, other, r.Unread)
		}

		l.read("r", "bob", answer(), 0)
		l.now += threadMentionMs - 1000
		l.read("r", "bob", l.done(say("r", "ann", "later")).Seq, 0)
		l.wantMentions(t, "within a week", "bob", inThread4, inThread4)
		l.now += 1000
		l.done(say("r", "ann", "later"))
		l.wantMentions(t, "after a week", "bob", 0, 0)

		seq = answer()
		l.done(&command.Clear{Room: room("r"), By: from("bob"), Seq: root})
		l.read("r", "bob", seq, 0)
		l.wantMentions(t, "the answer stands in the timeline", "bob", 0, 0)
		l.verify()
	}
}

func TestOwnMessagesOfAnImportAreNotUnreadFromLevel8(t *testing.T) {
	entryOf := func(user string) command.ImportLine {
		return command.ImportLine{
			Entry: &command.ImportEntry{TS: 1, Type: TypeText, From: command.Actor{User: user}, Tail: []byte(`,"data":1`)},
		}
	}
	for level, want := range map[int]uint64{7: 3, 8: 1} {
		l := newTestLog(t)
		l.raise(level)
		l.done(&command.Import{
			Room: room("r"), By: command.Actor{User: "root", Admin: true}, From: 1,
			Lines: []command.ImportLine{
				{Room: &command.ImportRoom{Kind: command.Public}},
				entryOf("bob"), entryOf("ann"), entryOf("bob"),
				{Member: &command.ImportMember{User: "bob", Member: command.Member{Role: command.RoleMember}}},
				{Mark: &command.ImportMark{User: "bob"}},
				{End: true},
			},
		})
		if _, unread, err := l.s.Unread(room("r"), "bob"); err != nil || unread != want {
			t.Errorf("level %d: %d unread, want %d (%v)", level, unread, want, err)
		}
		l.verify()
	}
}
