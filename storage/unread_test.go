package storage

import (
	"errors"
	"fmt"
	"reflect"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// unread returns the mark and the number of unread messages of a member of room r.
func (l *testLog) unread(user string) (read, unread uint64) {
	l.t.Helper()
	m, unread, err := l.s.Unread(room("r"), user)
	if err != nil {
		l.t.Fatalf("unread: %v", err)
	}
	return m.Read, unread
}

// newUnreadLog returns a log at level 2 with a room r of ann and bob. The next entry is 2.
func newUnreadLog(t *testing.T) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.raise(2)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	l.done(&command.Join{Room: room("r"), By: from("bob")})
	return l
}

func deletion(user string, target uint64) *command.Append {
	return &command.Append{Room: room("r"), From: from(user), Type: TypeDelete, Target: target}
}

// A member's own messages are never unread for them. They move the mark only if the member has read everything else.
func TestOwnMessagesAreRead(t *testing.T) {
	l := newUnreadLog(t)
	w := l.s.Watch()
	defer w.Close()
	want := func(user string, read, unread uint64) {
		t.Helper()
		if r, n := l.unread(user); r != read || n != unread {
			t.Errorf("%s has read up to %d, %d unread; want %d, %d", user, r, n, read, unread)
		}
	}
	l.done(say("r", "ann", "2"))
	l.as("a", say("r", "ann", "3"), say("r", "ann", "4"))
	want("ann", 4, 0)
	want("bob", 1, 3)
	l.done(say("r", "bob", "5"))
	want("bob", 1, 3)
	want("ann", 4, 1)
	if marks := w.Take().Marks; len(marks) > 0 {
		t.Errorf("a message publishes the marks %+v", marks)
	}
	l.read("r", "bob", 3, 0)
	want("bob", 3, 1)
	l.done(say("r", "bob", "6"))
	want("bob", 3, 1)
	l.read("r", "bob", 4, 0)
	want("bob", 4, 0)
	l.done(say("r", "bob", "7"))
	want("bob", 7, 0)
	l.done(say("r", "eve", "8")) // not a member
	want("eve", 0, 0)
	want("bob", 7, 1)
}

// Messages that can no longer be read are not unread.
func TestRemovedMessagesAreRead(t *testing.T) {
	l := newUnreadLog(t)
	want := func(what string, unread uint64) {
		t.Helper()
		if _, n := l.unread("bob"); n != unread {
			t.Errorf("%s: %d unread, want %d", what, n, unread)
		}
	}
	l.done(say("r", "ann", "2"))
	l.done(deletion("ann", 2))
	want("deleted", 0)
	for i := range 5 { // 4 to 8
		l.done(collapsing(fmt.Sprint(i), "k"))
	}
	want("replaced", 1)
	l.done(deletion("ann", 8))
	want("the newest deleted", 0)

	l.done(say("r", "bob", "10"))
	if read, _ := l.unread("bob"); read != 10 {
		t.Errorf("deleted messages keep the mark at %d", read)
	}
	expires := say("r", "ann", "11")
	expires.TTL = 5
	l.done(expires)
	own := say("r", "bob", "12")
	own.TTL = 5
	l.done(own)
	l.done(say("r", "ann", "13"))
	want("before the expiry", 2)
	l.now += 5000
	l.done(&command.Secret{Name: "k", Value: []byte("v")}) // moves the log time
	want("expired", 1)
	l.done(deletion("bob", 12))
	want("an own expired message deleted", 1)

	for range 300 {
		l.done(say("r", "ann", "x"))
	}
	l.done(deletion("ann", 20))
	want("many", 300)
	l.done(&command.Trim{Room: room("r"), Upto: 300, MaxCount: 10})
	want("trimmed", 14)
	l.done(&command.RoomDelete{Room: room("r"), By: from("ann")})
	for k := range dump(t, l.s) {
		if k[0] == prefixRemoved {
			t.Errorf("a deleted room leaves %q", k)
		}
	}
}

