package storage

import (
	"fmt"
	"reflect"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

// look lets the cache look at its rooms once, while only the room "busy" gets a message.
func (l *testLog) look() {
	l.now += quietTime
	l.done(say("busy", "ann", "hi"))
	for len(l.s.rooms.unpacked.due) > 0 {
		l.done(say("busy", "ann", "hi"))
	}
}

// beQuiet lets the time pass after which unused rooms are packed.
func (l *testLog) beQuiet() {
	l.look()
	l.look()
}

func (l *testLog) isPacked(name string) bool {
	c := l.s.rooms.cached(room(name))
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.packed != ""
}

func (l *testLog) addMembers(name string, n int) {
	for i := range n {
		l.done(&command.Join{Room: room(name), By: from(fmt.Sprint("user-", i))})
	}
}

func TestQuietRoomsArePacked(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	for _, name := range []string{"quiet", "read", "pinned", "large"} {
		l.done(say(name, "ann", "hi"))
	}
	l.addMembers("large", packedMembers+1)
	pinned := l.s.Pin(room("pinned"))
	for range 3 {
		l.head("read")
		l.look()
	}
	for name, want := range map[string]bool{"quiet": true, "read": false, "pinned": false, "large": false, "busy": false} {
		if got := l.isPacked(name); got != want {
			t.Errorf("room %s is packed: %v, want %v", name, got, want)
		}
	}

	if r, err := l.s.PeekRoom(room("quiet")); err != nil || r.Head.N != 1 || !l.isPacked("quiet") {
		t.Errorf("housekeeping sees %+v (%v), or has unpacked the room", r, err)
	}
	if r := l.s.CachedRoom(room("quiet")); r == nil || r.Head.N != 1 || !l.isPacked("quiet") {
		t.Errorf("delivery sees %+v, or has unpacked the room", r)
	}

	pinned.Unpin()
	l.done(say("quiet", "ann", "again"))
	if h := l.head("quiet"); l.isPacked("quiet") || h.N != 2 {
		t.Errorf("after its next message the room has the head %+v, or is still packed", h)
	}
	l.beQuiet()
	for _, name := range []string{"quiet", "read", "pinned"} {
		if !l.isPacked(name) {
			t.Errorf("room %s is not packed after its last use", name)
		}
	}
}

func TestPackedMemberKeepsEveryField(t *testing.T) {
	want := cachedMember{
		user: "ann", knowsMember: true, knowsMark: true, hasMark: true,
		member: command.Member{
			Role: command.RoleOwner, Since: 1, At: 2, Muted: 3, Banned: command.Forever, Cleared: 5, IsManaged: true,
			MuteSeq: 10, Consent: command.ConsentPending, IsQuiet: true, IsHidden: true,
		},
		mark: Mark{Read: 6, N: 7, Delivered: 8, stamp: 9},
	}
	for _, v := range []reflect.Value{reflect.ValueOf(want), reflect.ValueOf(want.member)} {
		for field, value := range v.Fields() {
			if value.IsZero() {
				t.Errorf("set %s in this test, and pack it", field.Name)
			}
		}
	}
	c := newCachedRoom(room("r"))
	c.setLocked(&Room{Key: c.key, Head: Head{Seq: 1, First: 1}})
	c.members = []cachedMember{want}
	c.pack()
	if c.members != nil {
		t.Fatal("the room is not packed")
	}
	if got, _ := c.known("ann"); !reflect.DeepEqual(got, want) {
		t.Errorf("unpacked %+v, want %+v", got, want)
	}
}

func TestReadersBesidePacking(t *testing.T) {
	l := newTestLog(t)
	l.raise(5)
	l.done(say("r", "ann", "hi"))
	l.addMembers("r", 1)
	stop := make(chan struct{})
	var reader sync.WaitGroup
	defer reader.Wait()
	defer close(stop)
	reader.Go(func() {
		for last := uint64(0); ; {
			r, err := l.s.Room(room("r"))
			m, memberErr := l.s.Member(room("r"), "user-0")
			if err != nil || r == nil || r.Head.Seq < last || memberErr != nil || m.Role == "" {
				t.Errorf("after seq %d: room %+v (%v), member %+v (%v)", last, r, err, m, memberErr)
				return
			}
			last = r.Head.Seq
			select {
			case <-stop:
				return
			default:
			}
		}
	})
	for range 500 {
		l.done(say("r", "ann", "hi"))
		l.s.rooms.cached(room("r")).pack()
	}
}

func BenchmarkPackAndUnpack(b *testing.B) {
	for _, members := range []int{2, 10} {
		b.Run(fmt.Sprint(members, " members"), func(b *testing.B) {
			s := openOn(b, vfs.NewMem())
			defer func() { _ = s.Close() }()
			l := newLog(b, s)
			l.raise(5)
			l.done(say("r", "user-0", "hi"))
			l.addMembers("r", members)
			c := s.rooms.cached(room("r"))
			b.ReportAllocs()
			for b.Loop() {
				c.pack()
				c.known("user-0")
			}
		})
	}
}
