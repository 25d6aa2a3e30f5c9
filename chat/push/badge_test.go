package push

import (
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
)

type countedRooms struct {
	ServiceStore
	rooms, reads int
}

func (*countedRooms) Now() int64 { return 0 }

func (c *countedRooms) MarkedRooms(_, _ string, f func(storage.MarkedRoom) bool) error {
	c.reads++
	for range c.rooms {
		f(storage.MarkedRoom{Room: new(storage.Room)})
	}
	return nil
}

func TestOnlyLargeBadgesAreKeptForASecond(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		for rooms, want := range map[int]int{manyRooms - 1: 3, manyRooms: 2} {
			store := &countedRooms{rooms: rooms}
			s := &Service{store: store}
			for range 3 {
				s.recentBadge(storage.UserKey{User: "hub"})
				sim.Sleep(t, 600*time.Millisecond)
			}
			if store.reads != want {
				t.Errorf("%d rooms were read %d times, want %d", rooms, store.reads, want)
			}
		}
	})
}

func TestBadgeOfAFormerPhoneIsForgotten(t *testing.T) {
	var sent sentBadges
	old := &target{room: storage.RoomKey{NS: "chat"}, user: "ann", provider: "fcm", device: "old"}
	current := &target{room: old.room, user: "ann", provider: "fcm", device: "new"}
	sent.set(old, 7, 0)
	sent.set(current, 2, 0)
	sent.forgetOthers(old.userKey(), []storage.PushOf{
		{Device: "new", Tokens: []storage.Push{{Provider: "fcm"}}}, {Device: "old", Tokens: []storage.Push{{Provider: "apns"}}},
	})
	if badge, isKnown := sent.highest(old.userKey()); badge != 2 || !isKnown {
		t.Errorf("the highest badge is %d, known: %t", badge, isKnown)
	}
	if sent.forgetOthers(old.userKey(), nil); len(sent.byUser) != 0 {
		t.Errorf("a user without phones has the badges %v", sent.byUser)
	}
}
