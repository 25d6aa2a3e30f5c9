package webhook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// receiver answers posts as configured by a test, and records them.
type receiver struct {
	mu     sync.Mutex
	answer func(id string, try int) (Answer, error)
	tries  map[string]int
	took   []string // accepted ids, in order
	asked  []string // ids of all attempts, in order
	at     []time.Time
	busy   map[string]bool // rooms with an event in flight
	most   int             // largest number of them at the same time
	t      *testing.T
}

func (r *receiver) Post(ctx context.Context, id string, _ []byte) (Answer, error) {
	r.mu.Lock()
	room := roomOf(id)
	if r.busy[room] {
		r.t.Errorf("two events of %s are under way", room)
	}
	r.busy[room] = true
	r.most = max(r.most, len(r.busy))
	r.tries[id]++
	r.asked = append(r.asked, id)
	r.at = append(r.at, clock.Now())
	answer, try := r.answer, r.tries[id]
	r.mu.Unlock()
	a, err := Answer{Status: 200}, error(nil)
	select {
	case <-time.After(10 * time.Millisecond):
		if answer != nil {
			a, err = answer(id, try)
		}
	case <-ctx.Done():
		err = ctx.Err()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.busy, room)
	if err == nil && a.OK() {
		r.took = append(r.took, id)
	}
	return a, err
}

func roomOf(id string) string {
	for i := len(id) - 1; i >= 0; i-- {
		if id[i] == '/' {
			return id[:i]
		}
	}
	return id
}

// fakeFeed is a feed in memory. With the fake clock of synctest nothing may wait for a disk.
type fakeFeed struct {
	first, next uint64
	items       map[uint64]storage.FeedItem
	entries     map[storage.RoomKey]map[uint64]*storage.Entry
	heads       map[storage.RoomKey]uint64
	letters     []command.FeedDead
}

func (f *fakeFeed) Feed() (first, next uint64, on bool) { return f.first, f.next, true }

func (*fakeFeed) Placement(string) storage.Placement { return storage.Placement{} }

func (f *fakeFeed) FeedItems(from uint64, limit int) (out []storage.FeedItem, err error) {
	for id := max(from, f.first); id < f.next && len(out) < limit; id++ {
		out = append(out, f.items[id])
	}
	return out, nil
}

func (f *fakeFeed) FeedEntry(it *storage.FeedItem) (*storage.Entry, error) {
	return f.entries[it.Room][it.Seq], nil
}

func (*fakeFeed) Now() int64 { return 0 }

func (f *fakeFeed) add(it storage.FeedItem) {
	it.ID = f.next
	f.items[f.next] = it
	f.next++
}

// noNews is a watcher of a feed that does not change while a sender runs.
type noNews struct{}

func (noNews) Wake() <-chan struct{} { return nil }
func (noNews) Take() storage.Changes { return storage.Changes{} }
func (noNews) Close()                {}

// rig is a sender with a feed in memory.
type rig struct {
	t    *testing.T
	feed *fakeFeed
	to   *receiver
	s    *sender
}

// inBubble runs a test with a sender in a synctest bubble, which has a fake clock.
func inBubble(t *testing.T, change func(*Hook), f func(r *rig)) {
	synctest.Test(t, func(t *testing.T) {
		h := Hook{Name: "h", Concurrency: 4, Retries: []time.Duration{time.Second, time.Minute}}
		if change != nil {
			change(&h)
		}
		r := &rig{
			t: t, to: &receiver{t: t, tries: map[string]int{}, busy: map[string]bool{}},
			feed: &fakeFeed{
				first: 1, next: 1, items: map[uint64]storage.FeedItem{}, heads: map[storage.RoomKey]uint64{},
				entries: map[storage.RoomKey]map[uint64]*storage.Entry{},
			},
		}
		h.to = httpHook{r.to}
		r.s = newSender(h, r.feed, func() watcher { return noNews{} }, 0, slog.New(slog.DiscardHandler), &counters{})
		r.s.commitDead = func(_ context.Context, c *command.FeedDead) bool {
			r.to.mu.Lock() // the attempts of several rooms run at once
			defer r.to.mu.Unlock()
			r.feed.letters = append(r.feed.letters, *c)
			return true
		}
		f(r)
	})
}

// run runs the sender for the duration d.
func (r *rig) run(d time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	r.s.Run(ctx)
}

