package storage

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func banAndDelete(name, user string) *command.Moderate {
	return &command.Moderate{Room: room(name), By: byAdmin, Act: command.ActBan, User: user, DeleteSeconds: 3600}
}

// deleteInPages does the work of the leader, and returns the messages of each page.
func (l *testLog) deleteInPages() (pages [][]uint64) {
	for {
		next := noError(l.s.BulkDeletions(1))
		if len(next) == 0 {
			return pages
		}
		if err := l.s.FillPage(next[0]); err != nil {
			l.t.Fatalf("read the next page: %v", err)
		}
		l.done(next[0])
		l.done(next[0]) // A new leader can repeat a page.
		pages = append(pages, next[0].Seqs)
	}
}

func TestBulkDeletionReadsOnlyTheSectionsOfItsUser(t *testing.T) {
	l := newTestLog(t)
	l.raise(6)
	first := l.done(say("r", "troll", "spam")).Seq
	for range maxPageReads/sectionSeqs + 2 {
		l.as("a", slices.Repeat([]command.Command{say("r", "ann", "hello")}, sectionSeqs)...)
	}
	l.as("a", slices.Repeat([]command.Command{say("r", "troll", "spam")}, maxPageMessages)...)
	ban := l.done(banAndDelete("r", "troll")).Seq

	pages := l.deleteInPages()
	if len(pages) != 2 {
		t.Fatalf("the pages are %v, want two", pages)
	}
	if pages[0][0] != ban-1 {
		t.Errorf("the first page begins at %d, want the newest message", pages[0][0])
	}
	if !slices.Equal(pages[1], []uint64{first}) {
		t.Errorf("the second page is %v, want the first message", pages[1])
	}
	if head := noError(l.s.Room(room("r"))).Head.Seq; head != ban+maxPageMessages+1 {
		t.Errorf("%d entries follow the ban, want one for each message", head-ban)
	}
}

func TestBulkDeletionLeavesWhatItDoesNotCover(t *testing.T) {
	l := newTestLog(t)
	l.raise(6)
	l.done(say("r", "ann", "of another user"))
	l.done(say("r", "troll", "too old"))
	l.now += 3_600_001
	ban := l.done(banAndDelete("r", "troll")).Seq
	l.done(&command.Moderate{Room: room("r"), By: byAdmin, Act: command.ActUnban, User: "troll"})
	later := l.done(say("r", "troll", "after the ban")).Seq
	page := &command.DeleteMessages{Room: room("r"), Action: ban, Seqs: []uint64{1, 2, ban, later, 99}}
	if r := l.done(page); r.Seq != later {
		t.Errorf("the page has deleted %d messages", r.Seq-later)
	}
	l.verify()
}

func TestPublicManagedRoomIsImportedFromLevel6(t *testing.T) {
	for level, want := range map[int]bool{5: false, 6: true} {
		l := newTestLog(t)
		l.raise(level)
		l.as("a", &command.Import{Room: room("r"), By: byAdmin, From: 1, Lines: []command.ImportLine{
			{Room: &command.ImportRoom{Kind: command.Public, IsManaged: true}}, {End: true},
		}})
		if exists := noError(l.s.Room(room("r"))) != nil; exists != want {
			t.Errorf("at level %d the room exists: %v", level, exists)
		}
	}
}
