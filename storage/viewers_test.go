package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func withFingerprint(c *command.Append, fingerprint uint64) *command.Append {
	c.Fingerprint = fingerprint
	return c
}

// newStage returns a log with the public managed room r, whose moderator is mod.
func newStage(t *testing.T, level int) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.raise(level)
	l.done(&command.RoomPut{
		Room: room("r"), By: byAdmin, Kind: new(command.Public), SetsMembers: true,
		Members: []command.PutMember{{User: "mod", Role: command.RoleOperator}},
	})
	return l
}

func byMod(c command.Moderate) *command.Moderate {
	c.Room, c.By = room("r"), from("mod")
	return &c
}

func (l *testLog) outcomeOf(c command.Command) command.Outcome { return l.as("a", c)[0].Outcome }

func (l *testLog) logText() string {
	var all strings.Builder
	for _, e := range noError(l.s.View(room("r")).Page(1, 1<<40, 1<<20, 1<<30)) {
		all.Write(e.JSON)
	}
	return all.String()
}

func TestRaidsAreStoppedFromLevel7(t *testing.T) {
	for level, want := range map[int]command.Outcome{6: command.Conflict, 7: command.Done} {
		l := newStage(t, level)
		for _, act := range []command.Act{command.ActMinLevel, command.ActNoRepeats, command.ActClear} {
			if got := l.outcomeOf(byMod(command.Moderate{Act: act, DeleteSeconds: 1})); got != want {
				t.Errorf("level %d: %s is %v, want %v", level, act, got, want)
			}
		}
	}
}

func TestModeratorKeepsALongerRestrictionFromLevel7(t *testing.T) {
	for _, level := range []int{6, 7} {
		l := newStage(t, level)
		results := l.as("a", // Two moderators react to one message.
			byMod(command.Moderate{Act: command.ActMute, User: "troll"}),
			byMod(command.Moderate{Act: command.ActMute, User: "troll", Seconds: 1, Reason: "spam"}),
			byMod(command.Moderate{Act: command.ActBan, User: "troll"}),
			byMod(command.Moderate{Act: command.ActBan, User: "troll", Seconds: 1}),
		)
		want := command.Member{Muted: command.Forever, Banned: command.Forever, MuteSeq: results[1].Seq}
		if level < 7 {
			want = command.Member{Muted: results[1].TS + 1000, Banned: results[3].TS + 1000}
		}
		got := noError(l.s.Member(room("r"), "troll"))
		got.Since, got.At = 0, 0
		if got != want {
			t.Errorf("level %d: the user has %+v, want %+v", level, got, want)
		}
	}
}

func TestShorterRestrictionIsNoChangeFromLevel8(t *testing.T) {
	for _, level := range []int{7, 8} {
		for _, act := range []command.Act{command.ActMute, command.ActBan} {
			l := newStage(t, level)
			for i, step := range []struct {
				command.Moderate
				changes bool
			}{
				{command.Moderate{Seconds: 600}, true},
				{command.Moderate{Seconds: 60, Reason: "spam"}, false},
				{command.Moderate{Seconds: 60, DeleteSeconds: 60}, true},
				{command.Moderate{}, true},
				{command.Moderate{}, false},
				{command.Moderate{Reason: "spam"}, true},
			} {
				step.Act, step.User = act, "troll"
				head := noError(l.s.Room(room("r"))).Head.Seq
				r := l.done(byMod(step.Moderate))
				if want := step.changes || level < 8; r.Present == want || (r.Seq > head) != want {
					t.Errorf("level %d, %s %d: %+v after entry %d", level, act, i, r, head)
				}
			}
		}
	}
}

func TestViewersHaveMoreRulesFromLevel7(t *testing.T) {
	for level, isStrict := range map[int]bool{6: false, 7: true} {
		l, r := newStage(t, level), room("r")
		old := l.done(say("r", "troll", "hello")).Seq
		l.now += 3_600_001
		l.done(changeOf(r, "troll", TypeEdit, old, "spam"))
		l.done(banAndDelete("r", "troll"))
		l.deleteInPages()
		if hasEdit := strings.Contains(l.logText(), "spam"); hasEdit == isStrict {
			t.Errorf("level %d: the recent edit of an old message stays: %v", level, hasEdit)
		}

		notice := l.done(say("r", "mod", "welcome")).Seq
		l.done(byMod(command.Moderate{Act: command.ActSlow, Seconds: 60}))
		l.done(changeOf(r, "fan", TypeReaction, notice, "a"))
		second := l.outcomeOf(counted(changeOf(r, "fan", TypeReaction, notice, "b")))
		if (second == command.SlowMode) != isStrict {
			t.Errorf("level %d: the second reaction in slow mode is %v", level, second)
		}
		l.verify()
	}
}

func TestBanRemovesRecentReactionsInPages(t *testing.T) {
	l, r := newStage(t, 7), room("r")
	react := func(user string, count int) {
		for range count {
			l.done(counted(changeOf(r, user, TypeReaction, l.done(say("r", "mod", "news")).Seq, "x")))
		}
	}
	react("troll", 1)
	l.now += 3_600_001
	l.as("a", slices.Repeat([]command.Command{say("r", "ann", "hello")}, sectionSeqs)...)
	react("troll", 2*maxPageMessages+1)
	react("fan", 1)
	l.done(banAndDelete("r", "troll"))
	l.deleteInPages()
	if left := noError(l.s.Reactions(r, UserReaction{}, 10)); len(left) != 2 || left[0].Seq != 1 || left[1].User != "fan" {
		t.Errorf("these reactions stay: %v; want the old one and that of the other user", left)
	}
	l.verify()
}