// say adds messages to a room. The first call for a room also creates it.
func (r *rig) say(room string, n int) {
	k := storage.RoomKey{NS: "chat", Room: room}
	if r.feed.entries[k] == nil {
		r.feed.entries[k] = map[uint64]*storage.Entry{}
		r.feed.add(storage.FeedItem{Room: k, Event: storage.FeedCreated, Data: []byte("{}")})
	}
	for range n {
		r.feed.heads[k]++
		seq := r.feed.heads[k]
		r.feed.entries[k][seq] = &storage.Entry{Seq: seq, Type: "text", JSON: []byte("{}")}
		r.feed.add(storage.FeedItem{Room: k, Seq: seq, Type: "text"})
	}
}

func (r *rig) took(want ...string) {
	r.t.Helper()
	if !slices.Equal(r.to.took, want) {
		r.t.Fatalf("taken %v, want %v", r.to.took, want)
	}
}

func (r *rig) place(want uint64) {
	r.t.Helper()
	if p := r.s.Progress(); p.Pos != want {
		r.t.Fatalf("the place is %+v, want %d", p, want)
	}
}

// Events of one room are sent one after the other. Different rooms are sent in parallel, up to the configured
// concurrency.
func TestSenderOrder(t *testing.T) {
	inBubble(t, nil, func(r *rig) {
		for range 5 {
			for i := range 8 {
				r.say(fmt.Sprint("r", i), 1)
			}
		}
		r.run(time.Minute)
		got := map[string][]string{}
		for _, id := range r.to.took {
			got[roomOf(id)] = append(got[roomOf(id)], id[len(roomOf(id))+1:])
		}
		for room, ids := range got {
			if !slices.Equal(ids[1:], []string{"1", "2", "3", "4", "5"}) || !strings.HasPrefix(ids[0], "created-") {
				t.Errorf("%s: %v", room, ids)
			}
		}
		if len(r.to.took) != 48 || r.to.most != 4 { // including the creation of the rooms
			t.Errorf("%d events taken, %d at once", len(r.to.took), r.to.most)
		}
		r.place(48)
	})
}

// A receiver that fails five times and then works gets every event once. Meanwhile the events of that room wait.
func TestSenderTriesAgain(t *testing.T) {
	retries := []time.Duration{time.Second, 2 * time.Second, 4 * time.Second, 8 * time.Second, 16 * time.Second}
	inBubble(t, func(h *Hook) { h.Retries = retries; h.Filter.Events = []string{"message.*"} }, func(r *rig) {
		r.to.answer = func(id string, try int) (Answer, error) {
			switch {
			case id != "chat/bad/1" || try > 5:
				return Answer{Status: 204}, nil
			case try == 3:
				return Answer{}, errors.New("connection refused")
			}
			return Answer{Status: 500}, nil
		}
		r.say("bad", 2)
		r.say("good", 2)
		r.run(time.Hour)
		r.took("chat/good/1", "chat/good/2", "chat/bad/1", "chat/bad/2")
		r.place(6)
		if r.s.Progress().Error != "" || r.s.stats.failed.Load() != 5 || r.s.stats.sent.Load() != 4 {
			t.Errorf("%+v, %+v", r.s.Progress(), r.s.stats)
		}
		var bad []time.Time
		for i, id := range r.to.asked {
			if id == "chat/bad/1" {
				bad = append(bad, r.to.at[i])
			}
		}
		for i, want := range retries {
			if got := bad[i+1].Sub(bad[i]); got < want*8/10 || got > want*12/10+20*time.Millisecond {
				t.Errorf("try %d came after %v, want about %v", i+2, got, want)
			}
		}
	})
}

// After the last attempt an event becomes a dead letter and the room continues. When it is sent again, it keeps its id.
func TestSenderGivesUp(t *testing.T) {
	inBubble(t, func(h *Hook) { h.Filter.Events = []string{"message.*"} }, func(r *rig) {
		r.to.answer = func(id string, try int) (Answer, error) {
			if id == "chat/r/1" && try <= 3 {
				return Answer{Status: 400}, nil
			}
			return Answer{Status: 200}, nil
		}
		r.say("r", 2)
		r.run(time.Hour)
		r.took("chat/r/2")
		r.place(3)
		want := []command.FeedDead{{Hook: "h", ID: 2, Tries: 3, Error: "the receiver answered 400", Max: maxDead}}
		if !slices.Equal(r.feed.letters, want) || r.s.stats.dead.Load() != 1 {
			t.Fatalf("letters %+v", r.feed.letters)
		}
		again := r.feed.items[2]
		again.Only, again.Was = "h", 2
		r.feed.add(again)
		again.Only = "another"
		r.feed.add(again)
		r.run(time.Hour)
		r.took("chat/r/2", "chat/r/1")
		r.place(5)
	})
}

