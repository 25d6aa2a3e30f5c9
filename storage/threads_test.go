package storage

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// inThread makes a message name a thread.
func inThread(c *command.Append, thread uint64) *command.Append {
	c.Tail = append(fmt.Appendf(nil, `,"thread":%d`, thread), c.Tail...)
	return c
}

func TestAnswersCountFromLevel3(t *testing.T) {
	l := newTestLog(t)
	l.done(say("r", "ann", "first"))
	for i, want := range []Answers{{}, {Count: 1, Last: 3, Unread: 1}} {
		l.raise(i + 2)
		l.done(inThread(say("r", "bob", "answer"), 1))
		r, err := l.s.Room(room("r"))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.s.Answers(r, 1, "ann", 0); got != want || err != nil || r.HasThreads != (i == 1) {
			t.Errorf("level %d: %+v, %v", i+2, got, err)
		}
	}
}

func TestThreadMarksAreBounded(t *testing.T) {
	var m ThreadMarks
	for thread := uint64(1); thread <= maxThreadMarks+2; thread++ {
		m.move(thread, 1000+thread, 1)
	}
	if len(m.Marks) != maxThreadMarks || m.ReadIn(1) != 1002 || m.ReadIn(3) != 1003 || m.ReadIn(999) != 1002 {
		t.Errorf("%d marks, all up to %d", len(m.Marks), m.All)
	}
	if m.move(300, 2000, 300); len(m.Marks) != 1 {
		t.Errorf("%d marks after retention", len(m.Marks))
	}
}

// drawThreadLog generates a log of one room in which most commands concern threads.
func drawThreadLog(t *rapid.T) []logentry.Entry {
	l, r := newLog(t, nil), room("r")
	admin := command.Actor{User: "root", Admin: true}
	entries := []logentry.Entry{l.entry(l.group("a", &command.RaiseLevel{Level: 3}))}
	for range rapid.IntRange(1, 40).Draw(t, "commands") {
		user, seq := rapid.SampledFrom(testUsers).Draw(t, "user"), rapid.Uint64Range(1, 8).Draw(t, "seq")
		answer := inThread(say("r", user, "answer"), 1+seq/3)
		answer.Collapse = rapid.SampledFrom([]string{"", "", "k"}).Draw(t, "collapse key")
		answer.TTL = rapid.Int64Range(0, 1).Draw(t, "ttl")
		l.now += 400
		entries = append(entries, l.entry(l.group("a", rapid.SampledFrom([]command.Command{
			say("r", user, "first"), answer, answer, answer, answer, answer,
			changeOf(r, "root", TypeDelete, seq, ""), &command.ExpireMessages{Room: r, Seqs: []uint64{seq, seq + 1}},
			&command.ReadThread{Room: r, User: user, Thread: 1 + seq/3, Seq: seq},
			&command.Join{Room: r, By: from(user)}, &command.Leave{Room: r, By: from(user)},
			&command.Trim{Room: r, Upto: seq / 2, MaxCount: 1}, &command.RoomDelete{Room: r, By: admin},
		}).Draw(t, "command"))))
	}
	return entries
}

// Verify compares the counts of each thread with its index.
func TestThreadsAreDeterministic(t *testing.T) { checkDeterministic(t, drawThreadLog) }

// BenchmarkAnswer applies 64 messages per round. Those without a thread must cost the same as at level 2.
func BenchmarkAnswer(b *testing.B) {
	for name, c := range map[string]struct {
		level  int
		thread uint64
	}{"level 2": {2, 0}, "no thread": {3, 0}, "answers": {3, 1}} {
		b.Run(name, func(b *testing.B) {
			l := newLog(b, openOn(b, vfs.NewMem()))
			defer l.s.Close()
			l.raise(c.level)
			message := say("r", "ann", "a line of chat")
			l.done(message)
			if c.thread != 0 {
				inThread(message, c.thread)
			}
			commands := slices.Repeat([]command.Command{message}, benchBatch)
			b.ReportAllocs()
			for b.Loop() {
				l.as("a", commands...)
			}
		})
	}
}
