package storage

import (
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func withTail(typ string, target uint64, tail string) *command.Append {
	c := &command.Append{Room: room("r"), From: from("ann"), Type: typ, Target: target, Tail: []byte(tail)}
	if target != 0 {
		c.Tail = append(targetJSON(target), tail...)
	}
	c.AutoCreate = command.Public
	return c
}

// tailsOf returns what follows the sender in each entry.
func tailsOf(t *testing.T, es []*Entry, err error) (tails []string) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range es {
		_, tail, _ := strings.Cut(string(e.JSON), "}")
		tails = append(tails, tail)
	}
	return tails
}

func TestEntriesContainTheNewestEdit(t *testing.T) {
	l := newTestLog(t)
	l.raise(since.Newest)
	l.done(withTail(TypeText, 0, `,"mentions":["bob"],"meta":{"a":1},"data":{"text":"one"}`))
	l.done(withTail(TypeEdit, 1, `,"mentions":[],"meta":{"a":2},"encoding":"base64","data":"AA=="`))
	l.done(withTail(TypeEdit, 1, `,"data":"three"`))
	l.done(withTail(TypeText, 0, command.OpenTail+`,"data":{"text":""}`))
	l.done(withTail(TypeEdit, 4, `,"data":{"text":"whole"}`))
	l.done(withTail(TypeEdit, 4, `,"data":{"text":"better"}`))
	want := []string{
		`,"meta":{"a":2},"data":{"text":"three"}}`,
		`,"target":1,"mentions":[],"meta":{"a":2},"data":"three"}`,
		`,"target":1,"data":"three"}`,
		`,"open":true,"data":{"text":""}}`,
		`,"end":"done","target":4,"data":{"text":"better"}}`,
		`,"target":4,"data":{"text":"better"}}`,
	}
	for _, place := range []string{"memory", "disk"} {
		es, err := l.s.View(room("r")).Page(1, 9, 9, 1<<20)
		if got := tailsOf(t, es, err); !slices.Equal(got, want) {
			t.Errorf("from %s: %q", place, got)
		}
		es, err = l.s.View(room("r")).PageBefore(9, 9, 1<<20)
		if got := tailsOf(t, es, err); !slices.Equal(got, want) {
			t.Errorf("backwards from %s: %q", place, got)
		}
		l.s.tail.trim(0, 0, 9)
	}

	l.done(&command.Trim{Room: room("r"), Upto: 1, MaxCount: 5})
	es, err := l.s.View(room("r")).Page(2, 3, 9, 1<<20)
	stub := `,"target":1,"data":{},"deleted":true}`
	if got := tailsOf(t, es, err); !slices.Equal(got, []string{stub, stub}) {
		t.Errorf("the edits of a trimmed message: %q", got)
	}
}

func TestLargeEditKeepsThePageWithinItsBytes(t *testing.T) {
	l := newTestLog(t)
	l.done(say("r", "ann", "short"))
	for range 5 {
		l.done(withTail(TypeEdit, 1, `,"data":"short"`))
	}
	l.done(withTail(TypeEdit, 1, `,"data":"`+strings.Repeat("x", 1000)+`"`))
	if es, err := l.s.View(room("r")).Page(1, 6, 9, 2500); err != nil || len(es) != 2 || es[0].Seq != 1 {
		t.Errorf("%d entries, %v", len(es), err)
	}
	if es, err := l.s.View(room("r")).PageBefore(7, 9, 2500); err != nil || len(es) != 2 || es[1].Seq != 6 {
		t.Errorf("%d entries backwards, %v", len(es), err)
	}
}

// Connected clients get each version without a read of the disk, and a client that catches up gets none from memory.
func TestOnlyTheFirstDeliveryHasSupersededText(t *testing.T) {
	l := newTestLog(t)
	l.as("a", say("r", "ann", "old"), withTail(TypeEdit, 1, `,"data":"new"`), say("r", "ann", "later"))
	p := l.s.Pin(room("r"))
	defer p.Unpin()
	if es, _ := p.Recent(nil, 1, 3, 9, 1<<20); len(es) != 3 || !strings.Contains(string(es[0].JSON), "old") {
		t.Errorf("the first delivery has %d entries", len(es))
	}
	for seq, want := range map[uint64]bool{1: false, 3: true} {
		if es, ok := p.RecentEntries(nil, seq, seq, 9, 1<<20); ok != want || (len(es) == 1) != want {
			t.Errorf("entry %d: %d entries, %v", seq, len(es), ok)
		}
	}
}