// The count equals what a search in the log finds, after any sequence of messages, deletions and marks.
func TestUnreadMatchesTheLog(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := openOn(t, vfs.NewMem())
		defer func() { _ = s.Close() }()
		l := newLog(t, s)
		l.raise(2)
		users := []string{"ann", "bob", "cat"}
		l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
		l.done(&command.Join{Room: room("r"), By: from("bob")})
		draw := func() command.Command {
			user := rapid.SampledFrom(users).Draw(t, "user")
			head, err := s.HeadOf(room("r"))
			if err != nil {
				t.Fatal(err)
			}
			seq := rapid.Uint64Range(1, head.Seq+2).Draw(t, "seq")
			switch rapid.IntRange(0, 12).Draw(t, "command") {
			case 0, 1:
				d := deletion(user, seq)
				d.From.Admin = true
				return d
			case 2, 3:
				return &command.Marks{Marks: []command.MarkOf{{Room: room("r"), User: user, Read: seq}}}
			case 4:
				return &command.Join{Room: room("r"), By: from("cat")}
			case 5:
				return &command.Leave{Room: room("r"), By: from("cat")}
			case 6:
				return &command.Trim{Room: room("r"), Upto: seq, MaxCount: 8}
			}
			c := say("r", user, "x")
			c.Collapse = rapid.SampledFrom([]string{"", "", "", "k"}).Draw(t, "collapse key")
			c.TTL = rapid.SampledFrom([]int64{0, 0, 0, 1, 3}).Draw(t, "ttl")
			return c
		}
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			l.now += rapid.SampledFrom([]int64{0, 400, 1000}).Draw(t, "time")
			cmds := []command.Command{draw()}
			if rapid.Bool().Draw(t, "two at once") {
				cmds = append(cmds, draw())
			}
			l.as("a", cmds...)
			es, err := s.View(room("r")).Page(0, 1<<60, 1<<20, 1<<30)
			if err != nil {
				t.Fatal(err)
			}
			for _, user := range users {
				read, unread := l.unread(user)
				want := uint64(0)
				for _, e := range es {
					replaced, err := s.isReplaced(room("r"), e)
					if err != nil {
						t.Fatal(err)
					}
					want += countIf(e.Message() && e.Seq > read && e.User != user && e.Erased == 0 && !replaced && (e.Expiry == 0 || e.Expiry > s.Now()))
				}
				if m, err := s.Member(room("r"), user); err != nil || m.Role == "" {
					want = 0
				}
				if unread != want {
					t.Fatalf("%s has %d unread after %d, the log has %d", user, unread, read, want)
				}
			}
		}
	})
}

// With many runs of own messages, the total stays exact. After a mark between them it is never too low.
func TestOwnRuns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var o ownRuns
		own, marked := map[uint64]bool{}, uint64(0)
		n := uint64(0)
		for range rapid.IntRange(1, 150).Draw(t, "steps") {
			switch rapid.IntRange(0, 20).Draw(t, "step") {
			case 0:
				marked = rapid.Uint64Range(marked, max(marked, n)).Draw(t, "mark")
				o = o.after(marked)
			case 1, 2:
				if gone := rapid.Uint64Range(1, n+1).Draw(t, "removed"); own[gone] && gone > marked {
					o = o.without(gone)
					delete(own, gone)
				}
			default:
				n += rapid.Uint64Range(1, 3).Draw(t, "distance")
				o = o.with(n)
				own[n] = true
			}
			runs, ok := parseOwnRuns(nil, []byte(o))
			if !ok {
				t.Fatalf("damaged: %q", o)
			}
			want := uint64(0)
			for x := range own {
				want += countIf(x > marked)
			}
			if got := countOwn(runs, marked+1, n); got > want || marked == 0 && got != want {
				t.Fatalf("%d own messages after %d, want %d: %v", got, marked, want, runs)
			}
		}
	})
}

// A member's messages are never unread for them, not even while they are being applied.
func TestOwnMessagesAreReadAtOnce(t *testing.T) {
	l := newUnreadLog(t)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for range 500 {
			l.as("a", say("r", "bob", "x"))
		}
	}()
	for writing := true; writing; {
		select {
		case <-done:
			writing = false
		default:
		}
		if _, n, err := l.s.Unread(room("r"), "bob"); n > 0 || err != nil {
			t.Fatalf("%d unread, %v", n, err)
		}
		if err := l.s.MarkedRooms("chat", "bob", func(r MarkedRoom) bool {
			if r.Unread > 0 {
				t.Errorf("%d unread in the list", r.Unread)
			}
			return !t.Failed()
		}); err != nil || t.Failed() {
			t.Fatal(err)
		}
	}
	<-done
}

