package logs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// output is a log whose writes wait for open, and fail while isFailing is set.
type output struct {
	open      chan struct{}
	isFailing atomic.Bool
	isUnread  atomic.Bool // the reader has exited

	mu      sync.Mutex
	written bytes.Buffer
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.written.String()
}

func (o *output) Write(p []byte) (int, error) {
	if <-o.open; o.isFailing.Load() {
		return 0, errors.New("no space left")
	}
	if o.isUnread.Load() {
		return 0, &fs.PathError{Op: "write", Path: "/dev/stderr", Err: syscall.EPIPE}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.written.Write(p)
}

// lines returns the lines with an event.
func (o *output) lines(t *testing.T, event string) (found []map[string]any) {
	t.Helper()
	synctest.Wait()
	for text := range strings.Lines(o.String()) {
		var line map[string]any
		if err := json.Unmarshal([]byte(text), &line); err != nil {
			t.Fatalf("%v: %s", err, text)
		}
		if name, _ := line["event"].(string); name == event {
			found = append(found, line)
		}
	}
	return found
}

// withLog runs f in simulated time with a JSON log whose output is still blocked.
func withLog(t *testing.T, level slog.Level, f func(*testing.T, *output, *Logger, *Events)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		out := &output{open: make(chan struct{})}
		log := New(out, Options{Format: "json", Level: level, Node: "n1"})
		defer log.Close()
		events := NewEvents(log.Logger, BacklogOf(log.Logger))
		defer events.Close()
		f(t, out, log, events)
	})
}

func muted(user string) Event {
	return Event{Name: RequestRefused, NS: "chat", User: user, Op: "publish", Code: "muted"}
}

func TestKeysAreUniqueAndHaveOneType(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, log *Logger, _ *Events) {
		close(out.open)
		ForNode(log.With("component", "a"), "n1").Warn("failed to contact", "time", time.Second, "level", 3, "component", "b",
			"peer", struct{ ID string }{"n2"}, "node", "n3", "remote", netip.MustParseAddrPort("10.0.0.1:1"), "error", errors.New("x"),
			"term", 7, "line", "a text", "index", 9, "g", slog.GroupValue(slog.Bool("in", true)))
		synctest.Wait()
		_, got, _ := strings.Cut(out.String(), `"failed to contact",`)
		const want = `"component":"a","duration":"1s","level_text":"3","component_text":"b","peer":"{ID:n2}","peer_text":"n3",` +
			`"addr":"10.0.0.1:1","err":"x","term":7,"line_text":"a text","index":"9","g.in":"true","node":"n1"}` + "\n"
		if got != want {
			t.Errorf("got  %swant %s", got, want)
		}
	})
}

func TestRepeatsAreCountedPerMinute(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, _ *Logger, events *Events) {
		close(out.open)
		for range 5 {
			events.Record(muted("alice"))
		}
		time.Sleep(time.Minute - time.Millisecond)
		if got := out.lines(t, RequestRefused); len(got) != 1 {
			t.Fatalf("before the end of the minute: %v", got)
		}
		if got := events.Of("chat", "alice", 10); len(got) != 1 || got[0].Count != 5 || events.Refusals() != 5 {
			t.Errorf("the ring has %v", got)
		}
		time.Sleep(time.Second)
		events.Record(muted("alice"))
		time.Sleep(3 * time.Minute)
		events.Record(muted("alice"))
		events.Record(muted("alice"))
		events.Close()
		var got []any
		for _, line := range out.lines(t, RequestRefused) {
			got = append(got, line["suppressed"])
		}
		if fmt.Sprint(got) != "[<nil> 4 1 <nil> 1]" {
			t.Errorf("suppressed is %v", got)
		}
	})
}

func TestStormOfConnectsLeavesLinesForRefusals(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, _ *Logger, events *Events) {
		close(out.open)
		for _, name := range []string{ClientConnected, LoginRefused, RequestRefused} {
			for i := range 300 {
				events.Record(Event{Name: name, NS: "chat", User: fmt.Sprint("u", i)})
			}
		}
		for name, want := range map[string]int{ClientConnected: 100, LoginRefused: 50, RequestRefused: 50} {
			if got := len(out.lines(t, name)); got != want {
				t.Errorf("%d lines of %s, want %d", got, name, want)
			}
		}
		time.Sleep(70 * time.Second)
		if got := out.lines(t, LogDropped); len(got) != 1 || got[0]["suppressed"] != 200.0 {
			t.Errorf("dropped: %v", got)
		}
		if got := len(out.lines(t, RequestRefused)); got != 300 {
			t.Errorf("a minute later %d refusals are logged", got)
		}
	})
}

func TestBlockedOutputLosesNoAuditLine(t *testing.T) {
	withLog(t, slog.LevelWarn, func(t *testing.T, out *output, log *Logger, events *Events) {
		long, audits := strings.Repeat("x", 64<<10), 0
		for range 100 {
			log.Warn("noise", "text", long)
		}
		for ; events.CanAudit() && audits < 1000; audits++ {
			events.Record(Event{Name: Audit, Action: long})
		}
		if audits < 90 || audits > 100 {
			t.Errorf("the queue is full after %d audit lines", audits)
		}
		if err := events.OutputFault(); !errors.Is(err, errBlocked) {
			t.Errorf("the fault of a blocked output is %v", err)
		}
		out.isFailing.Store(true)
		close(out.open)
		time.Sleep(time.Minute + time.Millisecond)
		out.isFailing.Store(false)
		time.Sleep(time.Second)
		if got := len(out.lines(t, Audit)); got != audits || !events.CanAudit() {
			t.Errorf("%d of %d audit lines", got, audits)
		}
		if got := out.lines(t, LogDropped); len(got) != 1 || got[0]["suppressed"] != float64(100-len(out.lines(t, ""))) {
			t.Errorf("dropped: %v", got)
		}
	})
}