// While a receiver is down, only the oldest event is tried. When it is back, it gets all events.
func TestSenderWaitsForAReceiverThatIsDown(t *testing.T) {
	inBubble(t, func(h *Hook) { h.Retries = []time.Duration{time.Minute, time.Hour} }, func(r *rig) {
		back := clock.Now().Add(30 * time.Minute)
		r.to.answer = func(string, int) (Answer, error) {
			if clock.Now().Before(back) {
				return Answer{}, errors.New("connection refused")
			}
			return Answer{Status: 200}, nil
		}
		for i := range 50 {
			r.say(fmt.Sprint("r", i), 1)
		}
		r.run(29 * time.Minute)
		if n := len(r.to.asked); n > 12 {
			t.Errorf("%d tries of a receiver that is down", n)
		}
		r.place(0)
		r.run(3 * time.Hour)
		if len(r.to.took) != 100 {
			t.Errorf("%d events taken when it was back, want 100", len(r.to.took))
		}
		r.place(100)
	})
}

// After 410 Gone the sender stops, and later events wait.
func TestSenderHears410(t *testing.T) {
	inBubble(t, nil, func(r *rig) {
		r.to.answer = func(string, int) (Answer, error) { return Answer{Status: 410}, nil }
		r.say("r", 3)
		began := clock.Now()
		r.run(time.Hour)
		if clock.Since(began) > time.Minute || len(r.to.asked) != 1 || !r.s.Progress().Off {
			t.Errorf("after %v: %d tries, %+v", clock.Since(began), len(r.to.asked), r.s.Progress())
		}
		r.place(0)
	})
}

// Retry-After pauses all rooms.
func TestSenderHearsRetryAfter(t *testing.T) {
	inBubble(t, func(h *Hook) { h.Concurrency = 1 }, func(r *rig) {
		r.to.answer = func(_ string, try int) (Answer, error) {
			if len(r.to.asked) == 1 && try == 1 {
				return Answer{Status: 429, RetryAfter: 10 * time.Minute}, nil
			}
			return Answer{Status: 200}, nil
		}
		r.say("a", 1)
		r.say("b", 1)
		r.run(time.Hour)
		if got := r.to.at[1].Sub(r.to.at[0]); got < 10*time.Minute {
			t.Errorf("asked again after %v", got)
		}
		r.place(4)
	})
}

// Feed items that were trimmed before they were sent, and entries that the room no longer has, are reported as gaps.
func TestSenderTellsGaps(t *testing.T) {
	inBubble(t, nil, func(r *rig) {
		r.say("r", 4) // items 1 to 5
		r.feed.first = 4
		delete(r.feed.entries[storage.RoomKey{NS: "chat", Room: "r"}], 3)
		r.run(time.Minute)
		slices.Sort(r.to.took)
		r.took("chat/r/3", "chat/r/4", "gap-1-3")
		r.place(5)
	})
}

// One event that the receiver refuses delays at most one window of other events.
func TestSenderWindow(t *testing.T) {
	inBubble(t, func(h *Hook) {
		h.Retries = []time.Duration{time.Second, 10 * time.Hour, 10 * time.Hour}
		h.Filter.Events = []string{"message.*"}
	}, func(r *rig) {
		r.to.answer = func(id string, _ int) (Answer, error) {
			if id == "chat/bad/1" {
				return Answer{Status: 500}, nil
			}
			return Answer{Status: 200}, nil
		}
		r.say("bad", 1)
		for i := range 4 {
			r.say(fmt.Sprint("r", i), window/4+10)
		}
		r.run(time.Hour)
		if n := len(r.to.took); n != window+40 {
			t.Errorf("%d taken of %d that the receiver wants", n, window+40)
		}
		if r.s.stats.dead.Load() != 1 {
			t.Error("the one that holds them up is kept")
		}
	})
}

// standardRetries are the delays between attempts that Standard Webhooks recommends.
var standardRetries = []time.Duration{
	5 * time.Second, 5 * time.Minute, 30 * time.Minute, 2 * time.Hour, 5 * time.Hour, 10 * time.Hour, 14 * time.Hour, 20 * time.Hour,
}

// After an outage of two days no event is lost. The events are sent soon, although the next regular attempt is hours
// away.
func TestSenderSurvivesALongOutage(t *testing.T) {
	inBubble(t, func(h *Hook) { h.Retries, h.HoldUp = standardRetries, 2*time.Hour }, func(r *rig) {
		back := clock.Now().Add(40 * time.Hour)
		r.to.answer = func(string, int) (Answer, error) {
			if clock.Now().Before(back) {
				return Answer{Status: 503}, nil
			}
			return Answer{Status: 200}, nil
		}
		for i := range 20 {
			r.say(fmt.Sprint("r", i), 3)
		}
		r.run(40*time.Hour + 15*time.Minute)
		if len(r.to.took) != 80 || len(r.feed.letters) > 0 {
			t.Errorf("%d of 80 events taken a quarter of an hour after the outage, %d dead letters", len(r.to.took), len(r.feed.letters))
		}
	})
}