// Before level 2 every message after the mark counts, and no record has a new form.
func TestUnreadBeforeLevel2(t *testing.T) {
	l := newTestLog(t)
	l.done(say("r", "ann", "1"))
	l.done(collapsing("2", "k"))
	l.done(collapsing("3", "k"))
	l.done(deletion("ann", 1))
	if read, n := l.unread("ann"); read != 0 || n != 3 {
		t.Errorf("level 1: read %d, %d unread", read, n)
	}
	for k, v := range dump(t, l.s) {
		if k[0] == prefixRemoved || (k[0] == prefixHead || k[0] == prefixMark) && v[0] != 1 {
			t.Errorf("level 1 has %q: %q", k, v)
		}
	}
	l.done(&command.Trim{Room: room("r"), Upto: 1, MaxCount: 1})
	l.raise(2)
	l.done(say("r", "ann", "5"))
	if read, n := l.unread("ann"); read != 0 || n != 3 {
		t.Errorf("level 2: read %d, %d unread", read, n)
	}
	l.read("r", "ann", 5, 0)
	l.done(say("r", "ann", "6"))
	if read, n := l.unread("ann"); read != 6 || n != 0 {
		t.Errorf("after the next mark: read %d, %d unread", read, n)
	}
}

func TestDamagedRecordsOfUnreadMessages(t *testing.T) {
	for name, k := range map[string][]byte{"mark": markKey("chat", "bob", "r"), "removed": removedKey(room("r"), 0)} {
		for _, value := range []string{"", "\x01", "\x63\x00\x00\x00", "\x02\x00\x00\x00\x00\x01"} {
			fs := vfs.NewMem()
			l := newLog(t, openOn(t, fs))
			l.raise(2)
			l.done(say("r", "ann", "1"))
			l.done(&command.Join{Room: room("r"), By: from("bob")})
			l.done(say("r", "ann", "3"))
			l.done(say("r", "ann", "4"))
			l.done(deletion("ann", 3))
			if b, err := l.s.read(k); b == nil || err != nil {
				t.Fatalf("%s: no record, %v", name, err)
			}
			if err := l.s.db.Set(k, []byte(value), pebble.NoSync); err != nil {
				t.Fatal(err)
			}
			l.s.rooms.reset(defaultRooms) // memory has the whole mark
			if _, _, err := l.s.Unread(room("r"), "bob"); !errors.Is(err, ErrEntry) && !errors.Is(err, ErrFormat) {
				t.Errorf("%s %q: %v", name, value, err)
			}
			if err := l.s.Close(); err != nil {
				t.Fatal(err)
			}
			if _, found := faults(t, fs); len(found) == 0 {
				t.Errorf("verify does not find the %s %q", name, value)
			}
		}
	}
}

func FuzzMark(f *testing.F) {
	f.Add((&Mark{Read: 9, N: 5, Delivered: 9, own: ownRuns("").with(7).with(9)}).appendTo(nil))
	f.Add([]byte("\x0359\x01\x01\x01\x01\x01\x01\x01\x0100")) // with a markExtra
	f.Fuzz(func(t *testing.T, data []byte) {
		m, err := decodeMark(data)
		if err != nil {
			return
		}
		if again, err := decodeMark(m.appendTo(nil)); err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%+v becomes %+v, %v", m, again, err)
		}
	})
}

func FuzzRemoved(f *testing.F) {
	f.Add((&removedMessages{gone: [4]uint64{1, 2, 3, 4}, expiring: []expiring{{3, 9}, {8, 7}}}).appendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := decodeRemoved(data)
		if err != nil {
			return
		}
		if b := r.appendTo(nil); len(b) > len(data) {
			t.Fatalf("%q becomes %q", data, b)
		}
		if n := r.count(256, 256, 511, 1<<62, nil); n > 2*removedBlock {
			t.Fatalf("%d messages in one block", n)
		}
	})
}
