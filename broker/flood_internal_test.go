package broker

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/storage"
)

// TestFloodIsForgivenByTime checks that only time without a refusal resets the count of a device, and that a device
// disconnected for flooding is refused until then.
func TestFloodIsForgivenByTime(t *testing.T) {
	var s refusalCounts
	device := sessionIDOf("alice", "phone")
	now := int64(1_000_000)
	for i := range 10 {
		if n := s.get(device, now).add(now); n != i+1 {
			t.Fatalf("refusal %d counts as %d", i+1, n)
		}
		now += refusalsExpire.Milliseconds() - 1
	}
	now -= refusalsExpire.Milliseconds() - 1
	if wait := s.blockedFor(device, now, 10); wait != refusalsExpire {
		t.Errorf("not let in for %v", wait)
	}
	if s.blockedFor(device, now, 11) != 0 || s.blockedFor(sessionIDOf("alice", "laptop"), now, 1) != 0 || s.blockedFor(device, now, 0) != 0 {
		t.Error("somebody else is not let in")
	}
	now += refusalsExpire.Milliseconds()
	if s.blockedFor(device, now, 10) != 0 || s.get(device, now).add(now) != 1 {
		t.Error("it is not forgiven")
	}
	for i := range 3 * maxCounts { // more devices than floods may keep
		s.get(sessionIDOf("mallory", string(rune('a'+i%26))+time.Duration(i).String()), now)
	}
	if len(s.byDevice) > maxCounts {
		t.Errorf("%d devices are remembered", len(s.byDevice))
	}
	s.get(device, now+refusalsExpire.Milliseconds())
}

func sessionIDOf(user, client string) storage.SessionID {
	return storage.SessionID{NS: "chat", User: user, Client: client}
}