func TestClearRemovesTheReactionsOfViewers(t *testing.T) {
	l, r := newStage(t, 7), room("r")
	notice := l.done(say("r", "mod", "news")).Seq
	react := func(user string) { l.done(counted(changeOf(r, user, TypeReaction, notice, "x"))) }
	for i := range maxPageMessages + 1 {
		react(fmt.Sprint("bot", i))
	}
	react("mod")
	l.done(byMod(command.Moderate{Act: command.ActClear, DeleteSeconds: 60}))
	l.now++
	react("later")
	l.deleteInPages()
	if left := noError(l.s.Reactions(r, UserReaction{}, 10)); len(left) != 2 {
		t.Errorf("these reactions stay: %v; want the later one and that of the moderator", left)
	}
	l.verify()
}

func TestBanErasesAnEditWhoseMessageIsTrimmed(t *testing.T) {
	l, r := newStage(t, 7), room("r")
	first := l.done(say("r", "troll", "hello")).Seq
	l.done(changeOf(r, "troll", TypeEdit, first, "spam"))
	l.done(&command.Trim{Room: r, Upto: first, MaxCount: 1})
	l.done(banAndDelete("r", "troll"))
	l.deleteInPages()
	if log := l.logText(); strings.Contains(log, "spam") {
		t.Errorf("the edit stays: %s", log)
	}
	l.verify()
}

// A key that has the wrong type must not stop the node at any level.
func TestOtherKeysOfAReactionAreIgnoredFromLevel7(t *testing.T) {
	for level, wantLeft := range map[int]int{6: 1, 7: 0} {
		l, r := newStage(t, level), room("r")
		notice := l.done(say("r", "mod", "news")).Seq
		var entries []uint64
		for emoji, other := range map[string]string{"a": `"EMOJI":1`, "b": `"Emoji":"c"`} {
			c := changeOf(r, "eve", TypeReaction, notice, emoji)
			c.Tail = fmt.Appendf(nil, `,"target":%d,"data":{"emoji":%q,%s}`, notice, emoji, other)
			entries = append(entries, l.done(c).Seq)
		}
		l.done(&command.DeleteUser{Key: someone("eve"), By: byAdmin, Mode: command.Erase})
		run := noError(l.s.Deletions(1))[0].Run
		l.done(&command.DeletePage{Key: someone("eve"), Run: run, Room: "r", Entries: entries})
		if left := noError(l.s.Reactions(r, UserReaction{}, 10)); len(left) != wantLeft {
			t.Errorf("level %d: these reactions stay: %v, want %d", level, left, wantLeft)
		}
	}
}

func TestRepeatsAreRefusedForAWhile(t *testing.T) {
	l := newStage(t, 7)
	l.done(byMod(command.Moderate{Act: command.ActNoRepeats}))
	send := func(fingerprint uint64) command.Result {
		return l.as("a", withFingerprint(say("r", "fan", "text"), fingerprint))[0]
	}
	first := send(1)
	l.now += repeatWindow - 1000
	if r := send(1); r.Outcome != command.Repeated || r.TS != first.TS+repeatWindow-l.s.current().Time {
		t.Fatalf("the repeat gets %+v", r)
	}
	l.now += 1000
	for fingerprint := range uint64(2 * maxRecentTexts) {
		if r := send(fingerprint + 1); r.Outcome != command.Done {
			t.Fatalf("text %d gets %+v", fingerprint, r)
		}
	}
	var stored recentTexts
	noError(l.s.getRecord(recentTextsKey(room("r"), "fan"), &stored))
	if len(stored.Texts) != maxRecentTexts {
		t.Errorf("the record has %d texts, want %d", len(stored.Texts), maxRecentTexts)
	}
	l.done(byMod(command.Moderate{Act: command.ActAllowRepeats}))
	if noError(l.s.getRecord(recentTextsKey(room("r"), "fan"), &stored)) {
		t.Error("the record outlives the setting")
	}
}

func TestClearPublishesEachDeletionOnce(t *testing.T) {
	l := newStage(t, 7)
	const messages = 2*maxPageMessages + 1
	for i := range messages {
		l.done(say("r", fmt.Sprint("bot", i%7), "spam"))
	}
	l.done(byMod(command.Moderate{Act: command.ActClear, DeleteSeconds: 60}))
	head := l.done(byMod(command.Moderate{Act: command.ActClear, DeleteSeconds: 60})).Seq // a second moderator
	l.deleteInPages()
	if got := noError(l.s.Room(room("r"))).Head.Seq; got != head || strings.Contains(l.logText(), "spam") {
		t.Fatalf("the erasure has appended %d entries, or left a message", got-head)
	}
	for pages := noError(l.s.UnpublishedDeletions()); len(pages) > 0; pages = noError(l.s.UnpublishedDeletions()) {
		l.done(pages[0])
		l.done(pages[0]) // A new leader can repeat a page.
	}
	deletions := noError(l.s.View(room("r")).Page(head+1, 1<<40, 1<<20, 1<<30))
	if len(deletions) != messages {
		t.Fatalf("%d entries follow the clear, want %d", len(deletions), messages)
	}
	for i, e := range deletions {
		if want := uint64(messages - i); e.Type != TypeDelete || e.target() != want {
			t.Fatalf("entry %d is %s, want the deletion of %d", i, e.JSON, want)
		}
	}
	l.verify()
}
