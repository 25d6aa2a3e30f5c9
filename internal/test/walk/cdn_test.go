package walk

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// cachedReads ignore the caller's token, because a cache passes their responses on to anybody.
var cachedReads = []string{"recent", "recent.first"}

// awaitRebuild lets the node's own copy of a cached response expire.
func (s scene) awaitRebuild(name string) {
	if slices.Contains(cachedReads, name) {
		sim.Sleep(s.t, 300*time.Millisecond)
	}
}

// readerOf returns who gets the response of a call, and the scene of that reader's namespace.
func (s scene) readerOf(caller *item, name string) (scene, *item) {
	if slices.Contains(cachedReads, name) || name == "viewers.report" {
		anybody := &item{kind: guestToken, ns: home, user: "nobody"}
		anybody.login = anybody
		return s.in(home), anybody
	}
	return s, caller
}

// mustFit is false for a message that is larger than a whole first page. The page has it only if it compresses well.
func mustFit(m object) bool { return len(fmt.Sprint(m["data"])) <= 16<<10 }

// keyWithWholeHistory returns a service key that has not cleared its own history of a room, or nil.
func (s scene) keyWithWholeHistory(room string) *item {
	for _, key := range s.usable(ofKind(serviceKey)) {
		if _, member := s.stored(room, key.user); member.Cleared == 0 {
			return key
		}
	}
	return nil
}

// compareFirstPage checks that the first page contains the newest messages and announcements of the history.
// The live layout has no threads, so the page also contains their answers.
func compareFirstPage(c *call) {
	s := c.in(home)
	s.expectAgreement("history and the first page", func() (string, string) {
		page := s.read(c.caller, c.name, c.params)
		if !page.isOK() {
			return "", ""
		}
		backend := s.keyWithWholeHistory(c.room)
		if backend == nil {
			return "", ""
		}
		history := s.history(backend, c.room)
		timeline := s.read(backend, "history", object{"room": c.room, "view": "timeline", "limit": 200})
		all := append(history, filter(timeline.result().list("messages"), func(m object) bool {
			return m["type"] == "system" && m.child("data")["event"] == "announced"
		})...)
		slices.SortFunc(all, func(a, b object) int { return cmp.Compare(a.number("seq"), b.number("seq")) })
		shown := filter(all, func(m object) bool {
			isKept := m.number("seq") >= page.result().number("first")
			return isKept && mustFit(m) && m["deleted"] == nil && m["silent"] == nil && m["open"] == nil
		})
		want := contentMarks(shown[max(0, len(shown)-50):]...)
		got := contentMarks(filter(page.result().list("messages"), mustFit)...)
		return fmt.Sprint(c.room, want), fmt.Sprint(c.room, got)
	})
}
