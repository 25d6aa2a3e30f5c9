package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/storage/command"
)

// told returns the feed in short form: room/seq:type, or room:event.
func (l *testLog) told(from uint64) (out []string) {
	l.t.Helper()
	items, err := l.s.FeedItems(from, 1000)
	if err != nil {
		l.t.Fatalf("feed: %v", err)
	}
	for _, it := range items {
		if it.Seq != 0 {
			out = append(out, fmt.Sprintf("%s/%d:%s", it.Room.Room, it.Seq, it.Type))
		} else {
			out = append(out, it.Room.Room+":"+it.Event)
		}
	}
	return out
}

func (l *testLog) hooks() (out []Webhook) {
	l.t.Helper()
	out, err := l.s.Webhooks()
	if err != nil {
		l.t.Fatalf("webhooks: %v", err)
	}
	for i := range out {
		out[i].Seen = 0
	}
	return out
}

var ann = command.Actor{User: "ann"}

// Without a webhook the feed is empty. With one, it has all changes of rooms in the order of the log.
func TestFeedReportsRooms(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("before"), By: ann, Kind: command.Public})
	if got := l.told(0); got != nil {
		t.Fatalf("a feed that nobody wants holds %q", got)
	}
	l.done(&command.FeedHooks{Names: []string{"h"}})
	name := "New"
	l.done(&command.RoomCreate{Room: room("r"), By: ann, Kind: command.Public, Name: `a "room"`})
	l.done(say("r", "ann", "one"))
	l.done(&command.Join{Room: room("r"), By: command.Actor{User: "bob"}})
	l.done(&command.RoomSet{Room: room("r"), By: ann, Name: &name})
	l.done(&command.Moderate{Room: room("r"), By: ann, Act: command.ActFreeze})
	a := say("dm~ann~bob", "ann", "psst")
	a.AutoCreate = command.Direct
	l.done(a)
	l.done(&command.RoomDelete{Room: room("r"), By: ann})
	want := []string{"r:created", "r/1:text", "r/2:system", "r:updated", "r/3:system", "dm~ann~bob:created", "dm~ann~bob/1:text", "r:deleted"}
	if d := cmp.Diff(want, l.told(0)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	items, _ := l.s.FeedItems(0, 1)
	if want := `{"room":"r","ts":1000000,"by":"ann","kind":"public","name":"a \"room\"","guest":"read"}`; string(items[0].Data) != want {
		t.Errorf("created carries %s, want %s", items[0].Data, want)
	}
	verifyIsClean(t, l)
}

// Items that all webhooks have processed are removed. A position never moves back or beyond the end of the feed.
func TestFeedPositions(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: ann, Kind: command.Public})
	l.done(&command.FeedHooks{Names: []string{"h", "i"}})
	for range 5 {
		l.done(say("r", "ann", "x"))
	}
	places := func(h, i uint64) {
		l.done(&command.SaveHookPositions{Positions: []command.HookPosition{{Name: "h", Pos: h}, {Name: "i", Pos: i, Error: "503"}, {Name: "unknown", Pos: 9}}})
	}
	ends := func(first, next uint64) {
		t.Helper()
		if f, n, on := l.s.Feed(); f != first || n != next || !on {
			t.Fatalf("the feed goes from %d to %d, want %d to %d", f, n, first, next)
		}
	}
	places(3, 1)
	ends(2, 6)
	places(2, 99)
	ends(2, 6)
	if d := cmp.Diff([]Webhook{{Name: "h", Pos: 3}, {Name: "i", Pos: 1, Error: "503"}}, l.hooks()); d != "" {
		t.Fatal(d)
	}
	if r := l.do(&command.FeedTrim{Upto: 4, MaxCount: 2}); r.Outcome != command.Conflict {
		t.Fatalf("trimmed what a bound keeps: %+v", r)
	}
	l.done(&command.FeedTrim{Upto: 3, MaxCount: 2})
	ends(4, 6)
	l.now += 10_000
	l.done(say("r", "ann", "later"))
	if r := l.do(&command.FeedTrim{Upto: 6, MaxAge: 5_000}); r.Outcome != command.Conflict {
		t.Fatalf("trimmed what is not old: %+v", r)
	}
	l.done(&command.FeedTrim{Upto: 5, MaxAge: 5_000})
	ends(6, 7)
	places(6, 6)
	ends(7, 7)
	// A webhook that is no longer configured is removed after a while. The feed ends with the last webhook.
	l.done(&command.FeedHooks{Names: []string{"h"}, Keep: 60_000})
	if len(l.hooks()) != 2 {
		t.Fatal("a webhook is forgotten at once")
	}
	l.now += 60_000
	l.done(&command.FeedHooks{Names: []string{"h"}, Keep: 60_000})
	if d := cmp.Diff([]Webhook{{Name: "h", Pos: 6}}, l.hooks()); d != "" {
		t.Fatal(d)
	}
	l.done(say("r", "ann", "x"))
	l.done(&command.FeedHooks{})
	if f, n, on := l.s.Feed(); on || f != n || l.told(0) != nil {
		t.Fatal("a feed without webhooks goes on")
	}
	verifyIsClean(t, l)
}

