package calls

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// newestRig returns a rig at the newest level.
func newestRig(t testing.TB) *rig {
	t.Helper()
	r := newRig(t, nil)
	r.log.Apply(&command.RaiseLevel{Level: since.Newest})
	return r
}

// send posts an envelope to the room pub, and returns its seq.
func (r *rig) send(user, envelope string) uint64 {
	r.t.Helper()
	p, err := r.Post(context.Background(), as(user), PostInput{Room: "pub", ContentType: "application/json", Body: []byte(envelope)})
	if err != nil {
		r.t.Fatal(err)
	}
	return p.Seq
}

func TestTimelineHasMessagesAndEvents(t *testing.T) {
	r := newestRig(t).rooms()
	r.send("bob", `{"data":{"text":"helo"}}`)
	r.send("bob", `{"type":"edit","target":1,"data":{"text":"hello"}}`)
	r.must("bob", "room.join", `{"room":"pub"}`)
	r.must("alice", "mod.announce", `{"room":"pub","text":"drill"}`)
	r.send("bob", `{"type":"reaction","target":1,"data":{"emoji":"x"}}`)
	page, err := r.History(context.Background(), as("eve"), HistoryInput{Room: "pub", View: ViewTimeline})
	if got := seqs(t, page.Messages); err != nil || !slices.Equal(got, []uint64{1, 3, 4}) {
		t.Fatal(got, err)
	}
	if first := string(page.Messages[0]); !strings.Contains(first, `"hello"`) || !strings.Contains(first, `"reactions":{"x":1}`) {
		t.Error(first)
	}
}

func TestRoomHasItsNewestAnnouncement(t *testing.T) {
	r := newestRig(t).rooms()
	const newest = `"announcement":{"seq":2,"ts":TS,"from":{"user":"alice"},"data":{"event":"announced","announcement":{"text":"drill"}}}`
	expect := func(r *rig, when string, isShown bool) {
		t.Helper()
		got := stamps(r.must("eve", "room.get", `{"room":"pub"}`))
		if strings.Contains(got, newest) != isShown || strings.Contains(got, "announcement") != isShown {
			t.Errorf("%s: %s", when, got)
		}
	}
	expect(r, "at first", false)
	r.must("alice", "mod.announce", `{"room":"pub","text":"old"}`)
	r.must("alice", "mod.announce", `{"room":"pub","text":"drill"}`)
	r.must("bob", "room.join", `{"room":"pub"}`)
	expect(r, "after a later event", true)

	other := newestRig(t)
	other.importFrom(r, "pub")
	expect(other, "after an import", true)
	other.must("alice", "room.delete", `{"room":"pub"}`)
	other.must("alice", "room.create", `{"room":"pub","kind":"public"}`)
	expect(other, "in a new room of that name", false)

	r.log.Apply(&command.Trim{Room: key("pub"), Upto: 2, MaxCount: 1})
	expect(r, "after retention", false)
}
