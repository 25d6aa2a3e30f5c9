package quota_test

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
)

func TestNoLimits(t *testing.T) {
	q := quota.New(quota.Limits{}).Acquire(quota.Name{NS: "chat", Name: "alice"})
	for range 10_000 {
		if wait := q.Take(1 << 20); wait != 0 {
			t.Fatalf("wait %v without a limit", wait)
		}
	}
	q.Done()
}

func TestMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := quota.New(quota.Limits{Messages: 10})
		phone, laptop := q.Acquire(quota.Name{NS: "chat", Name: "alice"}), q.Acquire(quota.Name{NS: "chat", Name: "alice"})
		for i := range 40 { // four seconds' worth at once, from both devices
			device := phone
			if i%2 == 0 {
				device = laptop
			}
			if wait := device.Take(1); wait != 0 {
				t.Fatalf("message %d: wait %v", i, wait)
			}
		}
		wait := phone.Take(1)
		if wait <= 0 || wait > 100*time.Millisecond {
			t.Fatalf("after the burst: wait %v, want up to 100ms", wait)
		}
		if other := q.Acquire(quota.Name{NS: "chat", Name: "bob"}); other.Take(1) != 0 {
			t.Error("another user waits")
		}
		time.Sleep(wait)
		if again := phone.Take(1); again != 0 {
			t.Errorf("after the time it named: wait %v", again)
		}
		if again := laptop.Take(1); again == 0 {
			t.Error("a refused message was not counted, and the next one after it was given twice")
		}
	})
}

func TestBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := quota.New(quota.Limits{Messages: 1000, Bytes: 100, Largest: 1000}).Acquire(quota.Name{Name: "a"})
		if wait := q.Take(1000); wait != 0 {
			t.Fatalf("the largest message waits %v", wait)
		}
		if wait := q.Take(100); wait != time.Second {
			t.Fatalf("wait %v, want 1s", wait)
		}
		// Messages refused for their size do not count against the message limit.
		time.Sleep(time.Second)
		for i := range 1000 {
			if wait := q.Take(0); wait != 0 {
				t.Fatalf("message %d: wait %v", i, wait)
			}
		}
	})
}

// Unused holders are removed after some time. A holder that comes back does not get a new quota early.
func TestForgetting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := quota.New(quota.Limits{Messages: 1})
		busy := q.Acquire(quota.Name{Name: "busy"})
		for busy.Take(1) == 0 {
		}
		busy.Done()
		for i := range 30_000 {
			q.Acquire(quota.Name{Name: fmt.Sprint(i)}).Done()
		}
		if n := q.Holders(); n > 20_000 {
			t.Errorf("%d holders are remembered", n)
		}
		if back := q.Acquire(quota.Name{Name: "busy"}); back.Take(1) == 0 {
			t.Error("the quota was full again after a moment away")
		}
	})
}

// New limits also apply to existing holders, who then get a full quota. Setting the same limits changes nothing.
func TestSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := quota.Limits{Messages: 1, MessagesKey: limit.MessagesPerSecond, Says: "A user sends at most"}
		all := quota.New(l)
		q := all.Acquire(quota.Name{Name: "a"})
		for q.Take(1) == 0 {
		}
		all.Set(l)
		bad := q.Spend(1)
		if bad == nil || bad.Limit != limit.MessagesPerSecond ||
			bad.Sentence() != "A user sends at most 1 messages a second; slow down (limits.messages_per_second)." {
			t.Fatalf("%v", bad)
		}
		l.Messages = 1000
		all.Set(l)
		for i := range 4000 {
			if bad := q.Spend(1); bad != nil {
				t.Fatalf("message %d: %v", i, bad)
			}
		}
		all.Set(quota.Limits{})
		if all.Enabled() || q.Take(1) != 0 {
			t.Error("there is a limit")
		}
	})
}

// IPv6 addresses count by their /64.
func TestAddress(t *testing.T) {
	of := func(s string) quota.Name { return quota.Address(netip.MustParseAddr(s)) }
	if of("2001:db8::1") != of("2001:db8::ffff:0:0:1") || of("2001:db8::1") == of("2001:db8:0:1::1") || of("::ffff:192.0.2.1") != of("192.0.2.1") {
		t.Error("addresses are counted wrongly")
	}
}