// An event that the receiver refuses, while it accepts others, does not block its room for days.
func TestSenderGivesWay(t *testing.T) {
	inBubble(t, func(h *Hook) {
		h.Retries, h.HoldUp, h.Filter.Events = standardRetries, 2*time.Hour, []string{"message.*"}
	}, func(r *rig) {
		r.to.answer = func(id string, _ int) (Answer, error) {
			if id == "chat/bad/1" {
				return Answer{Status: 422}, nil
			}
			return Answer{Status: 200}, nil
		}
		r.say("bad", 2)
		for range 8 {
			r.say("good", 1)
			r.run(30 * time.Minute)
		}
		if len(r.feed.letters) != 1 || !slices.Contains(r.to.took, "chat/bad/2") {
			t.Errorf("after 4 hours %d dead letters; taken %v", len(r.feed.letters), r.to.took)
		}
	})
}

// Responses of an overloaded receiver slow down all rooms, also without Retry-After.
func TestSenderSlowsDown(t *testing.T) {
	for _, status := range []int{429, 502, 504, 500} {
		inBubble(t, func(h *Hook) { h.Retries = slices.Repeat([]time.Duration{time.Second}, 20) }, func(r *rig) {
			r.to.answer = func(string, int) (Answer, error) { return Answer{Status: status}, nil }
			for i := range 4 {
				r.say(fmt.Sprint("r", i), 1)
			}
			r.run(time.Minute)
			switch n := len(r.to.asked); {
			case status != 500 && n > 4+4+4: // at once, after 1 s, and then one at a time after 3 s, 7 s, 15 s and 31 s
				t.Errorf("%d: %d tries in a minute", status, n)
			case status == 500 && n < 20:
				t.Errorf("%d: only %d tries in a minute", status, n)
			}
		})
	}
}

func TestRejectedEventsDoNotStopOtherRoomsForHours(t *testing.T) {
	inBubble(t, func(h *Hook) { h.Retries = []time.Duration{24 * time.Hour} }, func(r *rig) {
		r.to.answer = func(id string, _ int) (Answer, error) {
			if strings.Contains(id, "rejected") {
				return Answer{Status: 413}, nil
			}
			return Answer{Status: 200}, nil
		}
		for i := range maxFailures {
			r.say(fmt.Sprint("rejected", i), 1)
		}
		r.run(time.Minute)
		r.say("other", 1)
		r.run(probeEvery)
		if !slices.ContainsFunc(r.to.took, func(id string) bool { return strings.Contains(id, "other") }) || len(r.to.asked) <= maxFailures {
			t.Errorf("the receiver took %q of %q", r.to.took, r.to.asked)
		}
	})
}

func TestBurstOfOneRoomDoesNotDelayOthers(t *testing.T) {
	inBubble(t, nil, func(r *rig) {
		r.say("busy", 2*window)
		r.say("quiet", 1)
		r.run(time.Hour)
		if i := slices.Index(r.to.took, "chat/quiet/1"); i < 0 || i > 3 {
			t.Errorf("the message of the quiet room is event %d", i)
		}
		if r.place(2*window + 3); r.s.overflow != 0 || len(r.to.took) != 2*window+3 {
			t.Errorf("%d events were sent, and %d count as waiting", len(r.to.took), r.s.overflow)
		}
	})
}

func TestFailoverRepeatsAtMostAWindow(t *testing.T) {
	inBubble(t, func(h *Hook) {
		h.Retries = []time.Duration{10 * time.Hour, 100 * time.Hour}
		h.Filter.Events = []string{"message.*"}
	}, func(r *rig) {
		r.to.answer = func(id string, _ int) (Answer, error) {
			if id == "chat/bad/1" {
				return Answer{Status: 500}, nil
			}
			return Answer{Status: 200}, nil
		}
		r.say("bad", 1)
		r.say("busy", 3*window)
		if r.run(time.Hour); len(r.to.took) != window {
			t.Errorf("%d events were sent after the oldest waiting one, want %d", len(r.to.took), window)
		}
		if r.run(20 * time.Hour); len(r.to.took) != 3*window || r.s.stats.dead.Load() != 1 || r.s.ahead != 0 {
			t.Errorf("after its next attempt: %d sent, %d dead letters, %d ahead", len(r.to.took), r.s.stats.dead.Load(), r.s.ahead)
		}
	})
}