func TestOutputWithoutAReaderRefusesNoCall(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, log *Logger, events *Events) {
		const audits = 200 // more than auditBytes
		out.isUnread.Store(true)
		close(out.open)
		for range audits {
			events.Record(Event{Name: Audit, Action: strings.Repeat("x", 64<<10)})
			synctest.Wait()
		}
		dropped, fault := BacklogOf(log.Logger).Dropped(), events.OutputFault()
		if !events.CanAudit() || dropped != audits || !errors.Is(fault, syscall.EPIPE) {
			t.Errorf("audits: %t; %d lines are dropped; fault: %v", events.CanAudit(), dropped, fault)
		}
		out.isUnread.Store(false) // A named pipe can get a new reader.
		log.Info("back")
		got := out.lines(t, LogDropped)
		if len(got) != 1 || got[0]["suppressed"] != float64(audits) || events.OutputFault() != nil {
			t.Errorf("dropped: %v; fault: %v", got, events.OutputFault())
		}
	})
}

func TestAuditLinesOfStatus429AreCountedPerMinute(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, _ *Logger, events *Events) {
		close(out.open)
		for i := range 100 {
			for _, code := range []string{"rate_limited", "forbidden", "ok"} {
				events.Record(Event{Name: Audit, By: "chat/svc~a", Action: "mod.ban", Target: strconv.Itoa(i), Code: code})
			}
		}
		events.Record(Event{Name: Audit, By: "chat/svc~b", Action: "mod.ban", Code: "rate_limited"})
		time.Sleep(foldTime + time.Second)
		lines := out.lines(t, Audit)
		if last := lines[len(lines)-1]; len(lines) != 203 || last["suppressed"] != 99.0 || last["code"] != "rate_limited" {
			t.Errorf("%d lines, and the last one is %v", len(lines), last)
		}
	})
}

func TestCloseGivesUpOnABlockedOutput(t *testing.T) {
	withLog(t, slog.LevelInfo, func(t *testing.T, out *output, log *Logger, _ *Events) {
		defer close(out.open)
		log.Info("last")
		began := time.Now()
		if log.Close(); time.Since(began) != flushTime {
			t.Errorf("Close took %v", time.Since(began))
		}
	})
}

func TestFloodKeepsTheEventsOfOthers(t *testing.T) {
	for name, flooder := range map[string]func(i int) userKey{
		"one user":                    func(int) userKey { return userKey{"chat", "eve"} },
		"guests of another namespace": func(i int) userKey { return userKey{"shop", fmt.Sprint("guest~", i)} },
	} {
		withLog(t, slog.LevelError, func(t *testing.T, out *output, _ *Logger, events *Events) {
			close(out.open)
			events.Record(Event{Name: ClientDisconnected, NS: "chat", User: "al"})
			for i := range 2 * ringSize {
				events.Record(Event{Name: ClientDisconnected, NS: flooder(i).ns, User: flooder(i).user})
			}
			events.Record(Event{Name: ClientDisconnected, NS: "third", User: "bo"})
			kept := len(events.Of("chat", "al", 9)) + len(events.Of("third", "bo", 9))
			if kept != 2 || events.ring.total > ringSize {
				t.Errorf("%s: %d of 2 other events stay, and the ring has %d", name, kept, events.ring.total)
			}
			for _, ns := range []string{"chat", "shop", "third"} {
				events.ForgetNamespace(ns)
			}
			if r := &events.ring; r.total+len(r.counts)+len(r.events) != 0 {
				t.Errorf("%s: the emptied ring counts %d events of %d users", name, r.total, len(r.counts))
			}
		})
	}
}

func TestRingIsBoundedAndForgets(t *testing.T) {
	withLog(t, slog.LevelError, func(t *testing.T, out *output, _ *Logger, events *Events) {
		close(out.open)
		for i := range ringSize + 5 {
			events.Record(Event{Name: ClientDisconnected, NS: "chat", User: "al", Seconds: int64(i)})
		}
		got := events.Of("chat", "al", 2*ringSize)
		if len(got) != userShare || got[0].Seconds != ringSize+4 || got[userShare-1].Seconds != ringSize+5-userShare {
			t.Fatalf("the ring has %d events", len(got))
		}
		for user, room := range map[string]string{"bob": "dm~al~bob", "carol": "alpha"} {
			e := muted(user)
			e.Room = room
			events.Record(e)
		}
		events.Forget("chat", "al")
		events.Record(Event{Name: ClientDisconnected, NS: "chat", User: "al"})
		for user, want := range map[string]int{"al": 0, "bob": 0, "carol": 1} {
			if got := events.Of("chat", user, 9); len(got) != want {
				t.Errorf("%s has %v", user, got)
			}
		}
	})
}

func TestErasureLeavesTheEventsOfOthers(t *testing.T) {
	var r ring
	for _, e := range []Event{
		{User: "ann", Room: "rooms", Topic: "chat/rooms/rooms/send", Detail: "Guests cannot join rooms."},
		{User: "bob", Room: "r", Detail: `"rooms" is banned`},
		{User: "cat", Topic: "chat/users/rooms/presence"},
		{User: "dan", Topic: "chat/rooms/dm~dan~rooms/send"},
	} {
		e.NS = "chat"
		r.add(&e)
	}
	r.erase("chat", "rooms", time.Time{})
	for user, want := range map[string][]string{"ann": {"Guests cannot join rooms."}, "bob": {""}, "cat": nil, "dan": nil} {
		var got []string
		for _, e := range r.of("chat", user, 9) {
			got = append(got, e.Detail)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s has events with the details %q, want %q", user, got, want)
		}
	}
}