// Dead letters are limited. Retried items keep their first id.
func TestFeedDeadLetters(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: ann, Kind: command.Public})
	l.done(&command.FeedHooks{Names: []string{"h", "i"}})
	for range 4 {
		l.done(say("r", "ann", "x"))
	}
	for id := uint64(1); id <= 4; id++ {
		l.done(&command.FeedDead{Hook: "h", ID: id, Tries: 5, Error: "410", Max: 3})
	}
	if r := l.do(&command.FeedDead{Hook: "h", ID: 4, Max: 3}); !r.Present {
		t.Fatalf("a letter is there twice: %+v", r)
	}
	if r := l.do(&command.FeedDead{Hook: "h", ID: 9, Max: 3}); r.Outcome != command.NotFound {
		t.Fatalf("a letter about nothing: %+v", r)
	}
	dead := func() (ids []uint64) {
		all, err := l.s.DeadLetters("h", 0, 10)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range all {
			ids = append(ids, d.Item.First())
		}
		return ids
	}
	if got := dead(); !slices.Equal(got, []uint64{2, 3, 4}) {
		t.Fatalf("letters %v", got)
	}
	if d := cmp.Diff(Webhook{Name: "h", Dead: 3, Dropped: 1}, l.hooks()[0]); d != "" {
		t.Fatal(d)
	}
	if r := l.done(&command.FeedRetry{Hook: "h", IDs: []uint64{3, 3, 77}}); r.Seq != 1 {
		t.Fatalf("%d tried again, want 1", r.Seq)
	}
	if r := l.done(&command.FeedRetry{Hook: "h"}); r.Seq != 2 {
		t.Fatalf("%d tried again, want 2", r.Seq)
	}
	if got := dead(); got != nil {
		t.Fatalf("letters %v are left", got)
	}
	items, err := l.s.FeedItems(5, 10)
	if err != nil || len(items) != 3 {
		t.Fatal(items, err)
	}
	for i, was := range []uint64{3, 2, 4} {
		if it := items[i]; it.First() != was || it.Only != "h" || it.Seq != was {
			t.Errorf("item %d is %+v, want %d again", i, it, was)
		}
	}
	verifyIsClean(t, l)
}

// The feed survives a restart, and a new era never reuses its ids.
func TestFeedReopened(t *testing.T) {
	fs := vfs.NewMem()
	s := openOn(t, fs)
	l := newLog(t, s)
	l.done(&command.RoomCreate{Room: room("r"), By: ann, Kind: command.Public})
	l.done(&command.FeedHooks{Names: []string{"h"}})
	l.done(say("r", "ann", "x"))
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	l.s = openOn(t, fs)
	defer func() { _ = l.s.Close() }()
	l.done(say("r", "ann", "y"))
	if got := strings.Join(l.told(0), " "); got != "r/1:text r/2:text" {
		t.Fatalf("the feed holds %s", got)
	}
	if err := l.s.NewEra(time.Time{}); err != nil {
		t.Fatal(err)
	}
	items, err := l.s.FeedItems(3, 10)
	if err != nil || len(items) != 1 || items[0].ID <= EraJump {
		t.Fatalf("after the era: %+v, %v", items, err)
	}
}

// verifyIsClean closes the store and checks it with Verify.
func verifyIsClean(t *testing.T, l *testLog) {
	t.Helper()
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(l.s.opts, func(err error) { t.Errorf("verify: %v", err) }); err != nil {
		t.Fatal(err)
	}
}

// Pebble has a batch a moment before the rooms in memory do. A webhook that got an item in that moment would not find its
// entry, and would send the event without content.
func TestFeedItemsWaitForTheirEntries(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.FeedHooks{Names: []string{"h"}})
	l.done(say("r", "ann", "one"))
	_, next, _ := l.s.Feed()

	tx := l.s.begin()
	defer tx.close()
	tx.applyCommand(command.Encode(say("r", "ann", "two")))
	tx.writeDraft(tx.order[0])
	if err := l.s.commit(tx.batch); err != nil {
		t.Fatal(err)
	}
	if got := l.told(next); got != nil {
		entries, _ := l.s.View(room("r")).Page(2, 2, 1, 1)
		t.Errorf("the feed has %q while %d new entries can be read", got, len(entries))
	}
	tx.publish()
	if d := cmp.Diff([]string{"r/2:text"}, l.told(next)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

func TestRequestsReachTheFeedFromLevel4(t *testing.T) {
	beforeAndAtLevel4(t, func(l *testLog, level int) {
		l.done(&command.FeedHooks{Names: []string{"w"}})
		l.done(&command.Contact{NS: "chat", User: "eve", Other: "bob", On: true})
		l.carry()
		l.done(&command.FeedHooks{Names: []string{"w", PushHook}})
		l.done(&command.Contact{NS: "chat", User: "ann", Other: "bob", On: true})
		l.carry()
		l.done(&command.Contact{NS: "chat", User: "bob", Other: "ann", On: true})
		l.carry()
		items, err := l.s.FeedItems(1, 10)
		if err != nil || len(items) != level-3 {
			t.Fatalf("level %d: the feed has %+v, %v", level, items, err)
		}
		for _, it := range items {
			if it.Room != command.InboxLog("chat", "bob") || it.Seq != 2 || it.Only != PushHook {
				t.Errorf("the item is %+v", it)
			}
			if !it.removeActor(UserKey{NS: "chat", User: "bob"}) || strings.Contains(it.Room.Room, "bob") {
				t.Errorf("after the deletion of bob the item is %+v", it)
			}
		}
	})
}
